package cluster

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const writesSlow engine.Kind = "writesSlow"

var _ = defineForBroker(rule{
	Kind: writesSlow, Place: rootcause.InCluster, Rank: 105, LacksCause: true,
	Needs: engine.Health, Alert: engine.Alerting{SparesPartitions: true}, Was: "held up writes{for}",
	Check: (*diagnosis).checkWritesSlow,
	Manual: engine.Manual{
		Meaning: "A broker holds up writes. This is critical from 10 s, which is a third of the default `request.timeout.ms`, if messages " +
			"queue in their producers for 1 min, from the broker's `max-write-delay`, or if two groups have stopped with it. It is informational for 2 min after a restart.",
		Evidence: "Its response time, or the replication delay of a leader that waits for it, is [high](signals.md).",
		Confirm:  "The producers' `request-latency-avg` has risen.",
		Fix:      "Relieve the resource that the finding names. Otherwise, check the broker's garbage collection, CPU, disk and network.",
	},
})

// These delays are in seconds.
const (
	// nearTimeout is a third of the clients' default request.timeout.ms. kraftside's own requests time out soon after it.
	nearTimeout = 10
	// nearDeliveryTimeout is half of the default delivery.timeout.ms.
	nearDeliveryTimeout = 60
	// hurtsGroups is the least delay that may explain a group's problem.
	hurtsGroups = 2
)

func (d *diagnosis) checkWritesSlow() {
	id, c := d.broker(), d.cluster
	h := d.holdups()[id]
	// A very slow broker keeps missing its heartbeats, so a short outage does not end the finding.
	isGone := c.isDown(id) && d.Now-c.Stops[id].Latest > engine.FencingDelay
	isBlackout := d.sight().isQuorumLost || d.sight().isAllDown
	if h == nil || isGone || isBlackout || d.OutdatedMetadata {
		return
	}
	seconds, since := h.worst()
	if !h.isLocated && d.hasOutageSince(since) { // leaders wait for a failed follower until it is fenced
		return
	}
	f := engine.Finding{Severity: engine.Warning, Since: since, SinceIsBound: true, Clause: d.Subject.String() + " is slow"}
	text := wording.Diagnosis{Impact: d.describeDelayedTopics(&f, h)}
	waits := "Writes have been slow" + d.lasting(&engine.Finding{Since: since}) + ": requests wait " + describeWait(seconds)
	text.Summary = waits + " for " + d.Subject.String()
	if !h.isLocated {
		f.Clause, text.Summary = "replication is slow", waits+" to be replicated from "+d.Subject.String()
	}
	f.NamesCause = d.explainHoldup(h, &text)

	queued := d.queueTime(h)
	if queued > 0 {
		text.Impact = engine.JoinSentences(text.Impact, "Messages also wait about "+signals.Seconds.Format(queued)+" in the producers.")
	}
	objective, stopped := d.GroupRules.MaxWriteDelay(id), c.groupsStoppedBy(id)
	if seconds < hurtsGroups {
		stopped = nil
	}
	switch {
	case seconds >= nearTimeout:
		f.Severity, text.Impact = engine.Critical, engine.JoinSentences(text.Impact, "By default, requests time out after 30 s.")
	case queued >= nearDeliveryTimeout:
		f.Severity, text.Impact = engine.Critical, engine.JoinSentences(text.Impact, "By default, producers give up after 2 min.")
	case objective > 0 && seconds+queued >= objective.Seconds():
		f.Severity = engine.Critical
		text.Impact = engine.JoinSentences(text.Impact, "The objective is at most "+humanize.Duration(objective)+".")
	case len(stopped) >= minStoppedGroups:
		f.Severity, text.Impact = engine.Critical, engine.JoinSentences(text.Impact, "Groups have stopped since it began.")
	case d.isWarmingUp(since):
		f.Severity, text.Remedy = engine.Info, "Wait, because it began with a broker's restart or outage."
	}
	f.Groups, f.MoreGroups = stopped[:min(len(stopped), engine.MaxNamedVictims)], len(stopped) >= engine.MaxNamedVictims
	f.Reach = d.reachOfHoldup(h, f.Severity)
	d.Add(f, text)
}

