package pipeline

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/store/storetest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// TestDiskFailsAnywhere fails each disk operation in turn, once or permanently, at startup, mid-run and after a
// restart. The served state must stay correct, and the store must report that it is not persisting. Once the disk
// recovers, the store must hold the state again. After a process or machine crash at any point, the stored state plus
// the replayed logs must equal the state of a sidecar that never stopped, with no record's effect applied twice.
func TestDiskFailsAnywhere(t *testing.T) {
	for name, faults := range map[string]*storetest.Faults{
		"a write":     {Kind: errorfs.OpIsWrite},
		"every write": {Kind: errorfs.OpIsWrite, Always: true},
		"a read":      {Kind: errorfs.OpIsRead},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			baseline, n, stride := newDiskBaseline(t), 1, sampling.Pick(1, 7)
			for ; baseline.failAt(t, faults.Kind, n, faults.Always); n += stride {
			}
			require.Greater(t, n, 50)
			t.Logf("%d operations, %d restarts", n-stride, baseline.restarts)
		})
	}
}

// diskBaseline holds the expected results that a sidecar on a failing disk is checked against.
type diskBaseline struct {
	scenario *scenario
	views    []*View
	ref      *run  // after the whole scenario
	end      int64 // the final time of ref
	restarts int
}

func newDiskBaseline(t *testing.T) *diskBaseline {
	s := buildScenario(t)
	l := &diskBaseline{
		scenario: s, views: s.views(t), ref: startRun(t, s, nil), end: s.last() + 24*time.Hour.Milliseconds(),
	}
	l.ref.catchUp(len(s.events))
	l.ref.tick(l.end)
	return l
}

// onDisk is a sidecar on a failing disk.
type onDisk struct {
	*run
	baseline *diskBaseline
	t        *testing.T
	mem      *vfs.MemFS
	faults   *storetest.Faults
	lost     int // percentage of unsynced data that a crash loses
	what     string
	seen     bool     // the failure has been observed
	left     []onDisk // disk states left by crashes
}

// failAt plays the scenario on a disk whose nth operation fails. It returns false if there are fewer than n operations.
func (l *diskBaseline) failAt(t *testing.T, kind errorfs.OpReadWrite, n int, always bool) bool {
	d := &onDisk{baseline: l, t: t, mem: vfs.NewCrashableMem(), lost: 100 * (n % 2)}
	d.faults = &storetest.Faults{Kind: kind, From: n, Always: always, Err: syscall.EIO, OnFailure: func() { d.crash("when it failed") }}
	d.start()
	for i := range l.scenario.events {
		if i == len(l.scenario.events)/2 && n%3 > 0 { // skip some restarts, so that the disk can stay down for long
			d.restart(i)
		}
		d.run.play(i)
		d.check(i)
	}
	d.heal()
	for i := range d.left {
		d.left[i].requireRestart()
	}
	return d.faults.What() != "" || n%3 == 0 // runs without a restart have fewer operations
}

func (d *onDisk) where() string { return d.faults.What() + ": " + d.what }

// crash saves the disk state that a machine crash would leave now.
func (d *onDisk) crash(what string) {
	clone := d.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100 - d.lost, RNG: rand.New(rand.NewPCG(1, 1))})
	d.left = append(d.left, onDisk{baseline: d.baseline, t: d.t, mem: clone, what: what, faults: d.faults})
}

// start starts a sidecar. If the store directory cannot even be opened, it repairs the disk and retries.
func (d *onDisk) start() {
	open := func() (*store.Store, *store.Warning, error) {
		return store.Open("dir", store.Options{FS: d.faults.FS(storetest.Cloneable{MemFS: d.mem}), ClusterID: "cluster-a", Now: time.UnixMilli(1)})
	}
	st, warning, err := open()
	if err != nil {
		require.ErrorIs(d.t, err, d.faults.Err, d.where())
		d.faults.Repair()
		d.seen = true
		st, warning, err = open()
	}
	require.NoError(d.t, err, d.where())
	require.Nil(d.t, warning, d.where())
	d.run = startRun(d.t, d.baseline.scenario, st)
	d.whenRebuilt = func() { d.crash("before the sources start again") }
	for _, lost := range d.losses {
		require.ErrorIs(d.t, lost, d.faults.Err, d.where())
	}
	d.losses = nil
}

// restart shuts the sidecar down cleanly and starts it again.
func (d *onDisk) restart(n int) {
	if err := d.store.Close(); err != nil {
		require.ErrorIs(d.t, err, d.faults.Err, d.where())
	}
	if d.faults.What() != "" {
		d.seen = true
		d.crash("at the restart")
	}
	d.start()
	d.catchUp(n)
	d.check(n - 1)
}

// check verifies the served view and the store status after an event.
func (d *onDisk) check(i int) {
	d.what = fmt.Sprintf("after event %d", i)
	requireView(d.t, d.baseline.views[i], d.p.View(), d.where())
	if i%3 == 0 {
		_ = d.p.Flush()
	}
	if d.faults.What() != "" && d.faults.Kind == errorfs.OpIsWrite && !d.seen {
		d.requireStopped(d.baseline.scenario.events[i].at)
	}
}

