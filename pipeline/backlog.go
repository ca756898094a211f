package pipeline

import (
	"cmp"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
)

// backlog tracks how old the unread records of a loaded __consumer_offsets partition may be. One fetch returns at most one
// segment, and fetches are rate-limited, so the first response after an outage does not make a partition current.
type backlog struct {
	// since is the time up to which every record has been read. It is zero if no record is known to be unread.
	since time.Time
	// end is the high watermark at the time endAt. A busy partition may never be read up to its latest high watermark, so
	// since advances whenever this one is reached.
	end   kafka.Offset
	endAt time.Time
}

// follow returns the backlog after the source's progress has changed from was to is.
func (b backlog) follow(was, is *offsetslog.Progress, now time.Time) backlog {
	switch {
	case is.Loading || is.Polled != nil || is.Lag() <= 0:
		return backlog{}
	case was.Loading: // a load only reaches the high watermark that it saw at its start
		return backlog{cmp.Or(is.Since, now), is.End, now}
	case b.since.IsZero() && was.Problem != nil:
		return backlog{was.Problem.Began(), is.End, now}
	case b.since.IsZero():
		return backlog{cmp.Or(was.DelayedSince, now), is.End, now}
	case is.Next >= b.end:
		return backlog{b.endAt, is.End, now}
	}
	return b
}
