package rebalance

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
)

// advice is what helps against a cause, where something is proven to. docs/causes.md lists it.
// TIME stands for a value that the evidence gives.
type advice struct{ when, do string }

var (
	longerPolls = advice{
		"A member of a consumer group comes back with its old id, and its client is of Java or librdkafka",
		"If its processing was the reason, set max.poll.interval.ms in the client to more than TIME, or have it process less between two polls (in Java: max.poll.records).",
	}
	longerSession = advice{
		"A static member of a consumer group comes back after it was removed",
		"If a restart takes that long, raise the group's consumer.session.timeout.ms by more than TIME, with kafka-configs.sh --entity-type groups. Brokers allow up to group.consumer.max.session.timeout.ms.",
	}
	longerClassicSession = advice{
		"A static member of a classic group comes back after it was removed",
		"If a restart takes that long, raise session.timeout.ms in the client by more than TIME (in franz-go: SessionTimeout). Brokers allow up to group.max.session.timeout.ms.",
	}
	shorterDelay = advice{
		"A worker of Kafka Connect is gone, and others get its tasks later",
		"If workers that are gone seldom come back, set scheduled.rebalance.max.delay.ms in the workers to less than TIME. With 0 tasks move at once, also when a worker only restarts.",
	}
	staticMembers = advice{
		"Members of a consumer group, or of a classic group of consumers, are started again",
		"Give each process its own group.instance.id in the client (in franz-go: InstanceID). A restart within the session timeout then needs no rebalance; the longest one took TIME.",
	}
	resetStreams = advice{
		"A source of an application of Kafka Streams with a state, of the classic protocol, gets more partitions",
		"Start it anew under another application.id, or stop all of it and reset it with kafka-streams-application-reset.sh, which deletes its internal topics and with them its state.",
	}
	advices = []*advice{&longerPolls, &longerSession, &longerClassicSession, &shorterDelay, &staticMembers, &resetStreams}
)

// with puts a time in.
func (a *advice) with(ms int64) string { return strings.ReplaceAll(a.do, "TIME", roundedUp(ms)) }

// roundedUp is a time in whole seconds: less would not help.
func roundedUp(ms int64) string { return inShort((ms + 999) / 1000 * 1000) }

// adviseReturn is what keeps a member that came back from being removed again. It was gone for
// some milliseconds.
func adviseReturn(kind groups.Type, m *groups.Member, away int64) string {
	switch {
	case m.InstanceID != "" && kind == groups.Consumer:
		return longerSession.with(away)
	case m.InstanceID != "" && kind == groups.Classic:
		return longerClassicSession.with(away)
	case m.InstanceID == "" && kind == groups.Consumer && m.RebalanceTimeoutMs > 0 && !isFranz(m.ID):
		return longerPolls.with(int64(m.RebalanceTimeoutMs) + away) // it left when the interval was over
	}
	return ""
}

// advise is what makes restarts cheaper. Share groups and Kafka Connect have no static members,
// and streams groups none before Kafka 4.4. A single member of a classic group may not have been
// started again.
func (t turnover) advise(r *Rebalance) string {
	if r.Type != groups.Consumer && (r.ProtocolType != "consumer" || len(t) == 1) {
		return ""
	}
	away := t.longestRestart()
	if away == 0 || slices.ContainsFunc(t, func(a attendance) bool { return a.alive }) {
		return ""
	}
	return staticMembers.with(away)
}

// longestRestart is that of the members that are not static, in milliseconds.
func (t turnover) longestRestart() (away int64) {
	for i := range t {
		if a := &t[i]; a.returns > 0 && !a.alive && a.member.InstanceID == "" {
			away = max(away, a.away)
		}
	}
	return away
}
