//go:build unix

package jvm

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// CacheDir returns the directory that holds jars and compiled programs, creating it if necessary. It is
// $KRAFTSIDE_CACHE, or the kraftside subdirectory of the user's cache directory.
func CacheDir() (string, error) {
	dir := os.Getenv("KRAFTSIDE_CACHE")
	if dir == "" {
		user, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("no cache directory, set KRAFTSIDE_CACHE: %w", err)
		}
		dir = filepath.Join(user, "kraftside")
	}
	return dir, os.MkdirAll(dir, 0o755)
}

// Cached returns the path of the named cache directory, calling fill to create it if needed. The directory appears only
// after fill has succeeded, and only one process fills it at a time. The name must change whenever the content's inputs
// change.
func Cached(name string, fill func(dir string) error) (string, error) {
	root, err := CacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(root, name)
	if exists(dir) {
		return dir, nil
	}
	unlock, err := lock(filepath.Join(root, "."+name+".lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	if exists(dir) {
		return dir, nil
	}
	temp, err := os.MkdirTemp(root, name+".part-")
	if err != nil {
		return "", err
	}
	if err := fill(temp); err != nil {
		return "", errors.Join(err, os.RemoveAll(temp))
	}
	if err := os.Chmod(temp, 0o755); err != nil {
		return "", err
	}
	return dir, os.Rename(temp, dir)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// lock blocks until it holds the file lock and returns a function that releases it. The kernel releases the lock if the
// process dies.
func lock(path string) (func(), error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), f.Close())
	}
	return func() { f.Close() }, nil
}