func describeWait(seconds float64) string {
	if seconds >= nearTimeout {
		return "at least " + signals.Seconds.Format(math.Floor(seconds))
	}
	return "about " + signals.Seconds.Format(seconds)
}

// hasOutageSince reports whether a broker has gone down since a time, and within the period over which a delay is judged.
func (d *diagnosis) hasOutageSince(at int64) bool {
	for _, e := range d.cluster.Episodes {
		if e.last().At >= max(at, d.Now-signals.MaxAge) {
			return true
		}
	}
	return false
}

// isWarmingUp reports whether a delay has begun with a restart, after which a broker has cold caches and catches up on its replicas.
func (d *diagnosis) isWarmingUp(since int64) bool {
	for _, e := range d.cluster.Episodes {
		last := e.last()
		// Polled metadata does not tell a restart from a freeze, which a slow broker may have had.
		isRestart := len(e) == 1 && (last.IsControlled || last.IsPolled || last.Starts > 0)
		if isRestart && since >= last.At && d.Now-max(last.At, last.Back) < engine.RoutineOutage {
			return true
		}
	}
	return false
}

func (d *diagnosis) reachOfHoldup(h *holdup, severity engine.Severity) (r engine.Reach) {
	id := d.broker()
	seconds, since := h.worst()
	// An overloaded cluster is one problem, and so are the outage and the slowness of one broker.
	r.Finding = func(effect *engine.Finding) bool { return effect.Kind == writesSlow }
	r.ResultsFrom = func(cause *engine.Finding) bool {
		root := cause.Root()
		beganTogether := max(root.Since-since, since-root.Since) <= engine.RoutineOutage
		isRelated := slices.Contains(root.Brokers, id) || beganTogether && (!h.isLocated || root.Brokers == nil)
		return severity == engine.Critical && isRelated && !root.Rule.Alert.SparesPartitions && root.Rule.Rank < writesSlow.Rule().Rank
	}
	if severity != engine.Info && seconds >= hurtsGroups && d.isReporterInformed() {
		r.Group = func(g *pipeline.Group, _ *engine.Finding) bool { return d.needsBroker(g, id) }
	}
	return r
}

// describeDelayedTopics returns the impact, and adds topics to the finding: the delayed ones, and those that the broker leads if it
// responds slowly.
func (d *diagnosis) describeDelayedTopics(f *engine.Finding, h *holdup) string {
	topics := d.delayedTopics()
	involved := slices.Clone(topics)
	if h.response != nil {
		involved = append(involved, d.leadershipOf(d.broker()).topics...)
	}
	slices.Sort(involved)
	for _, name := range involved {
		f.InvolveTopic(name)
	}
	switch topics = slices.DeleteFunc(topics, kafka.IsStateTopic); {
	case h.response != nil:
		return "This delays producers, consumers and commits."
	case len(topics) > 0:
		return "This delays consumers, and producers with acks=all. It affects at least " + nameTopics(topics) + "."
	}
	return "This delays consumers, and producers with acks=all."
}

// delayedTopics returns the topics with a high replication delay and a replica on the broker.
func (d *diagnosis) delayedTopics() []string {
	_, topics := d.View.Readings.Abnormal(signals.ReplicationDelay, d.Now)
	return slices.DeleteFunc(topics, func(name string) bool { return !d.hasReplicaOf(name) })
}

func (d *diagnosis) hasReplicaOf(name string) bool {
	if topic, exists := d.Topics.ByName(name); exists {
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, d.broker()) {
				return true
			}
		}
	}
	return false
}

type resource struct {
	kind        signals.Kind
	clause, fix string
}

