package admin

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
)

// describeConfigs handles DescribeConfigs v1-4 (ConfigHelper.describeConfigs):
//
//   - Topics, brokers, client metrics subscriptions and groups return their dynamic values from the metadata log, each
//     with its source. Values that a topic or group inherits from static broker configuration or from defaults are
//     those that the broker reported. Any other value that is not in the log is omitted rather than guessed. Broker
//     logger levels exist only in the broker's memory.
//   - A broker describes only itself and the cluster-wide defaults (the empty name), and so does a connection that
//     represents a broker.
//   - Sensitive values are null. An empty list of config names selects all configs, as a null list does.
func (c *call) describeConfigs(q *kmsg.DescribeConfigsRequest) *kmsg.DescribeConfigsResponse {
	r := reply[*kmsg.DescribeConfigsResponse](q)
	for i := range q.Resources {
		r.Resources = append(r.Resources, c.describeResource(&q.Resources[i], q))
	}
	return r
}

func (c *call) describeResource(
	q *kmsg.DescribeConfigsRequestResource, all *kmsg.DescribeConfigsRequest,
) kmsg.DescribeConfigsResponseResource {
	r := kmsg.DescribeConfigsResponseResource{
		ResourceType: q.ResourceType, ResourceName: q.ResourceName, ErrorMessage: new(""),
	}
	if code, message := c.describable(q); code != codeNone {
		r.ErrorCode, r.ErrorMessage = code, &message
		return r
	}
	for _, e := range c.configsOf(q) {
		if len(q.ConfigNames) > 0 && !slices.Contains(q.ConfigNames, e.Name) {
			continue
		}
		if !all.IncludeSynonyms {
			e.ConfigSynonyms = nil
		}
		r.Configs = append(r.Configs, e)
	}
	return r
}

// describable returns an error code and message if the resource cannot be described.
func (c *call) describable(q *kmsg.DescribeConfigsRequestResource) (code int16, message string) {
	name := q.ResourceName
	if !slices.Contains(listableResources, q.ResourceType) || q.ResourceType == kmsg.ConfigResourceTypeBrokerLogger {
		return codeInvalidRequest, *errorMessage(codeInvalidRequest)
	}
	if code := authorizeDescribeConfigs(&c.access, q); code != codeNone {
		return code, *errorMessage(code)
	}
	if !c.fresh.metadata {
		return codeRequestTimedOut, *errorMessage(codeRequestTimedOut)
	}
	switch q.ResourceType {
	case kmsg.ConfigResourceTypeTopic:
		if !validTopic(name) {
			return codeInvalidTopic, topicNameError(name)
		}
		if _, ok := c.view.Image.Topics().ByName(name); !ok {
			return codeUnknownTopicOrPartition, ""
		}
	case kmsg.ConfigResourceTypeBroker:
		return c.describableBroker(name)
	case kmsg.ConfigResourceTypeClientMetrics:
		if name == "" {
			return codeInvalidRequest, "Client metrics subscription name must not be empty"
		}
	case kmsg.ConfigResourceTypeGroupConfig:
		if name == "" {
			return codeInvalidRequest, "Group name must not be empty"
		}
	}
	return codeNone, ""
}

// authorizeDescribeConfigs returns the error code for a resource that the client may not describe, or codeNone.
func authorizeDescribeConfigs(access *acl.Access, q *kmsg.DescribeConfigsRequestResource) (code int16) {
	switch q.ResourceType {
	case kmsg.ConfigResourceTypeTopic:
		if !access.May(acl.OpDescribeConfigs, acl.Topic, q.ResourceName) {
			return codeTopicAuthorizationFailed
		}
	case kmsg.ConfigResourceTypeGroupConfig:
		if !access.May(acl.OpDescribeConfigs, acl.Group, q.ResourceName) {
			return codeGroupAuthorizationFailed
		}
	default:
		if !access.May(acl.OpDescribeConfigs, acl.Cluster, acl.ClusterName) {
			return codeClusterAuthorizationFailed
		}
	}
	return codeNone
}

