package sidecar

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/internal/serve/admin"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// configsInterval is how often to check for brokers that need to be queried. The check itself sends no requests.
	// Until the first query, it runs every firstConfigsInterval, because reading the groups waits for that query.
	configsInterval      = time.Second
	firstConfigsInterval = time.Second / 10
	configsTimeout       = 5 * time.Second
	// configsRefresh is how often a broker is queried if the metadata is polled, which shows neither restarts nor
	// dynamic configs.
	configsRefresh = time.Minute
)

var _ = declare("broker configuration polling", withSources, (*Sidecar).measureBrokerConfigs)

// measureBrokerConfigs fetches the broker configs that are not in the metadata log. A broker reads server.properties at
// startup and then registers, so it is queried once after each registration.
func (s *Sidecar) measureBrokerConfigs(context.Context) *schedule.Measurement {
	if s.clients.queries == nil {
		close(s.configsAsked)
		return nil
	}
	fetched, hasAsked := make(map[kafka.NodeID]fetchedConfigs), false
	poll := &schedule.Poll[[]brokerconfig.Config]{
		Broker: s.queriedBroker, Timeout: configsTimeout, Patience: configsTimeout / 2,
		Backoff: schedule.Backoff{First: 5 * time.Second, Max: 20 * time.Minute},
		Targets: func() []schedule.Target {
			due := s.brokersLackingConfigs(fetched)
			hasAsked = hasAsked || len(due) > 0
			return due
		},
		Request: func(ctx context.Context, broker kmsg.Requestor, id kafka.NodeID) ([]brokerconfig.Config, error) {
			return describeBroker(ctx, broker, id, s.View().Image.Provenance().Polled())
		},
		Handle: func(t schedule.Target, configs []brokerconfig.Config, err error) {
			if s.takeBrokerConfigs(t.Broker, configs, err); err == nil {
				fetched[t.Broker] = fetchedConfigs{t.Epoch, time.Now(), s.View().Image.Provenance().Polled()}
			}
		},
	}
	every := func() time.Duration {
		if !hasAsked {
			return pause.Brief(s.askedAt, firstConfigsInterval)
		}
		return configsInterval
	}
	take := func(ctx context.Context) {
		if poll.Take(ctx); hasAsked && !isClosed(s.configsAsked) {
			close(s.configsAsked)
		}
	}
	return &schedule.Measurement{Every: every, Take: take, Stop: poll.Stop}
}

// fetchedConfigs describes the last successful query of a broker.
type fetchedConfigs struct {
	epoch    int64 // of the broker's registration
	at       time.Time
	isPolled bool
}

func (s *Sidecar) brokersLackingConfigs(fetched map[kafka.NodeID]fetchedConfigs) (all []schedule.Target) {
	v := s.View()
	only := s.onlyConfigsOf(v)
	for b := range v.Image.Cluster().Brokers() {
		last, isFetched := fetched[b.ID]
		isCurrent := isFetched && last.epoch == b.Epoch && (!last.isPolled || time.Since(last.at) < configsRefresh)
		isNeeded := only == kafka.NoNode || b.ID == only
		if isNeeded && !isCurrent && !b.Fenced && v.MetadataKnown() {
			all = append(all, schedule.Target{Broker: b.ID, Epoch: b.Epoch})
		}
	}
	return all
}

// onlyConfigsOf returns the one broker whose configs are needed, or kafka.NoNode if all are.
func (s *Sidecar) onlyConfigsOf(v *pipeline.View) kafka.NodeID {
	needsPeerListeners := s.config.Peers.Listener != "" && v.Image.Provenance().Polled()
	if s.scope == pipeline.Local && !needsPeerListeners {
		return s.node
	}
	if s.isOneShot() && s.config.Focus != "" {
		if number, isKnown := v.PartitionOf(s.config.Focus); isKnown {
			return groups.Coordinator(v.Image, number)
		}
	}
	return kafka.NoNode
}

