package pipeline

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/store"
)

// row is a row in the store's database; see store/FORMAT.md.
type row struct{ key, value []byte }

// family returns the kind of a row, which is its key prefix without the identifying parts.
func (r *row) family() string {
	switch k := r.key; k[0] {
	case 'M', 'O':
		return string(k[:2])
	case 'I':
		if len(k) > 1+4+1+16 && k[5] == 't' {
			return "I chunk"
		}
		return "I " + string(k[5])
	case 'G':
		return fmt.Sprint("G ", k[5])
	case 'T':
		kind, _, _ := bytes.Cut(k, []byte("/"))
		return string(kind)
	}
	return string(r.key[:1])
}

// corruptions lists ways to corrupt a row.
var corruptions = map[string]func(row) row{
	"empty":          func(r row) row { return row{r.key, []byte{}} },
	"cut short":      func(r row) row { return row{r.key, r.value[:len(r.value)-1]} },
	"garbage behind": func(r row) row { return row{r.key, append(slices.Clone(r.value), 0x5A)} },
	"all ones":       func(r row) row { return row{r.key, bytes.Repeat([]byte{0xFF}, len(r.value))} },
	"another form":   func(r row) row { return row{append(slices.Clip(r.key[:2]), "\x7F?"...), r.value} },
}

// diskAt returns a copy of the current state of an in-memory file system.
func diskAt(fs *vfs.MemFS) *vfs.MemFS {
	return fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
}

// openRows opens a store's underlying Pebble database. The store itself must be closed.
func openRows(t *testing.T, fs vfs.FS) *pebble.DB {
	db, err := pebble.Open("dir/db", &pebble.Options{FS: fs, Logger: silent{}})
	require.NoError(t, err)
	return db
}

type silent struct{}

func (silent) Infof(string, ...any)  {}
func (silent) Errorf(string, ...any) {}
func (silent) Fatalf(format string, args ...any) {
	panic(fmt.Sprintf(format, args...))
}

// rowsOf returns the first and last row of each kind (key prefix) in the store.
func rowsOf(t *testing.T, fs *vfs.MemFS) map[string][]row {
	db := openRows(t, diskAt(fs))
	defer func() { require.NoError(t, db.Close()) }()
	it, err := db.NewIter(nil)
	require.NoError(t, err)
	families := map[string][]row{}
	for valid := it.First(); valid; valid = it.Next() {
		r := row{bytes.Clone(it.Key()), bytes.Clone(it.Value())}
		if all := families[r.family()]; len(all) == 2 {
			all[1] = r
		} else {
			families[r.family()] = append(all, r)
		}
	}
	require.NoError(t, it.Close())
	return families
}

func openStore(t testing.TB, fs vfs.FS) (*store.Store, *store.Warning) {
	st, warning, err := store.Open("dir", store.Options{FS: fs, ClusterID: "cluster-a", Now: time.UnixMilli(1)})
	require.NoError(t, err)
	return st, warning
}

// stored returns a file system with the store of a sidecar that has played the whole scenario.
func stored(t *testing.T, s *scenario) *vfs.MemFS {
	fs := vfs.NewCrashableMem()
	st, warning := openStore(t, fs)
	require.Nil(t, warning)
	r := startRun(t, s, st)
	for i := range s.events {
		r.play(i)
	}
	require.Empty(t, r.losses)
	require.NoError(t, st.Close())
	return fs
}

// TestCorruptRows corrupts each kind of row in the store. Either the corruption is harmless, or the sidecar reports the
// data loss once, re-reads the logs from the start, and finds a healthy store at its next start.
func TestCorruptRows(t *testing.T) {
	s := buildScenario(t)
	views := s.views(t)
	last := views[len(views)-1]
	fs := stored(t, s)
	families := rowsOf(t, fs)
	reported := map[string]int{}
	for family, rows := range families {
		for _, r := range rows {
			for name, corrupt := range corruptions {
				d := diskAt(fs)
				if setRow(t, d, corrupt(r)) && startCorrupt(t, s, d, last, fmt.Sprintf("%s: %q %s", family, r.key, name)) {
					reported[family]++
				}
			}
		}
	}
	t.Log(reported)
	for family := range families {
		isLearned := family == "Tbaseline" || family == "Tlearned-since" || family == "Tstorms"
		if isLearned {
			require.Zero(t, reported[family], "%s: a baseline is learned again, and must not cost the history", family)
		} else {
			require.Positive(t, reported[family], "%s: the pipeline reads every kind of row", family)
		}
	}
	require.Equal(t, 22, len(families), "the row kinds in store/FORMAT.md, except the group hashes of earlier versions")
}

