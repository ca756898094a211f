//go:build e2e && linux

package soak

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// cluster is the subject of the facts about brokers and partitions. A group's subject is its ID.
const cluster = "the cluster"

// leaderOf returns the subject of the facts about the leader of a group's __consumer_offsets partition.
func leaderOf(group string) string { return "the leader of " + group }

// syncsOf returns the subject of the facts that the members of a classic group learn from their SyncGroup responses.
func syncsOf(group string) string { return "the syncs of " + group }

// maxGap is the longest time without a sample during which Kafka's state is still considered known.
const maxGap = 2500 * time.Millisecond

// span is an inclusive range of values.
type span struct{ low, high int }

func (s span) String() string {
	if s.low == s.high {
		return fmt.Sprint(s.low)
	}
	return fmt.Sprintf("%d to %d", s.low, s.high)
}

// facts holds the possible values of named quantities. An absent quantity is 0, and 1 stands for true.
type facts map[string]span

func (f facts) add(name string, low, high int) {
	f[name] = span{f[name].low + low, f[name].high + high}
}

// count adds 1 to a quantity if the condition holds.
func (f facts) count(name string, condition bool) {
	if condition {
		f.add(name, 1, 1)
	}
}

// widen extends each range in f to include the range in other.
func (f facts) widen(other facts) {
	for _, names := range []facts{f, other} {
		for name := range names {
			a, b := f[name], other[name]
			f[name] = span{min(a.low, b.low), max(a.high, b.high)}
		}
	}
}

// sample is what one Kafka response said about a subject.
type sample struct {
	at     time.Time
	broker int32
	facts  facts
}

// oracle holds the recent samples of each subject. It is safe for concurrent use.
type oracle struct {
	mu      sync.Mutex
	samples map[string][]sample
	leaders [offsetsPartitions]int32 // of __consumer_offsets
	epochs  int32                    // the sum of those leaders' epochs
}

func (o *oracle) record(subject string, broker int32, f facts) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.samples == nil {
		o.samples = map[string][]sample{}
	}
	all := append(o.samples[subject], sample{time.Now(), broker, f})
	for time.Since(all[0].at) > 2*time.Minute {
		all = all[1:]
	}
	o.samples[subject] = all
}

// sawEmpty reports whether the group had no members in its latest sample, and that sample is recent.
func (o *oracle) sawEmpty(group string) bool {
	now := time.Now()
	w := o.window(group, now, now)
	for name := range w.facts {
		if strings.HasPrefix(name, hasMember) {
			return false
		}
	}
	return w.facts["exists"].low > 0
}

// window summarizes the samples of one subject over a period.
type window struct {
	facts    facts // the range of each quantity; nil if there are no samples
	brokers  []int32
	epochs   []int // the group epoch of each sample
	complete bool  // there is no gap longer than maxGap
}

// window returns what Kafka said about a subject between two times. It includes the preceding sample, which describes
// the state at the start.
func (o *oracle) window(subject string, from, to time.Time) (w window) {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := o.samples[subject]
	first, _ := slices.BinarySearchFunc(all, from, func(s sample, t time.Time) int { return s.at.Compare(t) })
	if first > 0 && from.Sub(all[first-1].at) < maxGap {
		first, w.complete = first-1, true
	}
	last := from
	for _, s := range all[first:] {
		if s.at.After(to) {
			break
		}
		if w.facts == nil {
			w.facts = maps.Clone(s.facts)
		}
		w.facts.widen(s.facts)
		w.epochs = append(w.epochs, s.facts["epoch"].low)
		w.complete, w.brokers, last = w.complete && s.at.Sub(last) < maxGap, append(w.brokers, s.broker), s.at
	}
	w.complete = w.complete && to.Sub(last) < maxGap
	return w
}
