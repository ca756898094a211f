//go:build e2e && unix

package situations

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// situation is a test case: an event in a cluster, and the output that kraftside must show afterward.
type situation struct {
	name      string
	reproduce func() error
	// kafka reports whether Kafka's own tools show the expected state. It is nil if they cannot respond.
	kafka func(facts) bool
	// status and history are regexps that the output of those commands must match. Neither output may match a regexp in
	// not.
	status, history, not []string
	// without names the sources that cannot observe the event.
	without []string
}

// patience is the maximum time that kraftside may take to agree with Kafka's tools.
const patience = time.Minute

// play reproduces situations in order. Each builds on the previous ones, so play stops after one that could not be
// reproduced, which has already failed the test.
func (s *testCluster) play(situations []situation) {
	for _, one := range situations {
		if s.stuck {
			return
		}
		s.t.Run(one.name, func(t *testing.T) {
			outer := s.t
			s.t = t
			defer func() { s.t = outer }()
			s.one(t, &one)
		})
		s.save()
	}
}

// observation holds the latest polled cluster state, and the time when that state last changed.
type observation struct {
	mu    sync.Mutex
	facts facts
	err   error
	since time.Time
}

func (d *observation) set(f facts, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.since.IsZero() || f != d.facts || (err == nil) != (d.err == nil) {
		d.since = time.Now()
	}
	d.facts, d.err = f, err
}

func (d *observation) get() (facts, time.Time, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.facts, d.since, d.err
}

// follow calls the ask function periodically in the background until done is closed.
func follow(wait *sync.WaitGroup, done chan struct{}, ask func() (facts, error)) *observation {
	d := new(observation)
	wait.Go(func() {
		for {
			d.set(ask())
			select {
			case <-done:
				return
			case <-time.After(700 * time.Millisecond):
			}
		}
	})
	return d
}

func (s *testCluster) one(t *testing.T, one *situation) {
	var wait sync.WaitGroup
	done := make(chan struct{})
	begin := time.Now().Truncate(time.Millisecond)
	kafka := follow(&wait, done, func() (facts, error) { return s.tools.facts(strings.Join(s.Bootstrap(), ",")) })
	observed := map[*source]*observation{}
	listen := func() {
		for _, w := range s.sources {
			if observed[w] == nil {
				observed[w] = follow(&wait, done, func() (facts, error) { return factsOf(s.ask(w, "status", "-o", "json")) })
			}
		}
	}
	listen()
	defer wait.Wait()
	defer close(done)
	s.stuck = true
	require.NoError(t, one.reproduce())
	listen() // include any source that the situation added
	for one.kafka != nil {
		f, since, err := kafka.get()
		if err == nil && one.kafka(f) && time.Since(since) > 3*time.Second {
			break
		}
		require.Less(t, time.Since(begin), 5*time.Minute, "Kafka's tools report: %s; error %v", f, err)
		time.Sleep(300 * time.Millisecond)
	}
	s.stuck = false
	s.write("\n## %s\n\nReproduced in %.0f s.\n", one.name, time.Since(begin).Seconds())
	for _, w := range s.sources {
		if !slices.Contains(one.without, w.name) {
			s.checkSource(t, one, w, observed[w], kafka, begin)
		}
	}
}

// checkSource waits until kraftside's output for one source meets the situation's expectations, and adds it to the
// report.
func (s *testCluster) checkSource(t *testing.T, one *situation, w *source, observed, kafka *observation, begin time.Time) {
	var status, history string
	var lacks []string
	for end := time.Now().Add(patience); ; time.Sleep(300 * time.Millisecond) {
		status, history = s.ask(w, "status"), s.ask(w, "history", "--since", begin.UTC().Format(time.RFC3339Nano))
		lacks = slices.Concat(lacking("status", status, one.status), lacking("history", history, one.history), s.differing(one, w, observed, kafka))
		if len(lacks) == 0 || time.Now().After(end) {
			break
		}
	}
	for _, pattern := range one.not {
		if found := regexp.MustCompile(pattern).FindString(status + history); found != "" {
			lacks = append(lacks, "the output contains a false statement: "+found)
		}
	}
	assert.Empty(t, lacks, "%s, from %s\n%s\n%s", one.name, w.name, status, history)
	f, since, _ := observed.get()
	k, at, _ := kafka.get()
	s.write("\n### %s\n\nReported by kraftside after %.1f s, and by Kafka's tools after %.1f s. %s\n", w.name, since.Sub(begin).Seconds(), at.Sub(begin).Seconds(), strings.Join(lacks, "; "))
	s.write("\n    kafka      %s\n    kraftside  %s\n\n```\n%s\n%s```\n", k, f, status, history)
}

func lacking(what, text string, patterns []string) (lacks []string) {
	for _, p := range patterns {
		// A long line may be wrapped at any space.
		if !regexp.MustCompile(strings.ReplaceAll(p, " ", `(?: |\n +)`)).MatchString(text) {
			lacks = append(lacks, what+" does not match: "+p)
		}
	}
	return lacks
}

// differing compares the facts from a source, and from its Admin API endpoint, with the facts from Kafka.
func (s *testCluster) differing(one *situation, w *source, observed, kafka *observation) (differences []string) {
	if one.kafka == nil {
		return nil
	}
	want, _, _ := kafka.get()
	if w.name == "files" {
		// A broker's files show a new leader only after it fetches the next record.
		f, _, err := observed.get()
		if f.leader = want.leader; err != nil || f != want {
			return []string{fmt.Sprintf("status says: %s; error %v", f, err)}
		}
		return nil
	}
	if f, _, err := observed.get(); err != nil || f != want {
		differences = append(differences, fmt.Sprintf("status says: %s; error %v", f, err))
	}
	if f, err := s.tools.facts(w.sidecar.AdminAddress); err != nil || f != want {
		differences = append(differences, fmt.Sprintf("the endpoint says: %s; error %v", f, err))
	}
	return differences
}

func (s *testCluster) write(format string, args ...any) { fmt.Fprintf(&s.report, format, args...) }