// resources lists the signals that can support a cause. The others, such as a surge of traffic, may be coincidences.
var resources = []resource{
	{signals.CPUThrottling, "it runs out of CPU quota", "Raise or remove its CPU limit."},
	{signals.DiskLatency, "its disk is slow", "Check its volume's IOPS and throughput limits, its health, and what else uses it."},
}

// explainHoldup says why the broker is named, and adds its high signals. It reports whether one supports a cause.
func (d *diagnosis) explainHoldup(h *holdup, text *wording.Diagnosis) bool {
	all := d.View.Readings.Signals(d.Subject, d.Now)
	var clauses, fixes, supporting []string
	for _, r := range resources {
		if s := all.Of(r.kind); h.isLocated && s != nil && standsOut(s) {
			clauses, fixes = append(clauses, r.clause), append(fixes, r.fix)
			supporting = append(supporting, signals.DescribeHigh(signals.Statuses{*s}.ToAPI(), d.Now)...)
		}
	}
	isResource := func(s signals.Status) bool { return s.Origin != signals.Protocol && s.Kind != signals.BatchAge }
	high := signals.DescribeHigh(slices.DeleteFunc(slices.Clone(all), func(s signals.Status) bool { return !isResource(s) }).ToAPI(), d.Now)
	high = slices.DeleteFunc(high, func(sentence string) bool { return slices.Contains(supporting, sentence) })
	switch {
	case clauses != nil:
		text.Evidence = "Probably because " + humanize.And(clauses) + ". " + strings.Join(supporting, " ")
		text.Remedy = strings.Join(fixes, " ")
		text.Note(d.describeLocation(h, all))
	case h.response != nil && isPromptLocally(all):
		text.Evidence = engine.JoinSentences("The cause is unknown.", d.describeLocation(h, all))
		text.Remedy = "Check the network, and any proxy, in front of its advertised address."
	case h.isLocated:
		text.Evidence = engine.JoinSentences("The cause is unknown.", d.describeLocation(h, all))
		text.Remedy = "Check its garbage collection pauses, CPU, disk and network."
	default:
		text.Evidence = engine.JoinSentences("It is not known which broker is slow.", d.describeLocation(h, all))
		text.Remedy = "Check the garbage collection pauses, CPU, disk and network of this broker and its followers."
	}
	text.Note(high...)
	return clauses != nil
}

// standsOut reports false for a high level that all brokers have always had, which says nothing about this one.
func standsOut(s *signals.Status) bool {
	hasRisen := s.AbnormalSince != 0 && (s.Others == nil || s.Usual != nil)
	return s.IsAboveOthers || hasRisen
}

func isPromptLocally(all signals.Statuses) bool {
	local := all.Of(signals.LocalResponseTime)
	return local != nil && local.Peak < signals.SlowFrom/2
}

func (d *diagnosis) describeLocation(h *holdup, all signals.Statuses) string {
	var sentences []string
	if h.response != nil {
		responds := "It responds in " + signals.Seconds.Format(h.response.Level.Value)
		if isPromptLocally(all) {
			responds += ", but in " + signals.Seconds.Format(all.Of(signals.LocalResponseTime).Level.Value) + " on its own host"
		} else if h.response.Others != nil {
			responds += ", and the other brokers in " + signals.Seconds.Format(*h.response.Others)
		}
		sentences = append(sentences, responds+".")
	}
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(h.leaders)), func(id kafka.NodeID) bool {
		return id == d.broker() || h.leaders[id].Followers == nil
	})
	if own := h.leaders[d.broker()]; len(others) > 0 {
		sentences = append(sentences, "It is late in replicating from "+engine.SomeNodes("broker", others)+".")
	} else if own != nil && own.Followers != nil && len(own.Followers.Awaited) > 0 {
		sentences = append(sentences, "Its messages reach "+engine.SomeNodes("broker", own.Followers.Awaited)+" late.")
	}
	return engine.JoinSentences(sentences...)
}
