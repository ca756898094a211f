package metadatapoll

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// topicSettings are the topic settings that kraftside uses. The image gets their effective values, because the broker
// defaults may be hidden from the principal.
var topicSettings = []string{
	"cleanup.policy", "delete.retention.ms", "max.message.bytes", "min.insync.replicas", "retention.bytes", "retention.ms",
	"remote.storage.enable", "remote.log.copy.disable", "local.retention.bytes", "local.retention.ms",
	"unclean.leader.election.enable",
	"follower.replication.throttled.replicas", "leader.replication.throttled.replicas",
}

// maxResources limits the topics or groups whose settings are requested in one poll.
const maxResources = 1000

// addTopicConfigs adds the settings of new topics, and of the topics whose settings are due for a refresh.
func (d *details) addTopicConfigs(ctx context.Context, c *cluster, via kmsg.Requestor) {
	now, due := time.Now(), make(map[kafka.TopicID]time.Time, len(c.topics))
	var resources []kmsg.DescribeConfigsRequestResource
	for i := range c.topics {
		t := &c.topics[i]
		if at := d.described[t.id]; !c.replaces && at.After(now) {
			due[t.id] = at
		} else if len(resources) < maxResources {
			resources = append(resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: t.name, ConfigNames: topicSettings,
			})
		}
	}
	// In a large cluster, every topic must get its turn before the first ones are due again.
	refresh := max(refreshInterval, time.Duration(len(c.topics))*time.Second/50)
	d.described = due
	for _, r := range d.describe(ctx, via, resources) {
		t := c.topic(r.ResourceName)
		switch {
		case t == nil:
		case r.ErrorCode == 0:
			due[t.id] = now.Add(refresh)
			c.setConfigs(image.TopicConfig, &r, func(kmsg.ConfigSource) bool { return true })
		case refusal.IsPermanent(kerr.ErrorForCode(r.ErrorCode)):
			due[t.id] = now.Add(max(refresh, refusedInterval))
			c.configs[image.ConfigResource{Type: image.TopicConfig, Name: t.name}] = nil
		default:
			due[t.id] = now.Add(failedInterval)
		}
	}
}

// addGroupConfigs adds the settings of the groups that override the brokers' timeouts. Brokers list those groups from
// Kafka 4.1 on (KIP-1142).
func (d *details) addGroupConfigs(ctx context.Context, c *cluster, base *image.MetadataImage, via kmsg.Requestor) {
	if !c.replaces && time.Now().Before(d.groupsDue) {
		return
	}
	var resources []kmsg.DescribeConfigsRequestResource
	listed := d.try(ctx, kmsg.ListConfigResources, func(ctx context.Context) error {
		req := kmsg.NewPtrListConfigResourcesRequest()
		req.ResourceTypes = []int8{image.GroupConfig}
		resp, err := req.RequestWith(ctx, via)
		if err != nil {
			return err
		}
		if resp.Version < 1 {
			return kerr.UnsupportedVersion
		}
		for _, r := range resp.ConfigResources[:min(len(resp.ConfigResources), maxResources)] {
			resources = append(resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceType(image.GroupConfig), ResourceName: r.Name,
			})
		}
		return refusal.ForCode(resp.ErrorCode)
	})
	described := d.describe(ctx, via, resources)
	if !listed || len(described) < len(resources) {
		return
	}
	d.groupsDue = time.Now().Add(refreshInterval)
	for old := range base.Configs().All() {
		if old.Type == image.GroupConfig {
			c.configs[old.ConfigResource] = nil
		}
	}
	const dynamicGroupConfig = 8 // DescribeConfigsResponse.ConfigSource
	for _, r := range described {
		c.setConfigs(image.GroupConfig, &r, func(s kmsg.ConfigSource) bool { return s == dynamicGroupConfig })
	}
}

// describe returns the settings of the given resources, or nil if they cannot be fetched now.
func (d *details) describe(
	ctx context.Context, via kmsg.Requestor, resources []kmsg.DescribeConfigsRequestResource,
) (described []kmsg.DescribeConfigsResponseResource) {
	if len(resources) == 0 {
		return nil
	}
	d.try(ctx, kmsg.DescribeConfigs, func(ctx context.Context) error {
		req := kmsg.NewPtrDescribeConfigsRequest()
		req.Resources = resources
		resp, err := req.RequestWith(ctx, via)
		if err == nil {
			described = resp.Resources
		}
		return err
	})
	return described
}

// setConfigs records a resource's settings whose source is wanted.
func (c *cluster) setConfigs(kind int8, r *kmsg.DescribeConfigsResponseResource, wanted func(kmsg.ConfigSource) bool) {
	values := make(map[string]string)
	for _, one := range r.Configs {
		if one.Value != nil && !one.IsSensitive && wanted(one.Source) {
			values[one.Name] = *one.Value
		}
	}
	c.configs[image.ConfigResource{Type: kind, Name: r.ResourceName}] = values
}
