package pipeline

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/topichash"
)

// run is a sidecar whose sources are replaced by a scenario. Like real sources, it resumes from the pipeline's
// position, and restarts the group sources after the store is rebuilt.
type run struct {
	t        *testing.T
	scenario *scenario
	store    *store.Store // nil if nothing is persisted
	p        *Pipeline
	losses   []error // reported data losses
	again    bool    // the group sources must be restarted
	// rebuilt counts the rebuilds of the store.
	rebuilt     int
	whenRebuilt func() // may be nil
	checks      []Check
	// next is the position of each followed partition in the pipeline. ends is the log end offset of every partition,
	// followed or not.
	next, ends map[int32]kafka.Offset
	resumed    map[int32]kafka.Offset // the value of next when catchUp began
	decoder    recordbatch.Decoder
	rolledBack <-chan struct{} // see playGuarded
}

// accepted checks that a pipeline call succeeded. After a rollback, it aborts the run, just as a source would stop.
func (r *run) accepted(err error) {
	select {
	case <-r.rolledBack:
		panic(errRolledBack)
	default:
		require.NoError(r.t, err)
	}
}

// startRun starts a sidecar.
func startRun(t *testing.T, s *scenario, st *store.Store, configure ...func(*Options)) *run {
	r := &run{t: t, scenario: s, store: st, next: map[int32]kafka.Offset{}, ends: map[int32]kafka.Offset{}}
	o := Options{
		Scope: All, NodeID: kafka.NoNode, ClusterID: "cluster-a", Store: st,
		Exports: &Exports{SlowAfter: time.Hour}, OnRebuilt: r.onRebuilt, OnCheck: r.onCheck,
	}
	for _, f := range configure {
		f(&o)
	}
	p, lost := New(o)
	if lost != nil {
		r.losses = append(r.losses, lost)
	}
	r.p = p
	return r
}

func (r *run) onRebuilt(w *store.Warning) {
	r.again = true
	r.rebuilt++
	if r.whenRebuilt != nil {
		r.whenRebuilt()
	}
	if w != nil {
		r.losses = append(r.losses, w)
	}
}

// onCheck fails the test if a record is checked twice.
func (r *run) onCheck(c Check) {
	for _, before := range r.checks {
		require.False(r.t, before.Partition == c.Partition && before.Offset == c.Offset, "%+v", c)
	}
	r.checks = append(r.checks, c)
}

// catchUp feeds a newly started sidecar the first n events, skipping any that it has already applied.
func (r *run) catchUp(n int) {
	var followed []int32
	for _, e := range r.scenario.events[:n] {
		if e.follow != nil {
			followed = e.follow
		}
		if e.batch != nil && e.partition != metadataLog {
			r.ends[e.partition] = r.split(&e).NextOffset()
		}
	}
	r.follow(followed)
	r.resumed = maps.Clone(r.next)
	for i := range n {
		if r.scenario.events[i].follow == nil {
			r.play(i)
		}
	}
}

// play feeds the sidecar the scenario's event at index i.
func (r *run) play(i int) {
	e := &r.scenario.events[i]
	r.tick(e.at)
	switch {
	case e.follow != nil:
		r.follow(e.follow)
	case e.snapshot != nil:
		r.snapshot(e)
	case e.batch != nil && e.partition == metadataLog:
		if b := r.split(e); b.NextOffset() > r.p.MetadataPosition().Offset {
			r.accepted(r.p.MetadataSink().Append(b))
		}
	case e.batch != nil:
		r.group(e)
	}
	r.startAgain()
}

func (r *run) tick(at int64) {
	r.p.Tick(time.UnixMilli(at))
	r.accepted(nil)
	r.startAgain()
}

func (r *run) split(e *event) *recordbatch.Batch {
	b, _, err := recordbatch.Split(e.batch)
	require.NoError(r.t, err)
	return &b
}

func (r *run) snapshot(e *event) {
	if e.end <= r.p.MetadataPosition().Offset {
		return
	}
	r.accepted(loadSnapshot(r.t, r.p, e))
}

func loadSnapshot(t *testing.T, p *Pipeline, e *event) error {
	reader, err := metadatalog.NewSnapshotReader(metadatalog.SnapshotID{EndOffset: e.end, Epoch: 1}, bytes.NewReader(e.snapshot))
	require.NoError(t, err)
	defer reader.Close()
	return p.MetadataSink().LoadSnapshot(reader)
}

func (r *run) group(e *event) {
	b := r.split(e)
	r.ends[e.partition] = max(r.ends[e.partition], b.NextOffset())
	next, followed := r.next[e.partition]
	if !followed || b.NextOffset() <= next {
		return
	}
	batch := offsetslog.NewBatch(e.partition, b, &r.decoder)
	r.accepted(r.p.GroupsSink().Append(batch))
	require.NoError(r.t, batch.Err())
	r.next[e.partition] = b.NextOffset()
	r.progress(e.partition)
}

func (r *run) progress(partition int32) {
	next, end := r.next[partition], r.ends[partition]
	r.accepted(r.p.GroupsSink().Progress(offsetslog.Progress{
		Partition: partition, Next: next, End: end, Loading: next < end,
	}))
}

// follow sets the followed partitions.
func (r *run) follow(partitions []int32) {
	sink := r.p.GroupsSink()
	for _, number := range slices.Sorted(maps.Keys(r.next)) {
		if !slices.Contains(partitions, number) {
			delete(r.next, number)
			r.accepted(sink.Stop(number))
		}
	}
	for _, number := range partitions {
		if _, followed := r.next[number]; !followed {
			r.resume(number)
		}
	}
	r.accepted(sink.Assigned(offsetslog.Assignment{Known: true, Partitions: partitions}))
}

