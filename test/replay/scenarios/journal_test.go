//go:build unix

package scenarios

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// entry is a line of a member's journal. It records that the member processed the message with the given timestamp or,
// if timestamp is 0, that the member was assigned the partition. Times are in Unix milliseconds.
type entry struct {
	at, timestamp int64
	// written is when the brokers acknowledged the message. Until then the message does not count toward consumer lag.
	// On a busy machine this can be seconds after its timestamp.
	written int64
}

// message identifies a message within a topic.
type message struct {
	partition int32
	timestamp int64
}

// journals holds the journal entries of all members of a group, keyed by partition and in chronological order.
type journals map[int32][]entry

func (r *readers) readJournals() journals {
	files, err := filepath.Glob(filepath.Join(r.dir, "*"))
	r.must(err)
	all := make(journals)
	for _, file := range files {
		content, err := os.ReadFile(file)
		r.must(err)
		for line := range strings.Lines(string(content)) {
			if !strings.HasSuffix(line, "\n") {
				break // partially written line
			}
			var e entry
			var partition int32
			_, err := fmt.Sscan(line, &e.at, &partition, &e.timestamp)
			r.must(err)
			e.written = e.timestamp
			if at, ok := r.acknowledged.Load(message{partition, e.timestamp}); ok {
				e.written = at.(int64)
			}
			all[partition] = append(all[partition], e)
		}
	}
	for _, list := range all {
		slices.SortStableFunc(list, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
	}
	return all
}

// fresh reports whether e records a message that was processed within a second of being written.
func fresh(e entry) bool { return e.written > 0 && e.at-e.written <= 1000 }

// calm reports whether the given number of partitions are all caught up at time now, and none was reassigned after time
// since. Both times are in Unix milliseconds.
func (all journals) calm(partitions int, since, now int64) bool {
	for p := range int32(partitions) {
		moved := slices.ContainsFunc(all[p], func(e entry) bool { return e.at > since && e.written == 0 })
		if moved || !slices.ContainsFunc(all[p], func(e entry) bool { return e.at > now-1000 && fresh(e) }) {
			return false
		}
	}
	return true
}

// measured is the cost of a rebalance as observed by the members. Times are in milliseconds.
type measured struct {
	partitions int
	// A pause lasts from the last processed message until a member is assigned the partition. Pauses are summed per
	// partition, and the field holds the maximum over all partitions.
	pause    int64
	messages int64 // produced during the pauses
	resumed  int64 // when the last pause ended
	caughtUp int64 // when the last partition caught up again
}

// measure sums the pauses that ended after since, in Unix milliseconds. The group must have caught up (see calm).
func (all journals) measure(since int64) (m measured) {
	for _, list := range all {
		var pause int64
		paused := false
		var last entry // the last processed message
		for i, e := range list {
			if e.written > 0 {
				last = e
			} else if last.at > 0 && e.at > since && list[i+1].written > 0 {
				pause, paused = pause+e.at-last.at, true
				m.messages += writtenBetween(list, last.at, e.at)
				m.resumed, m.caughtUp = max(m.resumed, e.at), max(m.caughtUp, list[i+slices.IndexFunc(list[i:], fresh)].at)
			}
		}
		if paused {
			m.partitions, m.pause = m.partitions+1, max(m.pause, pause)
		}
	}
	return m
}

// writtenBetween counts the messages written in the interval (from, to]. It deduplicates by timestamp, because some
// messages are processed twice.
func writtenBetween(list []entry, from, to int64) int64 {
	seen := make(map[int64]bool)
	for _, e := range list {
		if e.written > from && e.written <= to {
			seen[e.timestamp] = true
		}
	}
	return int64(len(seen))
}

// repeated counts how often a message was processed again after since, in Unix milliseconds.
func (all journals) repeated(since int64) (count int64) {
	for _, list := range all {
		seen := make(map[int64]bool)
		for _, e := range list {
			if e.timestamp > 0 && seen[e.timestamp] && e.at > since {
				count++
			}
			seen[e.timestamp] = true
		}
	}
	return count
}