// requireStopped checks that a failed write is reported.
func (d *onDisk) requireStopped(at int64) {
	d.seen = true
	for range 3 {
		_ = d.p.Flush()
		d.tick(at)
	}
	status := d.store.Status()
	if d.rebuilt > 0 {
		return
	}
	require.False(d.t, status.Persisting, d.where())
	require.Contains(d.t, status.Reason, d.faults.Err.Error(), d.where())
	require.Contains(d.t, status.Reason, "kraftside is serving from memory and persisting nothing until the disk recovers", d.where())
	d.crash("while nothing is persisted")
}

// heal repairs the disk, and waits until the store holds the state again.
func (d *onDisk) heal() {
	d.faults.Repair()
	at := d.baseline.scenario.last()
	for ; d.p.Flush() != nil; at += 1000 {
		require.Less(d.t, at, d.baseline.end, "%s: %s", d.where(), d.store.Status().Reason)
		d.tick(at)
		runtime.Gosched() // let Pebble finish its background work
	}
	d.crash("after it was repaired")
	d.tick(d.baseline.end)
	require.NoError(d.t, d.p.Flush(), d.where())
	require.Equal(d.t, store.Status{Persisting: true}, withoutBytes(d.store.Status()), d.where())
	require.Empty(d.t, d.losses, d.where())
	d.requireState(d.run)
	require.NoError(d.t, d.store.Close(), d.where())
	d.faults.From = 0
	d.start()
	d.catchUp(len(d.baseline.scenario.events))
	require.Zero(d.t, d.p.Stats().GroupRecords, d.where())
	d.requireState(d.run)
	require.NoError(d.t, d.store.Close(), d.where())
}

func withoutBytes(s store.Status) store.Status {
	s.Bytes = 0
	return s
}

// requireRestart starts a sidecar on the disk state left by a crash.
func (d *onDisk) requireRestart() {
	d.baseline.restarts++
	st, warning := openStore(d.t, d.mem)
	require.Nil(d.t, warning, d.where())
	r := startRun(d.t, d.baseline.scenario, st)
	require.Empty(d.t, r.losses, d.where())
	at := st.Durable()
	r.catchUp(len(d.baseline.scenario.events))
	for number, from := range r.resumed {
		require.Equal(d.t, max(0, at.Partitions[number].Next), from, d.where())
	}
	d.requireState(r)
	require.NoError(d.t, st.Close(), d.where())
}

// requireState checks a sidecar's entire final state against a sidecar that never stopped.
func (d *onDisk) requireState(r *run) {
	r.tick(d.baseline.end)
	requireView(d.t, d.baseline.ref.p.View(), r.p.View(), d.where())
	requireRebalances(d.t, d.baseline.ref, r, d.where())
	want, got := d.baseline.ref.p.state, r.p.state
	for number, l := range want.followed.logs {
		require.True(d.t, l.Equal(got.followed.logs[number].Shard), "%s: partition %d: %v\n%v", d.where(), number, l, got.followed.logs[number])
	}
	if !reflect.DeepEqual(want.verdicts.coordinators, got.verdicts.coordinators) {
		require.Fail(d.t, "coordinators differ", "%s: %v, not %v", d.where(), got.verdicts.coordinators, want.verdicts.coordinators)
	}
}

// The disk fails while a corrupt store is being moved aside. The data loss is reported once, however many attempts the
// move takes, and the state is eventually stored.
func TestDiskFailsWhileSettingAside(t *testing.T) {
	t.Parallel()
	baseline := newDiskBaseline(t)
	disk := stored(t, baseline.scenario)
	require.True(t, setRow(t, disk, row{[]byte("Ttopic/orders"), []byte("nonsense")}))
	n, reported := 1, 0
	for ; baseline.failAside(t, disk, n, &reported); n++ {
	}
	require.Greater(t, n, 30)
	require.Greater(t, reported, 30)
	t.Logf("%d operations, reported %d times", n-1, reported)
}

func (l *diskBaseline) failAside(t *testing.T, disk *vfs.MemFS, n int, reported *int) bool {
	fs := diskAt(disk)
	faults := &storetest.Faults{Kind: errorfs.OpIsWrite, From: n, Err: syscall.EIO}
	st, warning, err := store.Open("dir", store.Options{FS: faults.FS(fs), ClusterID: "cluster-a", Now: time.UnixMilli(1)})
	if err != nil { // the sidecar fails to start
		require.ErrorIs(t, err, faults.Err, faults.What())
		return true
	}
	require.Nil(t, warning, faults.What())
	r := startRun(t, l.scenario, st)
	r.catchUp(len(l.scenario.events))
	faults.Repair()
	for at := l.scenario.last(); r.p.Flush() != nil; at += 1000 {
		require.Less(t, at, l.end, "%s: %s", faults.What(), st.Status().Reason)
		r.tick(at)
	}
	r.tick(l.end)
	requireView(t, l.ref.p.View(), r.p.View(), faults.What())
	require.NoError(t, st.Close(), faults.What())
	warnings := 0
	for _, lost := range r.losses {
		if w := (*store.Warning)(nil); errors.As(lost, &w) {
			warnings++
		}
	}
	_, err = fs.Stat("dir/db.set-aside")
	require.Equal(t, err == nil, warnings == 1, "%s: %v", faults.What(), r.losses)
	require.LessOrEqual(t, warnings, 1, "%s: %v", faults.What(), r.losses)
	require.NotEmpty(t, r.losses, faults.What())
	*reported += warnings

	st, warning = openStore(t, fs)
	require.Nil(t, warning, faults.What())
	require.Empty(t, startRun(t, l.scenario, st).losses, faults.What())
	require.NoError(t, st.Close(), faults.What())
	return faults.What() != ""
}