// resume starts reading a partition from the pipeline's position.
func (r *run) resume(number int32) {
	sink := r.p.GroupsSink()
	start := offsetslog.Start{Partition: number, TopicID: topicID(9), Reason: offsetslog.Fresh}
	if at := sink.Resume(number); at.Offset >= 0 {
		start.Offset, start.Reason = at.Offset, offsetslog.Resumed
	}
	r.accepted(sink.Start(start))
	r.next[number] = start.Offset
	r.progress(number)
}

// startAgain restarts the __consumer_offsets sources if needed, and checks that the view does not change while the
// sources rewind.
func (r *run) startAgain() {
	for r.again {
		r.again = false
		before := r.p.View()
		hidden := slices.ContainsFunc(before.Partitions, func(p Partition) bool { return p.Hidden })
		for _, number := range slices.Sorted(maps.Keys(r.next)) {
			r.resume(number)
			if !hidden {
				requireShown(r.t, before, r.p.View(), "while the sources start again")
			}
			for i := range r.scenario.events {
				if e := &r.scenario.events[i]; e.batch != nil && e.partition == number &&
					r.split(e).NextOffset() <= r.ends[number] {
					r.group(e)
				}
			}
		}
	}
}

// views returns the reference view after each event, taken from a sidecar that never stops and has no store.
func (s *scenario) views(t *testing.T) (all []*View) {
	r := startRun(t, s, nil)
	for i := range s.events {
		r.play(i)
		all = append(all, r.p.View())
	}
	return all
}

// requireView checks that two views describe the same cluster state.
func requireView(t *testing.T, want, got *View, where string) {
	t.Helper()
	requireShown(t, want, got, where)
	stored := func(v *View) []Partition {
		all := slices.Clone(v.Partitions)
		for i := range all {
			all[i].Replication = Replication{}
		}
		return all
	}
	if !reflect.DeepEqual(stored(want), stored(got)) {
		require.Equal(t, stored(want), stored(got), where)
	}
	require.Equal(t, topicsOf(want), topicsOf(got), where)
}

// requireShown compares images, and groups with their hashes and verdicts.
func requireShown(t *testing.T, want, got *View, where string) {
	t.Helper()
	require.Equal(t, want.Image.Provenance(), got.Image.Provenance(), where)
	require.True(t, want.Image.Equal(got.Image), where)
	if a, b := shown(want), shown(got); !reflect.DeepEqual(a, b) {
		require.Equal(t, text(a), text(b), where)
		require.Fail(t, "the groups differ in state that their text format omits", where)
	}
}

// requireRebalances compares the rebalances, pending exports and metadata changes of two runs. It flushes first,
// because these are published only once they are durable.
func requireRebalances(t *testing.T, want, got *run, where string) {
	t.Helper()
	require.NoError(t, got.p.Flush(), where)
	a, b := rebalances(want.p.View()), rebalances(got.p.View())
	require.NotEmpty(t, a)
	if !reflect.DeepEqual(a, b) {
		require.Equal(t, a, b, where)
	}
	const newest = kafka.Offset(math.MaxInt64)
	if a, b := slices.Collect(want.p.View().Changes(newest)), slices.Collect(got.p.View().Changes(newest)); len(a) == 0 || !reflect.DeepEqual(a, b) {
		require.Equal(t, a, b, where)
		require.NotEmpty(t, a)
	}
	if a, b := pending(t, want.p), pending(t, got.p); !reflect.DeepEqual(a, b) {
		require.Equal(t, a, b, where)
	}
}

// pending returns the pending exports, after making them durable.
func pending(t *testing.T, p *Pipeline) []Export {
	p.Pending(1000)
	require.NoError(t, p.Flush())
	return p.Pending(1000)
}

func rebalances(v *View) map[string][]*rebalance.Rebalance {
	all := map[string][]*rebalance.Rebalance{}
	v.rebalances.Scan(func(group string, list []*rebalance.Rebalance) bool {
		all[group] = list
		return true
	})
	return all
}

func shown(v *View) (all []Group) {
	for g := range v.GroupsFrom("") {
		all = append(all, *g)
	}
	return all
}

// text formats groups for readable test failures.
func text(all []Group) string {
	var b strings.Builder
	for _, g := range all {
		fmt.Fprintf(&b, "%s in %d of %d: %+v\n%v\n", g.ID, g.Partition, g.Coordinator, g.Answer, g.Group)
	}
	return b.String()
}

func topicsOf(v *View) map[string]topicRecords {
	all := map[string]topicRecords{}
	v.topics.Scan(func(name string, records topicRecords) bool {
		all[name] = records
		return true
	})
	return all
}

// TestScenario checks that the scenario is a useful test input: it produces every verdict except "drift", and ends with
// several different verdicts.
func TestScenario(t *testing.T) {
	views := buildScenario(t).views(t)
	seen, last := map[topichash.Verdict]int{}, map[string]topichash.Verdict{}
	for _, v := range views {
		for _, g := range shown(v) {
			seen[g.Answer.Verdict]++
		}
	}
	for _, g := range shown(views[len(views)-1]) {
		last[g.ID] = g.Answer.Verdict
	}
	require.Len(t, seen, 5, "%v", seen)
	require.Zero(t, seen[topichash.Drift])
	require.Equal(t, map[string]topichash.Verdict{
		"classic": topichash.None, "g": topichash.Pending, "h": topichash.Stale, "i": topichash.Unknown, "j": topichash.Pending,
	}, last)
}
