package storetest

import (
	"archive/zip"
	"errors"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
)

// Released calls row for every row in the stores that released kraftside versions wrote. dir is the path to
// test/replay/released/testdata.
func Released(dir string, row func(commit string, key, value []byte)) error {
	archives, err := filepath.Glob(filepath.Join(dir, "*", "store.zip"))
	if err == nil && len(archives) == 0 {
		err = errors.New("no store in " + dir)
	}
	for _, archive := range archives {
		commit := filepath.Base(filepath.Dir(archive))
		err = errors.Join(err, rowsOf(archive, func(key, value []byte) { row(commit, key, value) }))
	}
	return err
}

func rowsOf(archive string, row func(key, value []byte)) error {
	dir, err := os.MkdirTemp("", "kraftside-released-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	z, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	if err := errors.Join(os.CopyFS(dir, z), z.Close()); err != nil {
		return err
	}
	db, err := pebble.Open(filepath.Join(dir, "db"), &pebble.Options{Logger: silent{}})
	if err != nil {
		return err
	}
	it, err := db.NewIter(nil)
	if err != nil {
		return errors.Join(err, db.Close())
	}
	for it.First(); it.Valid(); it.Next() {
		row(it.Key(), it.Value())
	}
	return errors.Join(it.Close(), db.Close())
}
