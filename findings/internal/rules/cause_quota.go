package rules

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/aclset"
	"github.com/kraftside/kraftside/internal/differential"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/sentence"
)

var _ = defineCause(cause{
	Name: "quota", Title: "a client quota", Origin: inCluster, Rank: 30, Symptoms: symptoms{stalled, slow, cannotJoin, rebalancing},
	Evidence: "When the problem began, `consumer_byte_rate` or `request_percentage` was set or lowered for a member's client ID, or " +
		"for a user that may read the group. An older quota remains a candidate.",
	Confirm: "Check the client's fetch-throttle-time-max metric, or list the quotas with kafka-configs.sh --describe.",
	Test:    (*inquiry).testQuota,
})

// stallingByteRate is the consumer_byte_rate below which one batch of the default maximum size exceeds the quota of a whole
// window of 10 s. A broker answers such a fetch without records, so the consumer cannot advance at all.
const stallingByteRate = 1 << 20 / 10

// match says whether a quota applies to a group's members.
type match uint8

const (
	noMatch match = iota
	mayMatch
	matches
)

func (q *inquiry) testQuota() outcome {
	if !q.readsMetadataLog() {
		return q.withoutMetadataLog()
	}
	changes, result := q.recentChanges(delta.QuotaChanged), ruledOut("No quota applies to the members.")
	for quota := range q.surroundings.image.ClientQuotas().All() {
		applies, name := q.quotaApplies(&quota)
		if applies == noMatch {
			continue
		}
		limit := fmt.Sprintf("%s=%s", quota.Key, strconv.FormatFloat(quota.Value, 'f', -1, 64))
		i := slices.IndexFunc(changes, func(c change) bool { return c.OfQuota(&quota) && isLowered(c) })
		throttled := q.throttledBy(&quota)
		switch isTight := q.symptom == slow || quota.Key == "consumer_byte_rate" && quota.Value < stallingByteRate; {
		case len(q.affected) > 0 && len(throttled) == 0:
			if result.verdict == differential.RuledOut {
				result = ruledOut("The same members advance in other partitions on the same broker, and a quota would throttle those too.")
			}
		case i >= 0 && applies == matches && (len(q.affected) == 0 || len(q.explainedBy(changes[i], throttled)) > 0):
			return supported("the quota "+limit+" was set for "+name, q.describeTiming(changes[i]),
				"Raise or remove the quota with kafka-configs.sh --alter. More members do not help if they share it.").
				in(throttled).sharedAs(changes[i].Resource)
		case i >= 0:
			result = suspect("The quota " + limit + " was set for " + name + " when the problem began, but may not apply to this group.")
		case !result.isSuspect:
			result = cannotTell("The quota " + limit + " for " + name + " may apply, but did not change when the problem began.")
			result.isSuspect = isTight && applies == matches
		}
	}
	return result
}

// isLowered reports whether a change set a numeric limit for the first time, or lowered it.
func isLowered(c change) bool {
	before, hadLimit := numberIn(c.Old)
	after, hasLimit := numberIn(c.New)
	return hasLimit && after >= 0 && (!hadLimit || before < 0 || after < before)
}

// numberIn parses a value in a change, which is quoted for a config.
func numberIn(value string) (float64, bool) {
	if unquoted, err := strconv.Unquote(value); err == nil {
		value = unquoted
	}
	n, err := strconv.ParseFloat(value, 64)
	return n, err == nil
}

// quotaApplies reports whether a quota limits the fetches of the group's members, and describes its entity.
func (q *inquiry) quotaApplies(quota *image.ClientQuota) (applies match, name string) {
	if quota.Key != "consumer_byte_rate" && quota.Key != "request_percentage" {
		return noMatch, ""
	}
	var parts []string
	applies = matches
	for _, e := range quota.Entity {
		label := map[string]string{"user": "user", "client-id": "client ID"}[e.Type]
		if e.Name == nil {
			parts = append(parts, "every "+label)
			continue
		}
		switch parts = append(parts, label+" "+human.Name(*e.Name)); {
		case e.Type == "client-id":
			if !slices.ContainsFunc(q.recentMembers(), func(m sentence.GroupMember) bool { return m.ClientID == *e.Name }) {
				return noMatch, ""
			}
		case !q.access().mayUse("User:" + *e.Name):
			return noMatch, ""
		case !slices.Contains(q.access().principals(), "User:"+*e.Name) && !q.readsAffectedTopics("User:"+*e.Name):
			applies = mayMatch
		}
	}
	return applies, human.And(parts)
}

// readsAffectedTopics reports whether a principal is the only one that an ACL allows to read the affected topics.
func (q *inquiry) readsAffectedTopics(principal string) bool {
	return len(q.affected) > 0 && !slices.ContainsFunc(distinct(q.affected, topicOf), func(topic string) bool {
		return !slices.Equal(q.surroundings.acls().Readers(aclset.Topic, topic), []string{principal})
	})
}

// throttledBy returns the affected partitions that a quota can explain. Each broker throttles all of a client's fetches together.
func (q *inquiry) throttledBy(quota *image.ClientQuota) []place {
	return where(q.affected, func(p place) bool {
		isOtherClient := p.owner != nil && slices.ContainsFunc(quota.Entity, func(e image.QuotaEntity) bool {
			return e.Type == "client-id" && e.Name != nil && *e.Name != p.owner.ClientID
		})
		return !isOtherClient && !q.fetchesFromLeader(p)
	})
}
