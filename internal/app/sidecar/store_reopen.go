package sidecar

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// errReadable stops a sidecar whose store was unreadable at startup, because the disk was full or read-only, once the
// store becomes readable. The sidecar then restarts and loads the store's history.
var errReadable = errors.New("the store is readable again")

// readableInterval is how often to check whether an unreadable store can be reopened, which requires a writable disk
// with free space.
const readableInterval = 5 * time.Second

// onReadable implements pipeline.Options.OnReadable. It requests a restart of the sidecar so that the store's history
// can be loaded, and returns false if the sidecar has already restarted for this reason. If the store fails again, its
// history is abandoned, rather than discarding the in-memory state on every attempt.
func (s *Sidecar) onReadable() bool {
	select {
	case s.readable <- struct{}{}:
	default: // a check is already pending
	}
	return !s.reopened
}

// awaitStore returns errReadable once a store that was unusable at startup becomes usable, or nil when ctx ends.
func (s *Sidecar) awaitStore(ctx context.Context) error {
	for !s.reopened {
		select {
		case <-ctx.Done():
			return nil
		case <-s.readable:
		}
		if canWrite(s.config.Store.Dir) {
			return errReadable
		}
		if pause.For(ctx, readableInterval) != nil {
			return nil
		}
	}
	return nil
}

// canWrite reports whether a file can be created and written in dir.
func canWrite(dir string) bool {
	if os.MkdirAll(dir, 0o700) != nil {
		return false
	}
	f, err := os.CreateTemp(dir, "try-")
	if err != nil {
		return false
	}
	_, err = f.Write(make([]byte, 4096))
	return errors.Join(err, f.Sync(), f.Close(), os.Remove(f.Name())) == nil
}
