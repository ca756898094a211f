//go:build e2e && unix

package reports

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// entry is a line of a member's journal: it has processed a message with some timestamp, or, with 0 for
// that, it was given the partition. Times are in milliseconds since 1970.
type entry struct {
	at, timestamp int64
	// written is when brokers acknowledged the message. Until then it is in nobody's lag, and on a busy
	// machine that is seconds after its timestamp.
	written int64
}

// message is one of a topic.
type message struct {
	partition int32
	timestamp int64
}

// journals are those of all members of a group, by partition and in the order of time.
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
				break // it is being written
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

// fresh reports whether the member was at the end of the partition, or within a second of it.
func fresh(e entry) bool { return e.written > 0 && e.at-e.written <= 1000 }

// calm reports whether so many partitions are read at their ends now, and by the same members since a time.
func (all journals) calm(partitions int, since, now int64) bool {
	for p := range int32(partitions) {
		moved := slices.ContainsFunc(all[p], func(e entry) bool { return e.at > since && e.written == 0 })
		if moved || !slices.ContainsFunc(all[p], func(e entry) bool { return e.at > now-1000 && fresh(e) }) {
			return false
		}
	}
	return true
}

// measured is what members went through, in milliseconds.
type measured struct {
	partitions int
	// A pause lasts from the last message until a member is given the partition, a gap until the next
	// message. Both are summed up for each partition, and are the longest of these.
	pause, gap int64
	messages   int64 // that were written in the pauses
	resumed    int64 // when the last pause ended
	caughtUp   int64 // when the last partition was read at its end again
}

// measure sums up the pauses that ended after a time. The group has to be calm.
func (all journals) measure(since int64) (m measured) {
	for _, list := range all {
		var pause, gap int64
		var last entry // message
		for i, e := range list {
			if e.written > 0 {
				last = e
			} else if last.at > 0 && e.at > since && list[i+1].written > 0 {
				pause, gap = pause+e.at-last.at, gap+list[i+1].at-last.at
				m.messages += writtenBetween(list, last.at, e.at)
				m.resumed, m.caughtUp = max(m.resumed, e.at), max(m.caughtUp, list[i+slices.IndexFunc(list[i:], fresh)].at)
			}
		}
		if gap > 0 {
			m.partitions, m.pause, m.gap = m.partitions+1, max(m.pause, pause), max(m.gap, gap)
		}
	}
	return m
}

// writtenBetween counts messages by their timestamps: some are processed twice.
func writtenBetween(list []entry, from, to int64) int64 {
	seen := make(map[int64]bool)
	for _, e := range list {
		if e.written > from && e.written <= to {
			seen[e.timestamp] = true
		}
	}
	return int64(len(seen))
}
