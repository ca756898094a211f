//go:build e2e && linux

package safety

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// outageLimit is the longest interruption that is not an outage. An ordinary leader change takes about a second.
	outageLimit = 8 * time.Second
	// probeInterval is the pause between two attempts of a producer, a consumer or a probe.
	probeInterval = 250 * time.Millisecond
)

// A function is something that must keep working, such as the writes to one partition.
type function struct {
	lastSuccess time.Time
	longestGap  time.Duration
	failure     error
}

// monitor records the interruptions of functions, by name. A function is monitored from its first success, so a function
// that was already failing is ignored. It is safe for concurrent use.
type monitor struct {
	mu        sync.Mutex
	functions map[string]*function
}

func newMonitor() *monitor { return &monitor{functions: map[string]*function{}} }

func (m *monitor) succeeded(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	f := m.functions[name]
	if f == nil {
		f = &function{lastSuccess: now}
		m.functions[name] = f
	}
	f.longestGap = max(f.longestGap, now.Sub(f.lastSuccess))
	f.lastSuccess = now
}

func (m *monitor) failed(name string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f := m.functions[name]; f != nil && f.failure == nil {
		f.failure = err
	}
}

func (m *monitor) forget(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.functions, name)
}

// has reports whether a function has ever succeeded.
func (m *monitor) has(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.functions[name] != nil
}

// idleSince returns the functions that have not succeeded since the given time.
func (m *monitor) idleSince(since time.Time) (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, f := range m.functions {
		if f.lastSuccess.Before(since) {
			names = append(names, name)
		}
	}
	return names
}

// reset discards the interruptions and failures so far.
func (m *monitor) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, f := range m.functions {
		*f = function{lastSuccess: time.Now()}
	}
}

// outages describes the failures since the last reset and the interruptions that exceed limit. It also returns the longest
// interruption.
func (m *monitor) outages(limit time.Duration) (outages []string, longest time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(m.functions)) {
		f := m.functions[name]
		gap := max(f.longestGap, time.Since(f.lastSuccess))
		longest = max(longest, gap)
		switch {
		case f.failure != nil:
			outages = append(outages, fmt.Sprintf("%s failed: %.40s", name, f.failure))
		case gap > limit:
			outages = append(outages, fmt.Sprintf("no %s for %.0f s", name, gap.Seconds()))
		}
	}
	return outages, longest
}

// waitFor polls until ok returns true or the timeout expires, and returns the last result.
func waitFor(timeout time.Duration, ok func() bool) bool {
	for deadline := time.Now().Add(timeout); !ok(); time.Sleep(probeInterval / 2) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
