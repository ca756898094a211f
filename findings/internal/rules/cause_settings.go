package rules

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/differential"
	"github.com/kraftside/kraftside/internal/human"
)

var _ = defineCause(cause{
	Name: "settingChanged", Title: "a config change", Origin: inCluster, Rank: 75,
	Symptoms: symptoms{stalled, cannotJoin, rebalancing, skipping},
	Evidence: "A dynamic setting that can cause the symptom changed: a topic's retention, a group's session timeout, a share group's " +
		"lock duration, delivery limit or isolation level, or a connection limit for a member's host. Other connection and security " +
		"settings of brokers are only candidates.",
	Confirm: "Run kraftside history, and revert the setting.",
	Test:    (*inquiry).testSettingChanged,
})

// harmfulSettings lists the topic and group settings whose change can cause each symptom.
var harmfulSettings = map[differential.Symptom][]string{
	stalled:     {"share.isolation.level"},
	rebalancing: {"consumer.session.timeout.ms", "share.session.timeout.ms", "streams.session.timeout.ms"},
	skipping:    {"retention.ms", "retention.bytes", "cleanup.policy", "share.record.lock.duration.ms", "share.delivery.count.limit"},
}

func (q *inquiry) testSettingChanged() outcome {
	if q.symptom != skipping && !q.isConnected() {
		if o := q.testConnectionSettings(); o.verdict != "" {
			return o
		}
	}
	group := image.ConfigResource{Type: image.GroupConfig, Name: q.ID}.String()
	for _, c := range q.recentChanges(delta.ConfigChanged) {
		isRetention := q.finding.Kind != "recordsDropped" && q.finding.Partitions[c.Topic] != nil
		isOurs := c.Resource == group && (q.symptom != skipping || q.finding.Kind == "recordsDropped") || isRetention
		if isOurs && slices.Contains(harmfulSettings[q.symptom], c.Name) && q.isTighter(c) {
			return supported(human.Escape(c.Summary()), "That was "+human.Seconds(q.now-c.at)+" ago.",
				joinSentences("If that was unintended, restore the setting with kafka-configs.sh --alter.", q.lossRemedy())).
				sharedAs(c.Resource + "/" + c.Name)
		}
	}
	for _, c := range q.recentChanges(delta.ConfigChanged) {
		if isOurs := c.Resource == group || q.finding.Partitions[c.Topic] != nil; isOurs && q.symptom != skipping && !q.isTopicConfig(c) {
			o := q.triggeredAt(c.at, human.Escape(c.Summary()), "")
			o.isSuspect = false // most settings cannot affect a consumer
			return o
		}
	}
	return q.noChange("No dynamic setting that can cause this changed when the problem began.")
}

// isTighter reports whether a change of a harmful setting went in the harmful direction, and explains the finding.
func (q *inquiry) isTighter(c change) bool {
	switch c.Name {
	case "share.isolation.level":
		return strings.Contains(c.New, "read_committed")
	case "cleanup.policy":
		return c.Old != "" && !strings.Contains(c.Old, "delete") && !strings.Contains(c.New, "compact") || strings.Contains(c.New, "delete")
	case "retention.ms":
		limit, _ := numberIn(c.New)
		isTooYoung := slices.ContainsFunc(q.affected, func(p place) bool { return p.LostAge > 0 && float64(p.LostAge) < limit })
		return isLowered(c) && !isTooYoung && !q.isTopicConfig(c)
	}
	return isLowered(c) && !q.isTopicConfig(c)
}

// isTopicConfig reports whether a setting was given when its topic was created.
func (q *inquiry) isTopicConfig(c change) bool {
	return slices.ContainsFunc(q.changesBetween(c.at, c.at, delta.TopicCreated), func(created change) bool { return created.Topic == c.Topic })
}

func (q *inquiry) lossRemedy() string {
	if q.symptom != skipping {
		return ""
	}
	return "Recover the missed messages from their source."
}

// testConnectionSettings looks for broker settings that refuse new connections. It returns the zero value if none has changed.
func (q *inquiry) testConnectionSettings() (result outcome) {
	for _, c := range q.changesBetween(max(q.now-dormantChange, q.lastJoin()), q.latest, delta.ConfigChanged) {
		if !strings.Contains(c.Resource, "broker") || c.Topic != "" || !concernsConnections(c.Name) {
			continue
		}
		host := q.blockedHost(c)
		if host != "" && q.symptom == cannotJoin {
			return supported(fmt.Sprintf("max.connections.per.ip.overrides allows no connection from its host %s", human.Name(host)),
				"The setting changed "+human.Seconds(q.now-c.at)+" ago, and no member has joined since. It affects only new connections.",
				"Remove the host from the setting with kafka-configs.sh --alter --entity-type brokers.").sharedAs(c.Name + "/" + host)
		}
		isRelevant := host != "" || c.Name != "max.connections.per.ip.overrides" && c.at >= q.earliest
		if isRelevant && result.verdict == "" {
			result = suspect("New connections may be refused, because " + human.Escape(c.Summary()) + " " + human.Seconds(q.now-c.at) + " ago.")
		}
	}
	return result
}

func concernsConnections(setting string) bool {
	return slices.ContainsFunc([]string{"max.connection", "listener", "ssl.", "sasl."}, func(prefix string) bool {
		return strings.HasPrefix(setting, prefix)
	})
}

// blockedHost returns a member's host to which a change of max.connections.per.ip.overrides gave a limit of 0, if that still holds.
func (q *inquiry) blockedHost(c change) string {
	value, _ := strconv.Unquote(c.New) // a removed value is empty
	current, _ := q.configs.Broker(q.Coordinator, c.Name)
	for override := range strings.SplitSeq(value, ",") {
		host, isBlocked := strings.CutSuffix(strings.TrimSpace(override), ":0")
		if isBlocked && strings.Contains(current, override) && slices.Contains(q.hosts(), "/"+host) {
			return host
		}
	}
	return ""
}
