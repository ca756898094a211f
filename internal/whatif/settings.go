package whatif

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// This file simulates a change to a setting of a topic, of a broker, or of all brokers.

// These are the modeled settings that have the same name for topics and brokers.
const (
	MinISRSetting  = "min.insync.replicas"
	UncleanSetting = "unclean.leader.election.enable"
)

// eligibleLeadersFeature enables KIP-966.
const eligibleLeadersFeature = "eligible.leader.replicas.version"

// valueRule describes the values that Kafka accepts for a setting.
type valueRule struct {
	expected string
	accepts  func(value string) bool
}

func integerFrom(least int64, bits int) valueRule {
	return valueRule{"an integer of at least " + strconv.FormatInt(least, 10), func(value string) bool {
		n, err := strconv.ParseInt(value, 10, bits)
		return err == nil && n >= least
	}}
}

var (
	booleanRule = valueRule{"true or false", func(value string) bool {
		return strings.EqualFold(value, "true") || strings.EqualFold(value, "false")
	}}
	policyRule = valueRule{"delete, compact or both", func(value string) bool {
		return !slices.ContainsFunc(strings.Split(value, ","), func(policy string) bool {
			return !slices.Contains([]string{"delete", "compact"}, strings.TrimSpace(policy))
		})
	}}

	modeledTopicSettings = map[string]valueRule{
		MinISRSetting: integerFrom(1, 32), UncleanSetting: booleanRule,
		"cleanup.policy": policyRule, "retention.ms": integerFrom(-1, 64), "retention.bytes": integerFrom(-1, 64),
	}
	modeledBrokerSettings = map[string]valueRule{
		MinISRSetting: integerFrom(1, 32), UncleanSetting: booleanRule,
		"log.cleanup.policy": policyRule, "log.retention.ms": integerFrom(-1, 64), "log.retention.bytes": integerFrom(-1, 64),
	}
)

func (c *Change) modeledSettings() map[string]valueRule {
	if c.Topic != "" {
		return modeledTopicSettings
	}
	return modeledBrokerSettings
}

// IsModeled reports whether the effect of a SetConfig change can be predicted.
func (c *Change) IsModeled() bool {
	_, isModeled := c.modeledSettings()[c.Name]
	return isModeled
}

// ModeledSettings returns the sorted names that IsModeled accepts for the change's type of resource.
func (c *Change) ModeledSettings() []string { return slices.Sorted(maps.Keys(c.modeledSettings())) }

// resourceOf validates what a SetConfig change applies to.
func (b *builder) resourceOf(c *Change) (image.ConfigResource, error) {
	switch {
	case c.Topic != "" && c.Broker != nil:
		return image.ConfigResource{}, invalid("the change must specify a topic or a broker, but not both")
	case c.Topic != "":
		_, err := b.topic(c.Topic)
		return image.ConfigResource{Type: image.TopicConfig, Name: c.Topic}, err
	case c.Broker != nil:
		_, err := b.broker(c.Broker)
		return BrokerResource(*c.Broker), err
	}
	return image.ConfigResource{Type: image.BrokerConfig}, nil
}

func (b *builder) setConfig(c *Change) error {
	resource, err := b.resourceOf(c)
	switch {
	case err != nil:
		return err
	case c.Name == "":
		return invalid("the change must specify the name of a setting")
	case !c.IsModeled():
		return nil
	}
	if err := b.checkValue(c); err != nil {
		return err
	}
	s := step{after: c.Name + " changes", reconfigured: []string{c.Topic}}
	if c.Topic == "" {
		s.reconfigured = nil
		for t := range b.image().Topics().All() {
			s.reconfigured = append(s.reconfigured, t.Name())
		}
	}
	if err := b.step(s, func(r *recorder) {
		r.add(&record.ConfigRecord{ResourceType: resource.Type, ResourceName: resource.Name, Name: c.Name, Value: c.Value})
	}); err != nil {
		return err
	}
	b.plan.configs.Log = b.image().Configs()
	if c.Name == UncleanSetting {
		return b.electOffline(s.reconfigured)
	}
	return nil
}

