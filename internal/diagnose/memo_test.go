package diagnose

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// The same random history is diagnosed with and without reuse. Every finding, lag total and incident must be the same at every step.
func TestMemoAgreesWithFullSweep(t *testing.T) {
	seen, steady, all := make(map[Kind]bool), 0, 0
	for seed := range sampling.Pick[uint64](12, 1) {
		full, reusing := newWorld(t, seed), newWorld(t, seed)
		for step := range 600 {
			full.Metadata(`PartitionChangeRecord {"topicId":"$8","partitionId":0,"isr":[1,2]}`) // its tracker then skips nothing either
			full.step()
			reusing.Metadata("NoOpRecord")
			reusing.step()
			want, _ := full.describe(false, seen)
			got, skipped := reusing.describe(true, seen)
			require.Equal(t, want, got, "seed %d, step %d, after %q", seed, step, full.events)
			for _, g := range full.groups {
				want, got := full.tracker.History(g.id), reusing.tracker.History(g.id)
				if !slices.Equal(want, got) { // which is much faster than require
					require.Equal(t, want, got, "%s, seed %d, step %d, after %q", g.id, seed, step, full.events)
				}
			}
			steady, all = steady+skipped, all+len(full.groups)
		}
	}
	require.Greater(t, steady, all/5, "the histories must exercise reuse")
	require.Subset(t, slices.Collect(maps.Keys(seen)), sampling.Pick([]Kind{
		"behind", "brokerInterruption", "commitsWithoutMembers", "coordinatorCannotWrite", "offsetsExpiring", "offsetsRewound", "partitionsOffline",
		"partitionsUnassigned", "stuck", "topicMissing", "underMinIsr", "unevenAssignment",
	}, []Kind{"commitsWithoutMembers"}))
}

// A Checker that starts from the previous roster must skip exactly the groups whose memos it would find by looking up each group.
func TestTriageAgreesWithRecall(t *testing.T) {
	for seed := range sampling.Pick[uint64](6, 1) {
		w, skipped := newWorld(t, 100+seed), 0
		for step := range 600 {
			w.step()
			got, numHealthy := w.checker().WithReuse().Triage()
			carried := w.tracker.Roster().Load()
			*w.tracker.Roster() = atomic.Value{}
			want, _ := w.checker().WithReuse().Triage()
			require.True(t, slices.Equal(want, got), "seed %d, step %d, after %q", seed, step, w.events)
			w.tracker.Roster().Store(carried)
			w.checker().WithReuse().UpdateIncidents(nil) // makes the memos
			skipped += numHealthy
		}
		require.Positive(t, skipped)
	}
}

func TestCheckersShareTheEvidenceOfManyGroups(t *testing.T) {
	w := newWorld(t, 0)
	stalled := w.groups[1]
	for stalled.isStopped = true; w.steps < 40; {
		w.repairs[w.steps+1] = func() {} // nothing else happens
		w.step()
	}
	summary := func() any {
		g, _ := w.View().Group(stalled.id)
		require.NotNil(t, w.checker().WithReuse().Check(g).Findings[0].Differential)
		return w.tracker.Memo().Load()
	}
	require.Nil(t, summary(), "few groups are always summarized again")
	var lines []string
	for i := range 1000 {
		lines = append(lines, fmt.Sprintf(`1 {"group":"more-%d","topic":"topic-0","partition":0} {"offset":1000}`, i))
	}
	w.Groups(0, lines...)
	for range 2 {
		early := summary()
		w.tracker.Round(t.Context())
		require.False(t, early == summary(), "the lag of most groups was not known yet")
	}
	first := summary()
	w.tracker.Round(t.Context())
	require.NotNil(t, first)
	require.True(t, first == summary())
	w.Wait(11 * time.Second)
	require.False(t, first == summary(), "with 1,000 groups, a summary lasts for 10 s")
}

// world is a cluster in which something happens every few minutes. It is determined by its seed.
type world struct {
	*webtest.Cluster
	t       *testing.T
	rng     *rand.Rand
	tracker *lag.Tracker
	rules   *grouprules.List
	topics  []*worldTopic
	groups  []*worldGroup
	repairs map[int]func() // by step
	steps   int
	events  []string
}

type worldTopic struct {
	name             string
	id, partitions   int
	end, start, rate int64
}

type worldGroup struct {
	id             string
	topic          *worldTopic
	members, epoch int
	isSimple       bool // it commits without joining
	isStopped      bool
	every          int // steps between commits
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode}), t: t,
		rng: rand.New(rand.NewPCG(seed, 0)), repairs: make(map[int]func()),
	}
	w.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
		`ConfigRecord {"resourceType":4,"resourceName":"","name":"min.insync.replicas","value":"2"}`)
	w.create(&worldTopic{name: kafka.OffsetsTopic, id: 9, partitions: 1})
	w.create(&worldTopic{name: "unused", id: 8, partitions: 1})
	for i := range 3 {
		w.topics = append(w.topics, &worldTopic{name: fmt.Sprint("topic-", i), id: 10 + i, partitions: 2, end: 1000, rate: int64(i * 10)})
		w.create(w.topics[i])
	}
	for i := range 9 {
		g := &worldGroup{id: fmt.Sprint("group-", i), topic: w.topics[i%3], isSimple: i >= 6, every: 1 + i/3%2*7}
		if w.groups = append(w.groups, g); !g.isSimple {
			w.resize(g, 1+i%3)
		}
		w.commit(g, g.topic.end)
	}
	w.tracker = lag.New(lag.Options{Pipeline: w.Pipeline, Now: w.Now, Source: w.ends})
	return w
}

