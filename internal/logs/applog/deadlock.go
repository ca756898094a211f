package applog

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// This file reads the deadlock section that follows the threads of a JVM's dump. For each deadlock, it lists which thread waits for
// which, and then repeats their stacks.

// deadlock is one deadlock that the JVM has found.
type deadlock struct {
	// waiters holds the names of the listed threads. Each waits for the next, and the last for lastHolder. The first ones may only
	// wait for the cycle, without being part of it.
	waiters    []string
	lastHolder string
	// locks holds the addresses of the locks that those threads wait for or hold. None of them will be released.
	locks []string
	// isInStacks is set once the list has ended.
	isInStacks bool
}

// These limit the deadlocks of one dump, and the locks of one deadlock.
const maxDeadlocks, maxLocks = 4, 64

// lockLine matches a line of a stack about a monitor or a java.util.concurrent lock.
var lockLine = regexp.MustCompile(`^- (locked|waiting to lock|waiting to re-lock in wait\(\)|parking to wait for) +<(0x[0-9a-f]{1,16})>`)

// parseLock returns the address of the lock that a line of a stack names, or "".
func parseLock(text []byte) (address string, isHeld bool) {
	m := lockLine.FindSubmatch(text)
	if m == nil {
		return "", false
	}
	return string(m[2]), string(m[1]) == "locked"
}

func (s *stream) beginDeadlock() {
	s.endThread()
	s.endEntry()
	s.currentDeadlock = new(deadlock)
	if len(s.deadlocks) < maxDeadlocks {
		s.deadlocks = append(s.deadlocks, s.currentDeadlock)
	}
}

// take reports whether a line continues the deadlock's description.
func (d *deadlock) take(line []byte) bool {
	text := bytes.TrimLeft(line, " \t")
	isIndented := len(text) < len(line)
	switch holder, namesHolder := bytes.CutPrefix(text, []byte(`which is held by "`)); {
	case namesHolder:
		if len(d.waiters) < maxNames {
			d.lastHolder = clip(string(bytes.TrimSuffix(holder, []byte(`"`))), maxName)
		}
	case isIndented:
		if address, _ := parseLock(text); address != "" && len(d.locks) < maxLocks {
			d.locks = append(d.locks, address)
		}
	case len(text) >= len(`"":`) && text[0] == '"' && bytes.HasSuffix(text, []byte(`":`)):
		if !d.isInStacks && len(d.waiters) < maxNames {
			d.waiters = append(d.waiters, clip(string(text[1:len(text)-len(`":`)]), maxName))
		}
	case logentry.StartsWith(text, "Java stack information"):
		d.isInStacks = true
	default:
		return logentry.StartsWith(text, "====")
	}
	return true
}

// cycle returns the names of the threads that wait for each other.
func (d *deadlock) cycle() []string {
	return d.waiters[max(0, slices.Index(d.waiters, d.lastHolder)):]
}

// holdsUp reports whether a thread is in the deadlock, or waits for a lock of a thread that is. The JVM searches for deadlocks after it
// has printed the threads, and a garbage collection in between changes the addresses, so a name counts too.
func (d *deadlock) holdsUp(t *thread) bool {
	return t.awaitedLock != "" && (slices.Contains(d.locks, t.awaitedLock) || slices.Contains(d.waiters, t.name))
}

// deadlockOf returns the deadlock that holds up a thread, or nil.
func (d *dump) deadlockOf(t *thread) *deadlock {
	for _, one := range d.deadlocks {
		if one.holdsUp(t) {
			return one
		}
	}
	return nil
}