func (c *call) describableBroker(name string) (code int16, message string) {
	if name == "" {
		return codeNone, ""
	}
	id, err := strconv.ParseInt(name, 10, 32)
	switch {
	case err != nil:
		return codeInvalidRequest, "Broker id must be an integer, but it is: " + name
	case c.broker != kafka.NoNode && kafka.NodeID(id) != c.broker:
		return codeInvalidRequest, fmt.Sprintf("Unexpected broker id, expected %d or empty string, but received %s",
			c.broker, name)
	}
	return codeNone, ""
}

// configsOf returns the configs of the requested resource. A broker inherits the cluster-wide default for any config
// that it does not set, and topics and groups likewise inherit from brokers.
func (c *call) configsOf(q *kmsg.DescribeConfigsRequestResource) (list []kmsg.DescribeConfigsResponseResourceConfig) {
	of := image.ConfigResource{Type: int8(q.ResourceType), Name: q.ResourceName}
	set := map[string]bool{}
	for have := range c.view.Image.Configs().Of(of) {
		set[have.Key] = true
		list = append(list, c.configEntry(of, have.Key))
	}
	for _, name := range c.inherited(q) {
		if !set[name] {
			list = append(list, c.configEntry(of, name))
		}
	}
	if q.ResourceType == kmsg.ConfigResourceTypeGroupConfig && c.o.SyntheticConfigs {
		list = append(list, c.synthetic(q.ResourceName)...)
	}
	// A config that has no value in any source uses its default, which is unknown here.
	return slices.DeleteFunc(list, func(e kmsg.DescribeConfigsResponseResourceConfig) bool { return e.Name == "" })
}

