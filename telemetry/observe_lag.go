package telemetry

import (
	"cmp"
	"iter"
	"regexp"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
)

// LagSeries selects the groups and topics that get their own lag series.
type LagSeries struct {
	// Worst is the maximum number of groups that get series because they are not keeping up.
	Worst int
	// Groups matches the groups that always get series. Topics matches the topics that get a series for each group that
	// consumes them. A nil expression matches nothing.
	Groups, Topics *regexp.Regexp
	// Partitions enables series for each group and partition, for up to MaxPartitions such pairs.
	Partitions    bool
	MaxPartitions int
	// KafkaExporter, if set, gives those series kafka_exporter's names and labels, and adds its broker and topic series
	// for up to MaxPartitions partitions.
	KafkaExporter *KafkaExporter
}

const (
	// maxSelected limits the series per metric that each expression can select.
	maxSelected = 1000
	// lossHorizon is how soon a predicted message loss must be for the group to get a series.
	lossHorizon = 24 * time.Hour
)

// lagTally accumulates lag across all groups.
type lagTally struct {
	total          lag.Lag
	states         map[lag.State]int
	incomplete     int
	groups, topics int // numbers selected by LagSeries so far
	behind         []lag.Group
	lost, losing   []groupValue
}

func inSeconds(ms int64) float64 { return float64(ms) / 1000 }

// lag records the consumer lag of the groups that this sidecar is responsible for.
func (r *reading) lag(v *pipeline.View, fresh pipeline.Freshness, lags iter.Seq[*lag.Group]) {
	all := lagTally{states: make(map[lag.State]int)}
	for g := range lags {
		// Old committed offsets and new log end offsets would add up to a lag that the group does not have.
		if len(fresh) > 0 && !hasCurrentOffsets(v, fresh, g.ID) {
			all.states[lag.Unknown]++
			all.incomplete++
			continue
		}
		all.add(g)
		r.selectSeries(g, &all)
	}
	r.set("kraftside.lag.messages", float64(all.total.Messages))
	r.set("kraftside.lag.max", inSeconds(all.total.Age.Likely))
	r.set("kraftside.lag.incomplete.groups", float64(all.incomplete))
	for _, state := range lag.States {
		r.set("kraftside.lag.groups", float64(all.states[state]), "state", state.String())
	}
	all.keepWorst(r.meter.o.LagSeries.Worst)
	for i := range all.behind {
		r.groupLag(&all.behind[i])
	}
	r.setGroups("kraftside.group.lost.messages", all.lost)
	sorting.StableFunc(all.losing, func(a, b groupValue) int { return cmp.Compare(a.value, b.value) })
	r.setFirst("kraftside.group.until_loss", all.losing)
}

func hasCurrentOffsets(v *pipeline.View, fresh pipeline.Freshness, group string) bool {
	g, _ := v.Group(group)
	return fresh.OfPartition(g.Partition).Offsets() == pipeline.Current
}

func (all *lagTally) add(g *lag.Group) {
	all.total.Add(&g.Lag)
	all.states[g.State]++
	if g.Incomplete() {
		all.incomplete++
	}
	// This metric pages. A dormant group would page until its offsets expire, and still has its until_loss series.
	if g.Lost > 0 && !g.Dormant {
		all.lost = append(all.lost, groupValue{g.ID, float64(g.Lost)})
	}
	if g.LossIn != lag.None && g.LossIn < lossHorizon.Milliseconds() {
		all.losing = append(all.losing, groupValue{g.ID, inSeconds(g.LossIn)})
	}
}

// keepWorst sorts the groups that are behind, and keeps the first n.
func (all *lagTally) keepWorst(n int) {
	sorting.StableFunc(all.behind, worseFirst)
	all.behind = all.behind[:min(len(all.behind), n)]
}

// worseFirst orders groups by descending time lag. Dormant groups sort last, because they would otherwise crowd out the
// active groups.
func worseFirst(a, b lag.Group) int {
	switch {
	case a.Dormant == b.Dormant:
		return cmp.Compare(b.Age.Likely, a.Age.Likely)
	case a.Dormant:
		return 1
	}
	return -1
}

// selectSeries records the lag time series that the configuration selects for group g. A lagging group that is not
// selected may still be reported later, if it is among the groups with the worst lag.
func (r *reading) selectSeries(g *lag.Group, all *lagTally) {
	series := &r.meter.o.LagSeries
	switch {
	case !hasMessageLag(&g.Lag):
		return
	case series.Groups != nil && all.groups < maxSelected && series.Groups.MatchString(g.ID):
		all.groups++
		r.groupLag(g)
	case g.State > lag.KeepsUp:
		all.behind = append(all.behind, lag.Group{ID: g.ID, Lag: g.Lag, Dormant: g.Dormant})
		if len(all.behind) > 2*series.Worst { // every group may be behind
			all.keepWorst(series.Worst)
		}
	}
	if series.Topics == nil {
		return
	}
	for topic, l := range g.Topics {
		if hasMessageLag(&l) && all.topics < maxSelected && series.Topics.MatchString(topic) {
			all.topics++
			labels := []string{"group", humanize.Escape(g.ID), "topic", humanize.Escape(topic)}
			if l.State != lag.Unknown {
				r.set("kraftside.group.topic.lag", inSeconds(l.Age.Likely), labels...)
			}
			r.set("kraftside.group.topic.lag.messages", float64(l.Messages), labels...)
		}
	}
}

// hasMessageLag reports whether the lag in offsets is known. It is known even if the state is not, when the remaining
// offsets may be transaction markers or aborted records.
func hasMessageLag(l *lag.Lag) bool { return l.State != lag.Unknown || l.Messages > 0 }

func (r *reading) groupLag(g *lag.Group) {
	id := r.groupLabel(g.ID)
	if g.State != lag.Unknown {
		r.set("kraftside.group.lag", inSeconds(g.Age.Likely), "group", id)
	}
	r.set("kraftside.group.lag.messages", float64(g.Messages), "group", id)
	if g.CatchUpIn != lag.None {
		r.set("kraftside.group.until_caught_up", inSeconds(g.CatchUpIn), "group", id)
	}
}

// dataAges reports how old the inputs of consumer lag are.
func (r *reading) dataAges(v *pipeline.View, tracker *lag.Tracker) {
	now, commits := r.meter.o.Now(), 0.0
	if at := tracker.OldestEnd(); !at.IsZero() {
		r.set("kraftside.lag.end_offsets.age", max(0, now.Sub(at).Seconds()))
	}
	for i := range v.Partitions {
		p := &v.Partitions[i]
		if at := p.ReadAt(); !at.IsZero() {
			commits = max(commits, now.Sub(at).Seconds())
		}
		if p.Problem != nil {
			commits = max(commits, now.Sub(p.Problem.Began()).Seconds())
		}
	}
	r.set("kraftside.lag.commits.age", commits)
}
