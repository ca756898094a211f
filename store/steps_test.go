package store

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestStepForEachFormat(t *testing.T) {
	require.Equal(t, Format, 1+len(migrations), "each format needs a migration from the previous format")
}

// addLetter returns a migration that appends a letter to every model row, so applying it twice or partially is
// detectable.
func addLetter(letter string) migration {
	return func(db *pebble.DB, b *pebble.Batch) error {
		from, to := family(modelFamily)
		it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
		if err != nil {
			return err
		}
		for it.First(); it.Valid(); it.Next() {
			if err := b.Set(it.Key(), slices.Concat(it.Value(), []byte(letter)), nil); err != nil {
				return err
			}
		}
		return it.Close()
	}
}

// Wherever the machine crashes during a migration from format 1 to format 3, the store reopens intact in format 3. An
// older binary rejects the store unless nothing was changed.
func TestKilledInSteps(t *testing.T) {
	later := func(fs vfs.FS) Options {
		o := memOptions(fs)
		o.migrations, o.OnMismatch = []migration{addLetter("a"), addLetter("b")}, Fail
		return o
	}
	mem := vfs.NewCrashableMem()
	w := newWorld(t, 3)
	w.store = open(t, memOptions(mem))
	for len(w.model) < 3 {
		w.turn()
	}
	require.NoError(t, w.store.Close())

	c := &crasher{mem: mem, every: 1, rng: rand.New(rand.NewPCG(3, 2))}
	require.NoError(t, open(t, later(c.disk())).Close())
	all := append(c.take(), crash{fs: mem, what: "the end"})
	require.Greater(t, len(all), 10)
	changed := 0
	for _, found := range all {
		before := found.fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: c.rng})
		o := memOptions(before)
		o.OnMismatch = Fail
		if s, warning, err := Open("dir", o); err == nil {
			require.Nil(t, warning, found.what)
			requireModel(t, s, w, "", found.what)
		} else {
			require.ErrorIs(t, err, ErrMismatch, found.what)
			changed++
		}
		s, warning, err := Open("dir", later(found.fs))
		require.NoError(t, err, found.what)
		require.Nil(t, warning, found.what)
		requireModel(t, s, w, "ab", found.what)
	}
	require.Positive(t, changed)
}

func TestMigrateReturnsTheLastBatchNumber(t *testing.T) {
	e, err := openEngine(&Options{FS: vfs.NewMem(), MaxBytes: 1 << 30}, "dir", nil)
	require.NoError(t, err)
	defer func() { require.NoError(t, e.close()) }()
	last, err := e.migrate([]migration{addLetter("a"), addLetter("b")}, 7)
	require.NoError(t, err)
	require.EqualValues(t, 9, last)
}

// requireModel checks that the store has the world's model rows with letters appended, and closes the store.
func requireModel(t *testing.T, s *Store, w *world, letters, what string) {
	model, err := s.LoadModel()
	require.NoError(t, err, what)
	require.Len(t, model, len(w.model), what)
	for name, row := range w.model {
		require.Equal(t, string(row)+letters, string(model[name]), what)
	}
	require.NoError(t, s.Close(), what)
}
