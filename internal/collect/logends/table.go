package logends

import (
	"context"
	"iter"
	"maps"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

// This file keeps a Leader's table of offsets. One request per interval refreshes the partitions that any lag tracker or the metrics
// need, and other readers request only what the table lacks.

const (
	// WatchInterval is about how often a partition is read that only Watch has requested.
	WatchInterval = 4 * time.Second
	// startsEvery is how often log start offsets are read. Retention advances them every 5 minutes.
	startsEvery = 10 * time.Second
	// wantedFor is how long a partition continues to be polled after it was last requested.
	wantedFor   = time.Minute
	readTimeout = 5 * time.Second
	// reusedFor is how long Recent uses a high watermark. That covers the measurements of one tick.
	reusedFor = 750 * time.Millisecond
)

// row holds the latest offsets of a partition.
type row struct {
	// wantedAt is when a Question last named the partition, and watchedAt when Watch did.
	wantedAt, watchedAt time.Time
	readAt              time.Time // the start of the last read that got a response
	start               int64     // -1 until it is known
	// watermark has the result of the last successful read, and the error of the last read.
	watermark Offset
	// isCurrent is false if the last read has failed as a whole, or has omitted the partition.
	isCurrent bool
}

func (r *row) describe(p lag.Partition, now time.Time) lag.End {
	return lag.End{Partition: p, Start: r.start, End: r.watermark.Offset, Age: now.Sub(r.watermark.At).Milliseconds()}
}

// reading is one read of the offsets. Its results are valid once done is closed.
type reading struct {
	done   chan struct{}
	panics fault.Relay

	partitions   []lag.Partition
	starts, ends map[lag.Partition]Offset // starts is nil if they were not read
	at           time.Time                // from when the results count as fresh
	err          error
}

func (l *Leader) endOffsets(ctx context.Context, partitions []lag.Partition) ([]lag.End, error) {
	if r := l.want(ctx, partitions); r != nil {
		select {
		case <-r.done:
		case <-ctx.Done():
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.applyReading()
	list, now := make([]lag.End, 0, len(partitions)), time.Now()
	for _, p := range partitions {
		switch r := l.rows[p]; {
		case r == nil || !r.isCurrent:
		case r.watermark.Err != nil:
			list = append(list, lag.End{Partition: p, Problem: r.watermark.Err.Error()})
		default:
			list = append(list, r.describe(p, now))
		}
	}
	return list, l.err
}

// want includes some partitions in every read, and starts a read if one is due. It returns the read that is under way, or nil.
func (l *Leader) want(ctx context.Context, partitions []lag.Partition) *reading {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.applyReading()
	l.askedAt = time.Now()
	for _, p := range partitions {
		l.row(p).wantedAt = l.askedAt
	}
	l.readIfOlder(ctx, l.fresh)
	return l.reading
}

// Watch replaces the partitions that are read for Latest, about every WatchInterval or else with every read. It must be called
// periodically, and does not wait for the broker.
func (l *Leader) Watch(ctx context.Context, partitions []lag.Partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.applyReading()
	l.watchedAt = time.Now()
	for _, p := range partitions {
		l.row(p).watchedAt = l.watchedAt
	}
	// A read of its own would make the table look fresh to the next Question, which would then always get old offsets.
	if hasQuestions := l.watchedAt.Sub(l.askedAt) <= max(2*l.fresh, 2*WatchInterval); !hasQuestions {
		l.readIfOlder(ctx, max(l.fresh, WatchInterval*9/10))
	}
}

// Latest yields the last known offsets of some partitions, and whether their last read has succeeded. Start is -1 if it is
// unknown. It sends no request, and the loop must not call the Leader.
func (l *Leader) Latest(partitions []lag.Partition) iter.Seq2[lag.End, bool] {
	return func(yield func(lag.End, bool) bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.applyReading()
		now := time.Now()
		for _, p := range partitions {
			if r := l.rows[p]; r != nil && !r.watermark.At.IsZero() && !yield(r.describe(p, now), r.isCurrent && r.watermark.Err == nil) {
				return
			}
		}
	}
}

// Direct returns the Reader behind the table, for a caller that needs offsets that are newer than its call.
func (l *Leader) Direct() Reader { return l.reader }

// Recent is like Direct, but its Ends requests only the partitions that the table has not just read.
func (l *Leader) Recent() Reader { return recent{l.reader, l} }

type recent struct {
	Reader
	table *Leader
}

// Ends implements Reader.
func (r recent) Ends(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]Offset, error) {
	known, missing := r.table.splitRecent(partitions)
	if len(missing) == 0 {
		return known, nil
	}
	ends, err := r.Reader.Ends(ctx, missing)
	if err == nil {
		maps.Copy(known, ends)
	}
	return known, err
}

func (l *Leader) splitRecent(partitions []lag.Partition) (known map[lag.Partition]Offset, missing []lag.Partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.applyReading()
	known, now := make(map[lag.Partition]Offset, len(partitions)), time.Now()
	for _, p := range partitions {
		if r := l.rows[p]; r != nil && r.isCurrent && now.Sub(r.readAt) < reusedFor {
			known[p] = r.watermark
		} else {
			missing = append(missing, p)
		}
	}
	return known, missing
}

// row returns a partition's row, and adds it if necessary. The caller must hold l.mu.
func (l *Leader) row(p lag.Partition) *row {
	r := l.rows[p]
	if r == nil {
		r = &row{start: -1}
		l.rows[p], l.startsAt = r, time.Time{}
	}
	return r
}

// readIfOlder starts a read, unless the last one is under way or more recent than age. The caller must hold l.mu.
func (l *Leader) readIfOlder(ctx context.Context, age time.Duration) {
	now := time.Now()
	if l.reading != nil || now.Sub(l.endsAt) < age {
		return
	}
	withStarts := now.Sub(l.startsAt) >= startsEvery
	if withStarts {
		l.startsAt = now
	}
	partitions := make([]lag.Partition, 0, len(l.rows))
	for p, r := range l.rows {
		isWanted := now.Sub(r.wantedAt) <= wantedFor+l.fresh
		switch isWatched := now.Sub(r.watchedAt) <= wantedFor+l.fresh; {
		case !isWanted && !isWatched:
			delete(l.rows, p)
		case isWanted, r.watchedAt.Equal(l.watchedAt) && (withStarts || now.Sub(r.readAt) >= WatchInterval*9/10):
			partitions = append(partitions, p)
		}
	}
	sorting.Func(partitions, lag.Partition.Compare)
	l.reading = &reading{done: make(chan struct{}), partitions: partitions, at: now}
	// All callers share the result, and a canceled request would close its connection.
	go l.read(context.WithoutCancel(ctx), l.reading, withStarts)
}

func (l *Leader) read(ctx context.Context, r *reading, withStarts bool) {
	defer close(r.done)
	defer r.panics.Recover()
	// A response renews the timeout, because rests space out a slow broker's reads so far that each includes the start offsets.
	limited, cancel := inflight.WithTimeout(ctx, readTimeout)
	defer cancel()
	if withStarts {
		if starts, err := l.reader.Starts(limited, r.partitions); err == nil { // otherwise keep the old values; Ends reports the error
			r.starts = starts
			limited, cancel = inflight.WithTimeout(ctx, readTimeout)
			defer cancel()
		}
	}
	sent := time.Now()
	r.ends, r.err = l.reader.Ends(limited, r.partitions)
	if r.err != nil {
		r.at = time.Now() // otherwise the next caller would retry a hung broker immediately
		return
	}
	l.roundTrips.Store(int64(lookupRoundTrips * time.Since(sent)))
}

// applyReading takes over the results of a read that has ended. The caller must hold l.mu.
func (l *Leader) applyReading() {
	read := l.reading
	if read == nil {
		return
	}
	select {
	case <-read.done:
	default:
		return
	}
	l.reading = nil
	read.panics.Repanic()
	l.endsAt, l.err = read.at, read.err
	for _, p := range read.partitions {
		r := l.rows[p]
		watermark, isCurrent := read.ends[p]
		start, hasStart := read.starts[p]
		mayBeRecreated := isCurrent && watermark.Err == nil && (r.watermark.Err != nil || watermark.Offset < r.watermark.Offset)
		switch {
		case hasStart && start.Err == nil:
			r.start = start.Offset
		case mayBeRecreated:
			r.start, l.startsAt = -1, time.Time{}
		}
		r.isCurrent = isCurrent
		if !isCurrent {
			continue
		}
		r.readAt, r.watermark.Err = read.at, watermark.Err
		if watermark.Err == nil {
			r.watermark = watermark
		}
	}
}