// setRow writes a row. It returns false if an identical row already exists.
func setRow(t *testing.T, fs vfs.FS, r row) bool {
	db := openRows(t, fs)
	defer func() { require.NoError(t, db.Close()) }()
	if value, closer, err := db.Get(r.key); err == nil {
		same := bytes.Equal(value, r.value)
		require.NoError(t, closer.Close())
		if same {
			return false
		}
	}
	require.NoError(t, db.Set(r.key, r.value, pebble.Sync))
	return true
}

// startCorrupt starts a sidecar twice, and reports whether it detected corruption.
func startCorrupt(t *testing.T, s *scenario, fs *vfs.MemFS, last *View, what string) bool {
	end := s.last()
	st, warning := openStore(t, fs)
	r := startRun(t, s, st)
	if warning != nil {
		r.losses = append(r.losses, warning)
	}
	require.True(t, st.Status().Persisting, "%s: %s", what, st.Status().Reason)
	if lost := len(r.losses) > 0; lost {
		r.requireLost(what)
	}
	reported := len(r.losses)
	r.catchUp(len(s.events))
	r.tick(end)
	requireView(t, last, r.p.View(), what)
	require.Len(t, r.losses, reported, what)
	require.NoError(t, st.Close(), what)

	st, warning = openStore(t, fs)
	require.Nil(t, warning, what)
	again := startRun(t, s, st)
	require.True(t, last.Image.Equal(again.p.View().Image), what)
	again.catchUp(len(s.events))
	again.tick(end)
	require.Empty(t, again.losses, what)
	for number, next := range again.resumed {
		require.Equal(t, again.ends[number], next, what)
	}
	requireView(t, last, again.p.View(), what)
	require.NoError(t, st.Close(), what)
	return reported > 0
}

// requireLost checks that the loss was reported once and that no state remains.
func (r *run) requireLost(what string) {
	require.Len(r.t, r.losses, 1, what)
	var warning *store.Warning
	require.ErrorAs(r.t, r.losses[0], &warning, what)
	require.Equal(r.t, "dir/db.set-aside", warning.SetAside, what)
	require.Contains(r.t, warning.Error(), "its history is lost and the state is rebuilt from the logs", what)
	require.Zero(r.t, r.p.MetadataPosition().Offset, what)
	require.Empty(r.t, r.p.View().Partitions, what)
	for number := range int32(3) {
		require.Equal(r.t, kafka.UnknownOffset, r.p.GroupsSink().Resume(number).Offset, what)
	}
}

// The error says why the store was rejected and that it was set aside.
func TestBadModelIsReported(t *testing.T) {
	s := buildScenario(t)
	disk := stored(t, s)
	for key, want := range map[string]string{
		"Ttopic/orders":    `store is corrupt: restore the hashes of topic "orders": invalid topic hash history row; the store was set aside`,
		"Tcoordinator/1":   `store is corrupt: restore the coordinator of partition "1": invalid hash model row; the store was set aside`,
		"Tcoordinator/one": `store is corrupt: restore the coordinator of partition "one": invalid hash model row; the store was set aside`,
	} {
		fs := diskAt(disk)
		require.True(t, setRow(t, fs, row{[]byte(key), []byte("no")}))
		st, _ := openStore(t, fs)
		_, lost := New(Options{Scope: All, NodeID: kafka.NoNode, Store: st})
		require.ErrorContains(t, lost, want)
		require.ErrorIs(t, lost, store.ErrDamaged)
		require.NoError(t, st.Close())
	}
}

// A store whose coordinator row contradicts its metadata image is corrupt, because the two cannot come from the same
// commit.
func TestCoordinatorOfAnotherImage(t *testing.T) {
	s := buildScenario(t)
	fs := stored(t, s)
	c := coordinator{leader: 3, leaderEpoch: 9}
	require.True(t, setRow(t, fs, row{[]byte("Tcoordinator/1"), c.append(nil)}))
	st, _ := openStore(t, fs)
	_, lost := New(Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	require.ErrorContains(t, lost,
		"restore the coordinator of partition 1: the store has broker 3 in epoch 9, but the image has broker 2 in epoch 0; the store was set aside")
	require.NoError(t, st.Close())
}

// A partition that is no longer followed stays in the store in case it is followed again. After a restart, the
// partition is visible until a non-empty assignment excludes it.
func TestPartitionThatLeft(t *testing.T) {
	s := buildScenario(t)
	st, _ := openStore(t, stored(t, s))
	r := startRun(t, s, st)
	require.Empty(t, r.losses)
	sink := r.p.GroupsSink()
	require.NoError(t, sink.Assigned(offsetslog.Assignment{Known: true}))
	require.Len(t, r.p.View().Partitions, 3)
	require.NoError(t, sink.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0, 1}}))
	require.Len(t, r.p.View().Partitions, 2)
	_, shown := r.p.View().Group("away")
	require.False(t, shown)
	require.Equal(t, kafka.Offset(2), sink.Resume(2).Offset)
	require.NoError(t, st.Close())
}
