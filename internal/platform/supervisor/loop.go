package supervisor

import (
	"os"
	"syscall"
	"time"
)

// StopLimit is the shutdown deadline. Shutdown takes about a second unless the disk hangs.
const StopLimit = 15 * time.Second

// WorkerDownMessage is logged after every failure of the worker. upgrade-in-place looks for it in the logs of other
// releases, so it must not be reworded.
const WorkerDownMessage = "the worker is not running"

// child is a running worker or standby.
type child struct {
	signal func(os.Signal)
	// exited receives one value, after the process has exited and its output has been relayed.
	exited <-chan exit
}

// exit describes how a child ended.
type exit struct {
	code   int            // exit code, if signal is 0
	signal syscall.Signal // the signal that killed the process, or 0
	fatal  string         // the Go runtime's reason for aborting, if it gave one
}

// loop runs the worker, and the standby between two workers. Its methods must be called from one goroutine.
type loop struct {
	log logger
	// start starts a child, which must stay within the given memory limit.
	start  func(role Role, state State, memoryLimit int64) (child, error)
	memory func() memory
	starts startsFile
	// signals carries the signals to forward. SIGTERM and SIGINT also end the loop.
	signals <-chan os.Signal

	state    State
	stopping bool
	exitCode int
}

// run supervises until it receives SIGTERM or SIGINT, and returns the exit code for the process.
func (l *loop) run() int {
	unclean := l.starts.read()
	l.recordStarts(unclean + 1)
	if unclean >= idleAfter {
		l.state = afterUncleanStops(unclean, l.memory().limit, time.Now())
		l.standBy()
	}
	for !l.stopping {
		l.state.RetryAt = time.Time{}
		began := time.Now()
		if failure := l.work(); !l.stopping {
			l.state.fail(failure, time.Since(began), time.Now())
			l.standBy()
		}
	}
	l.recordStarts(0)
	return l.exitCode
}

func (l *loop) recordStarts(n int) {
	if err := l.starts.write(n); err != nil {
		l.log.print("WARN", "cannot count unclean container starts", "error", err.Error())
	}
}

// work runs one worker until it stops.
func (l *loop) work() Failure {
	began, forgiven := time.Now(), false
	_, failure := l.supervise(Worker, func(memory) bool {
		if !forgiven && time.Since(began) >= containerDelay {
			forgiven = true
			l.recordStarts(1) // earlier kills no longer count, but this start has not ended cleanly yet
		}
		return false
	})
	return failure
}

// standbyDelay is the delay before a failed standby is started again.
const standbyDelay = time.Minute

// standBy runs the standby until the next attempt is due. The attempt is made early if the memory limit was raised in
// place, or if the standby exits successfully, which it does when the configuration changes.
func (l *loop) standBy() {
	s := &l.state
	l.log.print("ERROR", WorkerDownMessage, "cause", s.Last.Cause, "detail", s.Last.Detail,
		"failures", s.Failures, "memory.limit", s.Last.MemoryLimit, "memory.needed", s.Last.MemoryNeeded,
		"idle", s.Idle, "again.in", time.Until(s.RetryAt).Round(time.Second).String())
	due := func(m memory) bool {
		limitRaised := s.Last.MemoryLimit > 0 && m.limit > s.Last.MemoryLimit
		return l.stopping || limitRaised || !time.Now().Before(s.RetryAt)
	}
	for !due(l.memory()) {
		succeeded, failure := l.supervise(Standby, due)
		if succeeded || due(l.memory()) {
			return
		}
		l.log.print("WARN", "the standby has stopped", "cause", failure.Cause, "detail", failure.Detail)
		for end := time.Now().Add(standbyDelay); time.Now().Before(end) && !due(l.memory()); {
			select {
			case received := <-l.signals:
				l.stopping = isStop(received)
			case <-time.After(maxPollInterval):
			}
		}
	}
}

// supervise runs one child until it exits. It kills the child before the container runs out of memory, and asks the
// child to stop once done returns true. It reports whether the child exited with code 0, and why it stopped.
func (l *loop) supervise(role Role, done func(memory) bool) (succeeded bool, why Failure) {
	before := l.memory()
	if before.limit > 0 && before.limit < MinMemoryLimit {
		return false, Failure{Cause: Memory, Detail: "the memory limit is too small to start a process",
			MemoryLimit: before.limit, MemoryNeeded: MinMemoryLimit}
	}
	c, err := l.start(role, l.state, before.limit)
	if err != nil {
		return false, Failure{Cause: Crash, Detail: err.Error(), MemoryLimit: before.limit}
	}
	run := observed{before: before, peak: before}
	poll := time.NewTimer(minPollInterval)
	defer poll.Stop()
	var deadline <-chan time.Time
	for {
		select {
		case e := <-c.exited:
			if l.stopping {
				l.exitCode = e.code
			}
			run.after = l.memory()
			return e == exit{}, run.explain(e)
		case received := <-l.signals:
			l.stopping = l.stopping || isStop(received)
			c.signal(received)
		case <-deadline:
			c.signal(os.Kill)
		case <-poll.C:
			m := l.memory()
			if m.used > run.peak.used {
				run.peak = m
			}
			if m.exhausted() {
				run.preempted = true
				c.signal(os.Kill)
			} else if deadline == nil && done(m) {
				deadline = time.After(StopLimit)
				c.signal(syscall.SIGTERM)
			}
			poll.Reset(m.pollInterval())
		}
	}
}

func isStop(s os.Signal) bool { return s == syscall.SIGTERM || s == syscall.SIGINT }
