package risks

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/web/api"
)

// This file finds the settings that someone has forgotten: on some of the brokers, or after a reassignment.

// sharedPrefixes begin the names of the settings that decide how topics and groups behave, whichever broker serves them.
var sharedPrefixes = []string{
	"log.", "group.", "offsets.", "transaction.", "compression.", "message.max.bytes", whatif.MinISRSetting, whatif.UncleanSetting,
	brokerconfig.AutoLeaderRebalance,
}

func isShared(setting string) bool {
	// The settings of the cleaner's threads and buffers may follow a broker's hardware.
	isOwn := strings.HasPrefix(setting, "log.dir") || strings.HasPrefix(setting, "log.cleaner.") || record.SensitiveConfig(setting)
	return !isOwn && slices.ContainsFunc(sharedPrefixes, func(prefix string) bool { return strings.HasPrefix(setting, prefix) })
}

// Settings returns the value for api.RiskFacts.Settings.
func Settings(cluster *image.ClusterImage, configs brokerconfig.Configs) (all []api.BrokerSettings) {
	defaults := make(map[string]string) // a polled broker reports a default only where it applies
	for _, b := range configs.Told.All() {
		for _, one := range b.Configs {
			if one.Default {
				defaults[one.Name] = one.Value
			}
		}
	}
	for _, b := range configs.Told.All() {
		if registered, exists := cluster.Broker(b.ID); !exists || registered.Fenced {
			continue
		}
		values := make(map[string]string)
		add := func(setting string) {
			if value, _ := configs.Broker(b.ID, setting); isShared(setting) && value != defaults[setting] {
				values[setting] = value
			}
		}
		for _, one := range b.Configs {
			if !one.Default {
				add(one.Name)
			}
		}
		for _, resource := range []image.ConfigResource{whatif.BrokerResource(b.ID), {Type: image.BrokerConfig}} {
			for one := range configs.Log.Of(resource) {
				add(one.Key)
			}
		}
		all = append(all, api.BrokerSettings{Broker: b.ID, Values: values})
	}
	return all
}

// oddSetting is a broker's value that differs from the most common one. An empty value is Kafka's default.
type oddSetting struct {
	broker             kafka.NodeID
	name, value, usual string
}

func (c *Cluster) oddSettings() (all []oddSetting) {
	byBroker := make(map[kafka.NodeID]map[string]string)
	var settings []string
	for _, s := range c.Facts.Settings {
		byBroker[s.Broker], settings = s.Values, slices.AppendSeq(settings, maps.Keys(s.Values))
	}
	brokers := slices.Sorted(maps.Keys(byBroker))
	for _, setting := range distinct(settings) {
		counts := make(map[string]int)
		for _, id := range brokers {
			counts[byBroker[id][setting]]++
		}
		usual := slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return cmp.Compare(counts[a], counts[b]) })
		for _, id := range brokers {
			if value := byBroker[id][setting]; value != usual {
				all = append(all, oddSetting{id, setting, value, usual})
			}
		}
	}
	return all
}

func (c *Cluster) settings() []Risk {
	const kind = "settingsDiffer"
	odd := c.oddSettings()
	var brokers []kafka.NodeID
	for _, s := range odd {
		brokers = append(brokers, s.broker)
	}
	if brokers = c.unaccepted(kind, distinct(brokers)); len(brokers) == 0 {
		return nil
	}
	odd = slices.DeleteFunc(odd, func(s oddSetting) bool { return !slices.Contains(brokers, s.broker) })
	var sentences []string
	for _, s := range odd[:min(len(odd), maxNamed)] {
		sentences = append(sentences, fmt.Sprintf("Broker %d has %s at %s, and others at %s.", s.broker, humanize.Name(s.name), valueText(s.value), valueText(s.usual)))
	}
	if more := len(odd) - maxNamed; more > 0 {
		sentences = append(sentences, humanize.Plural(more, "more value differs.", "more values differ."))
	}
	return []Risk{{FindFix: func() Fix { return c.alignSettings(odd) },
		Kind: kind, Count: len(brokers), Brokers: brokers, Summary: strings.Join(sentences, " "),
		Trigger: "A leader or a coordinator moves to another broker.", Effect: "Its topic or group behaves differently, without any change of its own."}}
}

func valueText(value string) string {
	if value == "" {
		return "the default"
	}
	return humanize.Name(value)
}

// alignSettings removes the overrides of single brokers. Any other difference is in their configuration files.
func (c *Cluster) alignSettings(odd []oddSetting) (fix Fix) {
	var inFiles []kafka.NodeID
	for _, s := range odd[:min(len(odd), maxNamed)] {
		resource := whatif.BrokerResource(s.broker)
		if _, isOverride := c.Configs.Log.Get(resource, s.name); !isOverride {
			inFiles = append(inFiles, s.broker)
			continue
		}
		fix.Steps = append(fix.Steps, c.step(fmt.Sprintf("Unless it is intended, remove the override of broker %d:", s.broker),
			kafkacmd.SetConfig(s.name, "", kafkacmd.Entity{Type: "brokers", Name: &resource.Name})))
		fix.Changes = append(fix.Changes, whatif.Change{Kind: whatif.SetConfig, Broker: &s.broker, Name: s.name})
	}
	if inFiles != nil {
		fix.Steps = append(fix.Steps, api.FixStep{Text: "Give " + nameNodes("broker", distinct(inFiles)) + " the same configuration as the others. " +
			"Check each value first with kraftside whatif --set-config."})
	}
	fix.addRest(len(odd) > maxNamed)
	return fix
}

func (c *Cluster) throttle() []Risk {
	const kind = "leftoverThrottle"
	at := slices.IndexFunc(c.Findings, func(f diagnose.Finding) bool { return f.Kind == "throttleLeftOver" })
	if at < 0 {
		return nil
	}
	var topics []string
	for _, id := range c.Findings[at].Involves {
		if id.Kind == subject.Topic && !c.accepts(c.Rules.ForTopic(id.Name).AcceptedRisks, kind) {
			topics = append(topics, id.Name)
		}
	}
	if topics = distinct(topics); len(topics) == 0 {
		return nil
	}
	findFix := func() (fix Fix) {
		names, alike := throttle.Alike(c.Configs, topics, maxFixedTopics)
		fix.Steps = []api.FixStep{c.step("Unless it is intended, remove it:", kafkacmd.DeleteTopicConfigs(names, alike))}
		fix.addRest(len(alike) < len(topics))
		return fix
	}
	return []Risk{{HarmsConsumers: true, FindFix: findFix,
		Kind: kind, Count: len(topics), Topics: listed(topics), Trigger: "A replica falls behind, as it does in a restart.",
		Summary: "A replication throttle is set on " + name("topic", topics) + " without a reassignment.",
		Effect:  "It may never catch up, so that the next restart blocks writes."}}
}