// inherited returns the names of the configs that a resource may inherit from broker configuration.
func (c *call) inherited(q *kmsg.DescribeConfigsRequestResource) (names []string) {
	if q.ResourceType != kmsg.ConfigResourceTypeBroker {
		return configNames[q.ResourceType]
	}
	if q.ResourceName == "" {
		return nil
	}
	for have := range c.view.Image.Configs().Of(image.ConfigResource{Type: int8(q.ResourceType)}) {
		names = append(names, have.Key)
	}
	if reported := c.reportedBy(q.ResourceName); reported != nil {
		for i := range reported.Configs {
			names = append(names, reported.Configs[i].Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// reportedBy returns the static and default configs that a broker reported, which are not in the metadata log. name is
// the broker ID in decimal. The result is nil if name is not a broker ID or the broker has reported nothing.
func (c *call) reportedBy(name string) *brokerconfig.Broker {
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return nil
	}
	return c.view.BrokerConfigs.By(kafka.NodeID(id))
}

// configEntry returns a config with its effective value, which comes from the highest-priority source. It returns the
// zero entry if no source has a value.
func (c *call) configEntry(of image.ConfigResource, name string) kmsg.DescribeConfigsResponseResourceConfig {
	key := configKey{kmsg.ConfigResourceType(of.Type), name}
	values := c.configValues(of, key)
	if len(values) == 0 {
		return kmsg.DescribeConfigsResponseResourceConfig{}
	}
	e := kmsg.DescribeConfigsResponseResourceConfig{
		Name: name, Value: &values[0].value, Source: kmsg.ConfigSourceDefaultConfig, ConfigType: knownConfigs[key].kind,
		IsSensitive: key.sensitive(), ReadOnly: of.Type == image.BrokerConfig && values[0].readOnly,
	}
	for i := range values {
		if at := values[i].name; at != name && at != knownConfigs[key].synonyms[0].name {
			continue // Kafka lists only the first synonym, and reports the others as defaults
		}
		if e.ConfigSynonyms == nil {
			e.Source = values[i].source
		}
		s := kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
			Name: values[i].name, Value: &values[i].raw, Source: values[i].source,
		}
		if e.IsSensitive {
			s.Value = nil
		}
		e.ConfigSynonyms = append(e.ConfigSynonyms, s)
	}
	if e.IsSensitive {
		e.Value = nil
	}
	return e
}

// configValue is the value that one config source provides for a config. The source may use a different name and unit
// for the config.
type configValue struct {
	name, raw, value string
	source           kmsg.ConfigSource
	readOnly         bool
}

// configValues returns a config's values in all sources, in priority order. A topic or group config can be inherited
// from a broker config that has a different name and sometimes a different unit, such as retention.ms from
// log.retention.hours.
func (c *call) configValues(of image.ConfigResource, key configKey) (all []configValue) {
	look := func(at image.ConfigResource, s synonym) {
		if value, ok := c.view.Image.Configs().Get(at, s.name); ok {
			all = append(all, configValue{name: s.name, raw: value, value: s.times(value), source: sourceOf(at)})
		}
	}
	look(of, synonym{key.name, 1})
	brokers := image.ConfigResource{Type: int8(kmsg.ConfigResourceTypeBroker)}
	if key.resource == kmsg.ConfigResourceTypeBroker {
		if of.Name != "" {
			look(brokers, synonym{key.name, 1})
		}
		if reported := c.reportedBy(of.Name); reported != nil {
			all = append(all, c.reportedValues(reported.ID, []synonym{{key.name, 1}})...)
		}
		return all
	}
	// Per-broker values take precedence over cluster-wide defaults, and values that are not in the log come last.
	broker, synonyms := c.brokerFor(of), knownConfigs[key].synonyms
	for _, at := range []image.ConfigResource{{Type: brokers.Type, Name: strconv.Itoa(int(broker))}, brokers} {
		for _, s := range synonyms {
			look(at, s)
		}
	}
	return append(all, c.reportedValues(broker, synonyms)...)
}

// reportedValues returns the values that a broker reported for the given config synonyms: static configuration first,
// then defaults. These values are not in the metadata log.
func (c *call) reportedValues(broker kafka.NodeID, synonyms []synonym) (all []configValue) {
	for _, source := range []kmsg.ConfigSource{kmsg.ConfigSourceStaticBrokerConfig, kmsg.ConfigSourceDefaultConfig} {
		for _, s := range synonyms {
			for _, have := range c.view.BrokerConfigs.Of(broker, s.name) {
				if have.Default == (source == kmsg.ConfigSourceDefaultConfig) {
					all = append(all, configValue{s.name, have.Value, s.times(have.Value), source, have.ReadOnly})
				}
			}
		}
	}
	return all
}

// brokerFor returns the broker whose configuration a resource inherits, which is the broker that the connection
// represents. If the connection represents the whole cluster, it is the leader of the topic's first partition.
func (c *call) brokerFor(of image.ConfigResource) kafka.NodeID {
	if c.broker != kafka.NoNode || of.Type != image.TopicConfig {
		return c.broker
	}
	var first image.Partition
	if t, ok := c.view.Image.Topics().ByName(of.Name); ok && t.Partition(0, &first) {
		return first.Leader
	}
	return kafka.NoNode
}

func sourceOf(of image.ConfigResource) kmsg.ConfigSource {
	switch kmsg.ConfigResourceType(of.Type) {
	case kmsg.ConfigResourceTypeTopic:
		return kmsg.ConfigSourceDynamicTopicConfig
	case kmsg.ConfigResourceTypeBroker:
		if of.Name == "" {
			return kmsg.ConfigSourceDynamicDefaultBrokerConfig
		}
		return kmsg.ConfigSourceDynamicBrokerConfig
	case kmsg.ConfigResourceTypeClientMetrics:
		return kmsg.ConfigSourceClientMetricsConfig
	}
	return kmsg.ConfigSourceGroupConfig
}
