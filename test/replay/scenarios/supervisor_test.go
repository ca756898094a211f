//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// ending is what an application does after its handler has failed.
type ending string

const (
	exits   ending = "exit"  // the process ends without leaving the group, so its session expires
	closes  ending = "close" // the consumer is closed, and leaves the group
	carryOn ending = ""      // the handler succeeds
)

// failure is what a handler does with some messages.
type failure struct {
	// message is a partition and an offset, or everyMessage.
	message string
	after   time.Duration
	ending  ending
}

const everyMessage = "* *"

func (f failure) injectInto(m *member) *member {
	return m.do("at", f.message, fmt.Sprint(f.after.Milliseconds()), string(f.ending))
}

// backoff returns the delay before a restart, given the number of earlier restarts.
type backoff func(restarts int) time.Duration

// doubling is the kubelet's back-off, with its limit of 5 minutes shortened.
func doubling(restarts int) time.Duration { return min(10*time.Second<<min(restarts, 3), time.Minute) }

// fixed is the back-off of a supervisor such as systemd.
func fixed(delay time.Duration) backoff { return func(int) time.Duration { return delay } }

// supervisor runs the replicas of a cell's application, and restarts each one whenever its consumer has ended.
type supervisor struct {
	*cell
	topic    string
	settings []string
	backoff  backoff
	// failures counts the consumers that have ended.
	failures atomic.Int32

	starting sync.Mutex // a cell is not safe for concurrent use
	running  sync.WaitGroup
	ctx      context.Context
}

// newSupervisor returns a supervisor that runs until the question has been answered.
func (c *cell) newSupervisor(topic string, b backoff, settings []string) *supervisor {
	ctx, cancel := context.WithCancel(c.t.Context())
	s := &supervisor{cell: c, topic: topic, settings: settings, backoff: b, ctx: ctx}
	c.afterward = func() {
		cancel()
		s.running.Wait()
	}
	c.t.Cleanup(c.afterward)
	return s
}

// newReplica prepares a member. Its client ID survives a restart. It is the library's default with the classic protocol,
// and otherwise the name of its pod.
func (s *supervisor) newReplica(pod int) *member {
	s.starting.Lock()
	defer s.starting.Unlock()
	id := s.clientID(pod)
	if s.protocol == "classic" {
		defaults := map[string]string{java: "consumer-" + s.group + "-1", librdkafka: "rdkafka", franzGo: "kgo"}
		id = defaults[s.lib]
	}
	return s.newMember(s.settings...).set("client.id", id).do("work", "20")
}

// supervise restarts a running member, and each of its successors, with a handler that has the given failure.
func (s *supervisor) supervise(m *member, pod int, f failure) {
	s.running.Go(func() {
		for restarts := 0; s.awaitEnding(m); restarts++ {
			s.failures.Add(1)
			s.t.Logf("pod %d ended %v after the fault", pod, time.Since(s.run.Began).Round(time.Second))
			if pause.For(s.ctx, s.backoff(restarts)) != nil {
				return
			}
			// Starting a JVM takes seconds of CPU time, and a new consumer in the old one leaves the same records.
			if s.lib != java || f.ending == exits {
				m.kill()
				m = s.newReplica(pod)
			}
			s.join(f.injectInto(m), s.topic)
		}
	})
}

// awaitEnding waits until a member's consumer has ended, and returns false if the supervisor was stopped first.
func (s *supervisor) awaitEnding(m *member) bool {
	defer context.AfterFunc(s.ctx, func() { _ = m.Signal(syscall.SIGKILL) })() // it may have exited already
	_, _ = m.Ask("await")                                                      // fails if the process exits
	return s.ctx.Err() == nil
}
