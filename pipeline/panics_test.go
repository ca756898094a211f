package pipeline

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/store"
)

// startGuarded starts a run with panic recovery. It adds two fault injection points to those in production code:
// "metadata", after an image has been passed to the store, and "batch", in the middle of a batch of group records.
func startGuarded(t *testing.T, s *scenario, st *store.Store) *run {
	return startRun(t, s, st, func(o *Options) {
		o.Guard = fault.NewGuard(slog.New(slog.DiscardHandler))
		o.OnMetadata = func(_ *delta.Delta, m loader.Manifest) {
			fault.Point("metadata", "")
			fault.Point("metadata", fmt.Sprint(m.Provenance.Offset))
		}
		o.OnCheck = func(Check) { fault.Point("batch", "") }
	})
}

// playGuarded plays the events in the index range [from, to) and returns the number of rollbacks. After a rollback it
// resumes from the pipeline's position, as the sidecar's sources do.
func (r *run) playGuarded(from, to int) (rollbacks int) {
	attempt := func(play func()) (done bool) {
		defer func() {
			if value := recover(); value != nil && value != errRolledBack {
				panic(value)
			}
		}()
		r.rolledBack = r.p.guard.NextRollback()
		play()
		return true
	}
	done := attempt(func() {
		for i := from; i < to; i++ {
			r.play(i)
		}
	})
	for ; !done; rollbacks++ {
		require.Less(r.t, rollbacks, 10, "the pipeline keeps rolling back")
		done = attempt(func() { r.restartSources(to) })
	}
	return rollbacks
}

func (r *run) restartSources(n int) {
	clear(r.next)
	r.catchUp(n)
}

// withAndWithoutStore runs a test twice, once with a store and once without. The reopen function passed to the test
// closes and reopens the store, and returns nil if there is no store.
func withAndWithoutStore(t *testing.T, test func(t *testing.T, st *store.Store, reopen func() *store.Store)) {
	t.Run("memory", func(t *testing.T) { test(t, nil, func() *store.Store { return nil }) })
	t.Run("store", func(t *testing.T) {
		fs := vfs.NewMem()
		st, _ := openStore(t, fs)
		test(t, st, func() *store.Store {
			require.NoError(t, st.Close())
			var warning *store.Warning
			st, warning = openStore(t, fs)
			require.Nil(t, warning)
			return st
		})
		require.NoError(t, st.Close())
	})
}

// requireUnharmed checks that got has the same state as want, a run that never panicked.
func requireUnharmed(t *testing.T, want, got *run, where string) {
	require.Empty(t, got.losses, where)
	requireShown(t, want.p.View(), got.p.View(), where)
	requireRebalances(t, want, got, where)
}

func reference(t *testing.T, s *scenario) *run {
	r := startRun(t, s, nil)
	r.catchUp(len(s.events))
	return r
}

// A single panic leaves no trace in the state or the store, wherever it happens.
func TestPanicRollsBack(t *testing.T) {
	s := buildScenario(t)
	want := reference(t, s)
	for _, point := range [][2]string{{"metadata", ""}, {"batch", ""}, {"verdict", "g"}, {"explain", "g"}, {"tick", ""}} {
		rollbacks := 0
		for n := 1; n < len(s.events); n += 3 {
			t.Run(fmt.Sprintf("%s after %d events", point[0], n), func(t *testing.T) {
				withAndWithoutStore(t, func(t *testing.T, st *store.Store, reopen func() *store.Store) {
					r := startGuarded(t, s, st)
					r.catchUp(n)
					if n%2 == 0 { // otherwise the effects of earlier events are lost too
						require.NoError(t, r.p.Flush())
					}
					remove := fault.Inject(point[0], point[1], 1)
					defer remove()
					rollbacks += r.playGuarded(n, len(s.events))
					remove()
					requireUnharmed(t, want, r, "after the rollback")
					requireUnharmed(t, want, restarted(t, s, reopen()), "after a restart")
				})
			})
		}
		require.Greater(t, rollbacks, len(s.events)/3, "the injection point at %s is rarely reached", point[0])
	}
}

func restarted(t *testing.T, s *scenario, st *store.Store) *run {
	r := startRun(t, s, st)
	r.catchUp(len(s.events))
	return r
}

func TestRepeatedPanicQuarantinesThePartition(t *testing.T) {
	s := buildScenario(t)
	want := reference(t, s)
	withAndWithoutStore(t, func(t *testing.T, st *store.Store, reopen func() *store.Store) {
		r := startGuarded(t, s, st)
		r.catchUp(len(s.events) / 2)
		require.NoError(t, r.p.Flush())
		remove := fault.Inject("verdict", "g", fault.Always) // with a store, loading it panics too
		defer remove()
		require.NotZero(t, r.playGuarded(len(s.events)/2, len(s.events)))
		remove()
		require.EqualValues(t, 2, r.p.guard.Total(fault.Groups))

		v := r.p.View()
		require.True(t, want.p.View().Image.Equal(v.Image))
		others := slices.DeleteFunc(shown(want.p.View()), func(g Group) bool { return g.Partition == 0 })
		require.Len(t, others, 3)
		require.Equal(t, text(others), text(shown(v)))
		p, listed := v.Partition(0)
		require.True(t, listed && p.Hidden)
		require.EqualError(t, p.Problem.Err, "internal error in the analysis of __consumer_offsets partition 0")
		require.Equal(t, `group "g"`, r.p.guard.Incidents()[0].Input)

		requireUnharmed(t, want, restarted(t, s, reopen()), "a fixed version resumes the partition")
	})
}