// awaitConfigs waits briefly for the first broker configs to be fetched, unless the store already has some. The configs
// are needed to explain the records that are read afterward.
func (s *Sidecar) awaitConfigs(ctx context.Context) {
	if s.View().BrokerConfigs != nil {
		return
	}
	timeout := time.NewTimer(configsTimeout)
	defer timeout.Stop()
	select {
	case <-ctx.Done():
	case <-s.configsAsked:
	case <-timeout.C:
	}
}

func (s *Sidecar) takeBrokerConfigs(id kafka.NodeID, configs []brokerconfig.Config, err error) {
	if err == nil {
		s.pipeline.BrokerTold(id, configs)
		return
	}
	if advice := s.configsAdvice(err); advice != "" {
		err = fmt.Errorf("%w; %s", err, advice)
	}
	s.log.Debug("cannot fetch broker configuration", "error", err)
	s.pipeline.BrokerUntold(err)
}

// configsAdvice returns a suggested fix for err, or "" if there is none.
func (s *Sidecar) configsAdvice(err error) string {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return "grant the principal DESCRIBE_CONFIGS on the cluster"
	}
	return s.clients.brokerAccess.Advice(err)
}

var errNoConfigs = errors.New("the response contains no configuration")

// describeBroker fetches the static and default values of the broker configs that affect topics, groups and connections.
// If polled is set, it fetches the effective values instead.
func describeBroker(ctx context.Context, broker kmsg.Requestor, id kafka.NodeID, polled bool) (configs []brokerconfig.Config, err error) {
	names := append(admin.BrokerConfigs(), brokerconfig.AutoLeaderRebalance, "offsets.retention.minutes",
		"group.max.size", "group.consumer.max.size", "group.share.max.size", "group.streams.max.size",
		"group.min.session.timeout.ms", "group.max.session.timeout.ms", "offsets.topic.replication.factor",
		"group.consumer.assignors", "group.share.assignors", "group.streams.assignors",
		"replica.selector.class", "follower.fetch.last.tiered.offset.enable",
		"transaction.max.timeout.ms", "transaction.two.phase.commit.enable",
		"listeners", "controller.listener.names", "max.connections")
	if polled {
		names = append(names, "advertised.listeners", "listener.security.protocol.map") // polled metadata shows only one listener
		names = append(names, "follower.replication.throttled.rate", "leader.replication.throttled.rate")
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms = true
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id)), ConfigNames: names},
	}
	resp, err := req.RequestWith(ctx, broker)
	if err == nil && len(resp.Resources) != 1 {
		err = errNoConfigs
	}
	if err == nil {
		err = refusal.ForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("fetch the configuration of broker %d: %w", id, err)
	}
	convert := staticConfigs
	if polled {
		convert = effectiveGroupConfig
	}
	for i := range resp.Resources[0].Configs {
		configs = append(configs, convert(&resp.Resources[0].Configs[i])...)
	}
	return configs, nil
}

// effectiveGroupConfig returns a config's effective value, unless the config is a default for topics. Polled metadata
// has a topic's effective settings or none, and a default would hide that the topic's own value is unknown.
func effectiveGroupConfig(c *kmsg.DescribeConfigsResponseResourceConfig) []brokerconfig.Config {
	if c.Value == nil || c.IsSensitive || strings.HasPrefix(c.Name, "log.") || c.Name == "min.insync.replicas" {
		return nil
	}
	return []brokerconfig.Config{
		{Name: c.Name, Value: *c.Value, Default: c.Source == kmsg.ConfigSourceDefaultConfig, ReadOnly: c.ReadOnly},
	}
}

// staticConfigs returns a config's static and default values, which are not in the metadata log. The broker lists them
// among the config's synonyms, mixed with entries for other names.
func staticConfigs(c *kmsg.DescribeConfigsResponseResourceConfig) (list []brokerconfig.Config) {
	for _, s := range c.ConfigSynonyms {
		static := s.Source == kmsg.ConfigSourceStaticBrokerConfig || s.Source == kmsg.ConfigSourceDefaultConfig
		if static && s.Name == c.Name && s.Value != nil && !c.IsSensitive {
			list = append(list, brokerconfig.Config{
				Name: s.Name, Value: *s.Value, Default: s.Source == kmsg.ConfigSourceDefaultConfig, ReadOnly: c.ReadOnly,
			})
		}
	}
	return list
}