// checkValue follows ConfigurationControlManager.validateAlterConfig.
func (b *builder) checkValue(c *Change) error {
	if rule := c.modeledSettings()[c.Name]; c.Value != nil && !rule.accepts(strings.TrimSpace(*c.Value)) {
		return invalid("%s must be %s, got %.40q", c.Name, rule.expected, *c.Value)
	}
	if c.Name != MinISRSetting || c.Topic != "" || b.image().Features().Level(eligibleLeadersFeature) == 0 {
		return nil
	}
	if c.Broker != nil || c.Value == nil {
		return invalid("with eligible leader replicas (KIP-966), %s cannot be set for one broker, or removed for all of them", c.Name)
	}
	return nil
}

// electOffline adds the plan step in which the controller retries the elections of offline partitions, as it does every
// unclean.leader.election.interval.ms.
func (b *builder) electOffline(topics []string) error {
	return b.step(step{after: "offline partitions elect a leader"}, func(r *recorder) {
		for _, name := range topics {
			topic, _ := b.image().Topics().ByName(name)
			for number, p := range topic.Partitions() {
				if p.Leader == kafka.NoNode {
					election := changeOf(topic, number, p)
					b.elect(election, b.isUp)
					r.write(election)
				}
			}
		}
	})
}

// Reconfigured returns the topics whose modeled settings the plan may change, and that exist at both of its ends, sorted by name.
func (p *Plan) Reconfigured() (topics []image.Topic) {
	var names []string
	for i := range p.steps {
		names = append(names, p.steps[i].reconfigured...)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		before, existed := p.Start().Topics().ByName(name)
		if after, exists := p.End().Topics().ByName(name); existed && exists && before.ID() == after.ID() {
			topics = append(topics, after)
		}
	}
	return topics
}

// Shortening describes how a plan makes a topic keep fewer messages.
type Shortening struct {
	Topic string
	// Ms and Bytes are the new limits. Each is -1 unless it is tighter than before.
	Ms, Bytes int64
	// Compacts is set if compaction begins, and Deletes if retention begins to apply.
	Compacts, Deletes bool
	// These describe the topic before the plan.
	WasCompacted, IsTiered bool
}

// Shortenings returns the topics that keep fewer messages after some step of the plan, sorted by name. A later step does not bring
// messages back. Any replica may lead, so the tightest settings of a topic's brokers count.
func (p *Plan) Shortenings() (all []Shortening) {
	before := brokerconfig.Configs{Log: p.Start().Configs(), Told: p.configs.Told}
	var later []brokerconfig.Configs
	for i := range p.steps {
		if p.steps[i].reconfigured != nil {
			later = append(later, brokerconfig.Configs{Log: p.images[i+1].Configs(), Told: p.configs.Told})
		}
	}
	for _, topic := range p.Reconfigured() {
		s := Shortening{Topic: topic.Name(), Ms: -1, Bytes: -1}
		for _, id := range brokersOf(topic) {
			was := before.Retention(s.Topic, id)
			s.WasCompacted, s.IsTiered = s.WasCompacted || was.Compact, was.Tiered
			for _, configs := range later {
				is := configs.Retention(s.Topic, id)
				s.Ms, s.Bytes = tightest(s.Ms, was.Ms, is.Ms), tightest(s.Bytes, was.Bytes, is.Bytes)
				s.Compacts = s.Compacts || is.Compact && !was.Compact
				s.Deletes = s.Deletes || configs.Deletes(s.Topic, id) && !before.Deletes(s.Topic, id)
			}
		}
		if s.Ms >= 0 || s.Bytes >= 0 || s.Compacts || s.Deletes {
			all = append(all, s)
		}
	}
	return all
}

// tightest returns a new limit if it is tighter than both the old one and the tightest so far. -1 means no limit.
func tightest(soFar, was, is int64) int64 {
	isLowered := is >= 0 && (was < 0 || is < was)
	if isLowered && (soFar < 0 || is < soFar) {
		return is
	}
	return soFar
}

func brokersOf(topic image.Topic) (ids []nodeID) {
	for _, p := range topic.Partitions() {
		ids = append(ids, p.Replicas...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// BrokerResource returns the resource that holds one broker's settings.
func BrokerResource(id kafka.NodeID) image.ConfigResource {
	return image.ConfigResource{Type: image.BrokerConfig, Name: strconv.Itoa(int(id))}
}