func (w *world) ends(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	a := new(lag.Answer)
	for _, p := range q.Ends {
		t := w.topics[slices.IndexFunc(w.topics, func(t *worldTopic) bool { return t.name == p.Topic })]
		a.Ends = append(a.Ends, lag.End{Partition: p, Start: t.start, End: t.end})
	}
	return a, nil
}

func (w *world) create(t *worldTopic) {
	w.Metadata(fmt.Sprintf(`TopicRecord {"name":%q,"topicId":"$%d"}`, t.name, t.id))
	for p := range t.partitions {
		w.addPartition(t, p)
	}
}

func (w *world) addPartition(t *worldTopic, p int) {
	w.Metadata(fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":[1,2],"isr":[1,2],"leader":1}`, t.id, p))
}

// resize rebalances a group. Its first member is assigned all partitions.
func (w *world) resize(g *worldGroup, members int) {
	g.epoch++
	var lines []string
	for m := range max(members, g.members) {
		key, assigned := fmt.Sprintf(`{"groupId":%q,"memberId":"m%d"}`, g.id, m), "[]"
		if m == 0 {
			assigned = fmt.Sprintf(`[{"topicId":"$%d","partitions":%s}]`, g.topic.id, strings.ReplaceAll(fmt.Sprint([]int{0, 1, 2, 3}[:g.topic.partitions]), " ", ","))
		}
		if m >= members {
			lines = append(lines, "8 "+key+" null", "7 "+key+" null", "5 "+key+" null")
			continue
		}
		lines = append(lines, fmt.Sprintf(`5 %s {"clientId":"c%d","subscribedTopicNames":[%q]}`, key, m, g.topic.name),
			fmt.Sprintf(`7 %s {"topicPartitions":%s}`, key, assigned), fmt.Sprintf(`8 %s {"memberEpoch":%d,"assignedPartitions":%s}`, key, g.epoch, assigned))
	}
	g.members = members
	w.Groups(0, append([]string{fmt.Sprintf(`3 {"groupId":%q} {"epoch":%d}`, g.id, g.epoch)},
		append(lines, fmt.Sprintf(`6 {"groupId":%q} {"assignmentEpoch":%d}`, g.id, g.epoch))...)...)
}

func (w *world) commit(g *worldGroup, offset int64) {
	var lines []string
	for p := range g.topic.partitions {
		lines = append(lines, fmt.Sprintf(`1 {"group":%q,"topic":%q,"partition":%d} {"offset":%d,"commitTimestamp":%d}`,
			g.id, g.topic.name, p, offset, w.Now().UnixMilli()))
	}
	w.Groups(0, lines...)
}

// step lets 5 s pass.
func (w *world) step() {
	w.Wait(5 * time.Second)
	w.Metadata("NoOpRecord")
	w.steps++
	for _, t := range w.topics {
		t.end += t.rate
	}
	if repair := w.repairs[w.steps]; repair != nil {
		repair()
	} else if w.rng.IntN(20) == 0 {
		w.disturb()
	}
	for _, g := range w.groups {
		if isRunning := !g.isStopped && (g.isSimple || g.members > 0); isRunning && w.steps%g.every == 0 {
			w.commit(g, g.topic.end)
		}
	}
	w.tracker.Round(w.t.Context())
}

func (w *world) disturb() {
	g := w.groups[w.rng.IntN(len(w.groups))]
	t, at := g.topic, w.steps+1+w.rng.IntN(w.rng.IntN(200)+1)
	for w.repairs[at] != nil {
		at++
	}
	change := func(id int, fields string) func() {
		return func() {
			if id == 9 || id == t.id { // otherwise the topic has been re-created
				w.Metadata(fmt.Sprintf(`PartitionChangeRecord {"topicId":"$%d","partitionId":0,%s}`, id, fields))
			}
		}
	}
	restore := func(id int) func() { return change(id, `"isr":[1,2],"leader":1`) }
	events := map[string]func(){
		"stop":            func() { g.isStopped, w.repairs[at] = true, func() { g.isStopped = false } },
		"rewind":          func() { w.commit(g, max(t.start, t.end-500)) },
		"commit ahead":    func() { w.commit(g, t.end+5000) },
		"delete records":  func() { t.start = t.end },
		"shrink ISR":      func() { change(t.id, `"isr":[1]`)(); w.repairs[at] = restore(t.id) },
		"lose leader":     func() { change(t.id, `"leader":-1`)(); w.repairs[at] = restore(t.id) },
		"offsets ISR":     func() { change(9, `"isr":[1]`)(); w.repairs[at] = restore(9) },
		"change the rate": func() { t.rate = int64(w.rng.IntN(3) * 10) },
		"resize": func() {
			if !g.isSimple {
				w.resize(g, w.rng.IntN(4))
			}
		},
		"add a partition": func() {
			if t.partitions < 4 {
				w.addPartition(t, t.partitions)
				t.partitions++
			}
		},
		"re-create": func() {
			w.Metadata(fmt.Sprintf(`RemoveTopicRecord {"topicId":"$%d"}`, t.id))
			w.Wait(time.Second)
			w.describe(false, map[Kind]bool{})
			t.id, t.start = t.id+3, 0
			w.create(t)
		},
		"subscribe to a typo": func() {
			if g.members > 0 {
				w.Groups(0, fmt.Sprintf(`5 {"groupId":%q,"memberId":"m0"} {"subscribedTopicNames":[%q,"typo"]}`, g.id, t.name))
				w.repairs[at] = func() { w.resize(g, g.members) }
			}
		},
		"subscribe without committing": func() {
			if other := w.topics[(t.id+1)%3]; g.members > 0 && other != t {
				w.Groups(0, fmt.Sprintf(`5 {"groupId":%q,"memberId":"m0"} {"subscribedTopicNames":[%q,%q]}`, g.id, t.name, other.name))
			}
		},
		"crash a broker": func() {
			w.Metadata(`FenceBrokerRecord {"id":1,"epoch":1}`, `PartitionChangeRecord {"topicId":"$8","partitionId":0,"leader":2,"isr":[2]}`)
			w.Metadata(`UnfenceBrokerRecord {"id":1,"epoch":1}`, `PartitionChangeRecord {"topicId":"$8","partitionId":0,"leader":1,"isr":[1,2]}`)
		},
		"set a rule": func() {
			rule := grouprules.Rule{Match: regexp.MustCompile("group-[0-" + g.id[6:] + "]"), Ignore: new(w.rng.IntN(4) == 0)}
			rule.MaxLag = new(time.Duration(10+w.rng.IntN(50)) * time.Second)
			w.rules, w.repairs[at] = grouprules.New([]grouprules.Rule{rule}), func() { w.rules = nil }
		},
		"set the retention": func() {
			w.BrokerTold(1, []brokerconfig.Config{{Name: "offsets.retention.minutes", Value: fmt.Sprint(2 + w.rng.IntN(10))}})
		},
	}
	names := slices.Sorted(maps.Keys(events))
	name := names[w.rng.IntN(len(names))]
	w.events = append(w.events, fmt.Sprint(w.steps, " ", name, " ", g.id))
	events[name]()
}

func (w *world) checker() *Checker {
	return NewChecker(w.View(), w.Now(), w.AppendOffsets, w.tracker).WithRules(w.rules)
}

// describe runs a sweep and a scrape, in either order, and returns their results and the number of steady groups.
func (w *world) describe(reuses bool, seen map[Kind]bool) (lines []string, steady int) {
	c := w.checker()
	lags := c.Lags
	if reuses {
		lags = c.WithReuse().BriefLags
	}
	sweep := func() {
		c.UpdateIncidents(func(_ *pipeline.Group, o *incident.Observation) {
			if o.IsSteady {
				steady++
			}
			problems := slices.DeleteFunc(slices.Clone(o.Symptoms), func(s incident.Symptom) bool { return !s.IsProblem() })
			lines = append(lines, fmt.Sprint(o.Group, len(problems), o.Outcome == incident.Ignored))
		})
	}
	if w.steps%2 == 0 {
		sweep()
	}
	unverified, numHealthy := c.Triage()
	require.Equal(w.t, w.View().NumGroups(), len(unverified)+numHealthy)
	for _, g := range unverified {
		if c.HasProblem(g) {
			lines = append(lines, fmt.Sprint(g.ID, " has a problem, with the lag ", c.Lag(g)))
		}
	}
	for l := range c.BriefLagsOf(unverified) {
		if l.State == lag.KeepsUp && !l.Incomplete() {
			numHealthy++
		}
	}
	lines = append(lines, fmt.Sprint(numHealthy, " groups keep up"))
	for g := range w.View().GroupsFrom("") {
		lines = append(lines, fmt.Sprint(w.tracker.Uncommitted(g.ID)))
		for kind, severity := range c.Kinds(g) {
			lines, seen[kind] = append(lines, fmt.Sprint(g.ID, " ", kind, " ", severity)), true
		}
	}
	for l := range lags {
		lines = append(lines, fmt.Sprint(l.ID, l.State, l.Messages, l.Age.Likely, l.Lost, l.Ahead, l.LossIn, l.Incomplete()))
	}
	if w.steps%3 == 1 {
		sweep()
	}
	for _, i := range w.View().Incidents.All() {
		lines = append(lines, fmt.Sprint(i.Group, i.Problem, i.Start, i.SeenAt, i.End, i.Outcome, i.Peak.Summary))
	}
	return lines, steady
}