// An epoch bump that is waiting for the metadata log is explained during a metadata update. A panic while explaining
// the bump must not stop replay of the metadata log.
func TestPanicInAWaitingBumpSparesTheMetadataTail(t *testing.T) {
	guard := fault.NewGuard(slog.New(slog.DiscardHandler))
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Guard: guard})
	c.start()
	c.write(1, member("h"), epoch("h", 2, 12345)) // no image has this hash yet
	defer fault.Inject("explain", "h", 1)()
	require.ErrorIs(t, c.applyRaw([]byte{1, byte(record.TypeNoOpRecord), 0, 0}), errRolledBack)
	incident := guard.Incidents()[0]
	require.Equal(t, fault.Subject{Component: fault.Groups, Partition: 1}, incident.Subject)
	require.Equal(t, `group "h", offset 1`, incident.Input)
}

func TestRepeatedPanicStopsTheMetadataTail(t *testing.T) {
	s := buildScenario(t)
	views := s.views(t)
	// The last event that changes the image.
	n := slices.IndexFunc(views, func(v *View) bool { return v.Image == views[len(views)-1].Image })
	withAndWithoutStore(t, func(t *testing.T, st *store.Store, reopen func() *store.Store) {
		r := startGuarded(t, s, st)
		bad := r.split(&s.events[n])
		remove := fault.Inject("metadata", fmt.Sprint(bad.LastOffset()), fault.Always)
		defer remove()
		for range 2 {
			r.restartSources(n)
			sink := r.p.MetadataSink()
			require.ErrorIs(t, sink.Append(bad), errRolledBack)
			require.ErrorIs(t, sink.Append(bad), errRolledBack, "the old source's sink stays invalid")
		}
		r.restartSources(n)
		const message = "internal error in metadata log replay"
		require.Equal(t, fmt.Sprint("batch ending at offset ", bad.LastOffset()), r.p.guard.Incidents()[0].Input)
		require.ErrorContains(t, r.p.MetadataSink().Append(bad), message)
		remove()
		require.EqualValues(t, 2, r.p.guard.Total(fault.Metadata))
		require.ErrorContains(t, r.p.View().Refused, message)
		requireShown(t, views[n-1], r.p.View(), "the last good image and its groups are served")

		requireUnharmed(t, reference(t, s), restarted(t, s, reopen()), "a fixed version resumes the tail")
	})
}

func TestRollbackDuringTheFirstReplayKeepsTheImageHidden(t *testing.T) {
	st, _ := openStore(t, vfs.NewMem())
	c := newCluster(t, Options{
		Scope: All, NodeID: kafka.NoNode, Store: st, Guard: fault.NewGuard(slog.New(slog.DiscardHandler)),
	})
	c.start()
	require.NoError(t, c.p.MetadataSink().Progress(metadatalog.Progress{HighWatermark: 5000, Replaying: true}))
	require.NoError(t, c.p.Flush())
	defer fault.Inject("tick", "", 1)()
	c.wait(1)
	require.EqualValues(t, 1, c.p.guard.Total(fault.Writer))
	require.Positive(t, c.p.View().Image.Provenance().Offset)
	require.False(t, c.p.View().MetadataKnown())
	require.NoError(t, st.Close())
}

func TestRepeatedPanicWithoutInputStopsThePipeline(t *testing.T) {
	s := buildScenario(t)
	st, _ := openStore(t, vfs.NewMem())
	r := startGuarded(t, s, st)
	r.catchUp(len(s.events))
	require.NoError(t, r.p.Flush())
	durable := r.p.View()
	defer fault.Inject("tick", "", fault.Always)()
	for range 5 {
		r.tick(s.last())
	}
	require.EqualValues(t, 2, r.p.guard.Total(fault.Writer))
	v := r.p.View()
	require.True(t, durable.Image.Equal(v.Image))
	require.Equal(t, durable.NumGroups(), v.NumGroups())
	require.ErrorContains(t, v.Refused, "internal error in the pipeline")
	require.ErrorContains(t, v.Assignment.Problem, "internal error in the pipeline")
	require.ErrorContains(t, r.p.GroupsSink().Assigned(offsetslog.Assignment{Known: true}), "internal error in the pipeline")
	require.NoError(t, st.Close())
}

// A store that repeatedly makes the pipeline panic at startup is left untouched and not used, which prevents a crash
// loop.
func TestRepeatedPanicWhileLoadingLeavesTheStoreAlone(t *testing.T) {
	s, fs := buildScenario(t), vfs.NewMem()
	st, _ := openStore(t, fs)
	restarted(t, s, st)
	require.NoError(t, st.Close())
	st, _ = openStore(t, fs)
	before := st.Durable()
	remove := fault.Inject("restore", "", fault.Always)
	r := startGuarded(t, s, st)
	remove()
	require.Error(t, r.p.guard.Quarantined(fault.Subject{Component: fault.Store}))
	r.catchUp(len(s.events))
	requireUnharmed(t, reference(t, s), r, "rebuilt from the logs")
	require.Equal(t, before, st.Durable())
	require.NoError(t, st.Close())
}
