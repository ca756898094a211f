//go:build e2e && linux

package soak

import (
	"fmt"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/assert"
)

// outcome is the result of checking one response.
type outcome int

const (
	agreed outcome = iota
	saidStale
	sidecarDown // the queried sidecar was killed or frozen
	noOracle    // the response matches no sample, but samples are missing
	violation
)

var outcomeNames = [...]string{"agreed", "said stale or incomplete", "sidecar down", "oracle unavailable", "violation"}

type counts [len(outcomeNames)]int

func (c counts) String() string {
	var parts []string
	for i, n := range c {
		parts = append(parts, fmt.Sprintf("%s: %d", outcomeNames[i], n))
	}
	return strings.Join(parts, ", ")
}

// tally counts the outcomes of each question. It is safe for concurrent use.
type tally struct {
	mu         sync.Mutex
	byQuestion map[string]counts
	all        counts
}

func (t *tally) add(question string, o outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byQuestion == nil {
		t.byQuestion = map[string]counts{}
	}
	c := t.byQuestion[question]
	c[o]++
	t.all[o]++
	t.byQuestion[question] = c
}

func (t *tally) total() counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all
}

// report prints the counts once the queries have stopped. It fails the test if too few responses could be compared with
// Kafka, since sidecars that always said that they are stale would otherwise pass.
func (t *tally) report(s *soak) {
	rows := []string{"question\t" + strings.Join(outcomeNames[:], "\t")}
	row := func(name string, c counts) {
		rows = append(rows, fmt.Sprintf("%s\t%d\t%d\t%d\t%d\t%d", name, c[0], c[1], c[2], c[3], c[4]))
		assert.Greater(s.t, 5*c[agreed], c[saidStale]+c[noOracle], "too few responses to %s agreed with Kafka", name)
	}
	for _, q := range questions {
		row(q.name, t.byQuestion[q.name])
	}
	row("any question", t.all)
	s.logf("responses:\n%s", table(rows))
}

// table aligns rows of tab-separated cells.
func table(rows []string) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, strings.Join(rows, "\n"))
	w.Flush()
	return b.String()
}

// violation fails the test without stopping it, and lists the faults of the preceding 20 s.
func (s *soak) violation(at time.Time, format string, args ...any) {
	var faults []string
	for _, f := range s.faults.during(at.Add(-20*time.Second), at) {
		text := fmt.Sprintf("%s from %s", &f, clock(f.began))
		if !f.ended.IsZero() {
			text += " to " + clock(f.ended)
		}
		faults = append(faults, text)
	}
	s.t.Errorf("VIOLATION at %s (seed %d): %s\nfaults: %s", clock(at), *seed, fmt.Sprintf(format, args...),
		strings.Join(faults, "; "))
}
