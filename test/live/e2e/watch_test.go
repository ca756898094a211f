//go:build unix

package e2e

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// sample is a group's state as a sidecar showed it. It is valid from its timestamp until the next sample.
type sample struct {
	at       time.Time
	epoch    int32
	answer   topichash.Answer
	hasHash  bool
	stored   int64
	record   kafka.Offset // offset of the record that stored the hash
	metadata kafka.Offset
	view     *pipeline.View
}

func (s sample) String() string {
	verdict := string(s.answer.Verdict)
	if s.answer.Reason != "" {
		verdict += "(" + s.answer.Reason + ")"
	}
	stored := "-"
	if s.hasHash {
		stored = fmt.Sprint(s.stored)
	}
	return fmt.Sprintf("%s epoch %d %s stored %s computed %d at metadata offset %d",
		s.at.Format("15:04:05.000"), s.epoch, verdict, stored, s.answer.Computed, s.metadata)
}

// same reports whether two samples have the same epoch, hashes and verdict.
func (s sample) same(o sample) bool {
	return s.epoch == o.epoch && s.answer.Verdict == o.answer.Verdict && s.answer.Reason == o.answer.Reason &&
		s.answer.Computed == o.answer.Computed && s.hasHash == o.hasHash && s.stored == o.stored && s.record == o.record
}

// watch samples a sidecar's view continuously. It sees every verdict that lasts at least watchInterval.
type watch struct {
	view func() *pipeline.View
	done chan struct{}
	wait sync.WaitGroup

	mu      sync.Mutex
	samples map[string][]sample
	gone    map[string]bool
	hidden  int // number of views that hid a partition's groups
	drifts  []string
}

const watchInterval = 3 * time.Millisecond

func watchView(view func() *pipeline.View) *watch {
	w := newWatch()
	w.view, w.done = view, make(chan struct{})
	w.wait.Go(w.run)
	return w
}

// newWatch returns a watch that samples only the views passed to its look method.
func newWatch() *watch { return &watch{samples: map[string][]sample{}, gone: map[string]bool{}} }

func (w *watch) stop() {
	close(w.done)
	w.wait.Wait()
}

func (w *watch) run() {
	var last *pipeline.View
	for {
		if v := w.view(); v != last {
			last = v
			w.look(v, time.Now())
		}
		select {
		case <-w.done:
			return
		case <-time.After(watchInterval):
		}
	}
}

func (w *watch) look(v *pipeline.View, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range v.Partitions {
		if p.Hidden {
			w.hidden++
		}
	}
	seen := map[string]bool{}
	for g := range v.GroupsFrom("") {
		seen[g.ID] = true
		w.take(v, g, now)
	}
	for id := range w.samples {
		w.gone[id] = !seen[id]
	}
}

func (w *watch) take(v *pipeline.View, g *pipeline.Group, now time.Time) {
	s := sample{at: now, epoch: g.Epoch, answer: g.Answer, metadata: v.Image.Provenance().Offset, view: v}
	if g.Hash != nil {
		s.hasHash, s.stored, s.record = true, g.Hash.Value, g.Hash.Offset
	}
	old := w.samples[g.ID]
	if len(old) > 0 && old[len(old)-1].same(s) {
		return
	}
	if s.answer.Verdict == topichash.Drift {
		w.drifts = append(w.drifts, g.ID+" "+s.String())
	}
	w.samples[g.ID] = append(old, s)
}

// mark is an index into a group's samples.
type mark int

// now returns the mark of the group's current sample.
func (w *watch) now(group string) mark {
	w.mu.Lock()
	defer w.mu.Unlock()
	return mark(max(0, len(w.samples[group])-1))
}

// markAt returns the mark of the sample that was current at a time in Unix milliseconds.
func (w *watch) markAt(group string, at int64) mark {
	all := w.since(group, 0)
	return mark(max(0, sort.Search(len(all), func(i int) bool { return all[i].at.UnixMilli() > at })-1))
}

// timeOf returns the time of mark m in Unix milliseconds, or 0 for a mark before the first sample. It is the inverse of
// markAt.
func (w *watch) timeOf(group string, m mark) int64 {
	if all := w.since(group, m); m > 0 {
		return all[0].at.UnixMilli()
	}
	return 0
}

// since returns the group's samples, starting with the sample at mark m.
func (w *watch) since(group string, m mark) []sample {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.samples[group][min(int(m), len(w.samples[group])):])
}

// newest returns the group's current sample, or false if the group is not shown.
func (w *watch) newest(group string) (sample, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := w.samples[group]
	if len(all) == 0 || w.gone[group] {
		return sample{}, false
	}
	return all[len(all)-1], true
}

// text formats the group's samples, starting at mark m, one per line.
func (w *watch) text(group string, m mark) string {
	var b strings.Builder
	for _, s := range w.since(group, m) {
		fmt.Fprintf(&b, "  %s\n", s)
	}
	return b.String()
}

// drifted returns every "drift" verdict that was observed. Tests expect none.
func (w *watch) drifted() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.drifts)
}

// hides returns how many of the sampled views omitted groups because their __consumer_offsets partition was loading.
func (w *watch) hides() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.hidden
}
