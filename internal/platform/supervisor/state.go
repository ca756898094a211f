// Package supervisor keeps the sidecar container running, whatever happens to the process that does the work. A broker
// pod is not Ready while any of its containers is down, so a sidecar that exits takes its broker out of service.
//
// The binary runs in three roles with the same command line. The supervisor is the container's first process. It runs
// one child at a time: the worker, which is the sidecar proper, or the standby, which reports why there is no worker.
//
// The supervisor runs in this package's init function, so that it does not pay for the initialization of the rest of
// the binary, which takes 5 MiB. Among the packages whose imports are initialized, Go picks the first by import path.
// Importing a package that sorts after github.com, such as log/slog, path/filepath or runtime/debug, would therefore
// let most dependencies go first. TestSupervisorMemory in test/live/supervision detects that.
package supervisor

import "time"

// Role is the job of one process.
type Role string

// These are the roles. The zero value means that the process is not supervised.
const (
	roleSupervisor Role = "supervisor"
	Worker         Role = "worker"
	Standby        Role = "standby"
)

// Cause classifies why the worker stopped. The values are metric labels.
type Cause string

// These are the causes.
const (
	// Memory means that the worker ran out of memory, or was stopped just before it would have.
	Memory Cause = "memory"
	// Crash means that the worker exited by itself, or could not be started.
	Crash Cause = "crash"
	// Signal means that another process killed the worker.
	Signal Cause = "signal"
	// Container means that the whole container was killed repeatedly, including the supervisor.
	Container Cause = "container"
)

// Failure describes one stop of the worker.
type Failure struct {
	Cause Cause
	// Detail is the exit status or the Go runtime's error. It never contains data from Kafka.
	Detail string
	// MemoryLimit is the memory limit at the time of the failure, in bytes, or 0 if there was none.
	MemoryLimit int64
	// MemoryNeeded is a lower bound on the memory limit that the worker needs, in bytes, or 0 if none is known.
	MemoryNeeded int64
}

// State is the supervisor's record of failures, as of the time when it started a child.
type State struct {
	// Last is the latest failure. Its Cause is empty if there was none.
	Last Failure
	// FailedAt is the time of the latest failure.
	FailedAt time.Time
	// Failures is the number of consecutive failures with the cause Last.Cause.
	Failures int
	// Restarts is the number of times that the worker has stopped unexpectedly since the supervisor started.
	Restarts int
	// Idle is true if the failure is expected to recur, so that retries are rare.
	Idle bool
	// RetryAt is when the next worker starts. It is zero in the state that a worker receives.
	RetryAt time.Time
	// Streak is the number of consecutive failures with any cause.
	Streak int
}

// KeepsFailing reports whether restarts have not helped, so that the instance needs an operator.
func (s *State) KeepsFailing() bool { return s.Idle || s.Streak >= idleAfter }

const (
	// firstDelay is the delay after the first failure. It keeps a crash loop within the limit on connections to a
	// controller (invariant 8).
	firstDelay = 5 * time.Second
	// maxDelay caps the delay, which doubles with each consecutive failure.
	maxDelay = 5 * time.Minute
	// StableAfter is how long a worker must run for its next failure not to count as consecutive.
	StableAfter = 10 * time.Minute
	// idleAfter is the number of consecutive memory failures, or of unclean container stops, that make the sidecar idle.
	idleAfter = 3
	// memoryDelay is the delay between attempts of a worker that lacks memory. Each attempt reads the broker's logs.
	memoryDelay = 30 * time.Minute
	// containerDelay is the delay after idleAfter unclean container stops. It doubles up to maxContainerDelay, because
	// each failed attempt makes the broker pod unready.
	containerDelay    = time.Hour
	maxContainerDelay = 24 * time.Hour
)

// fail records the failure of a worker that ran for the given time, and schedules the next attempt.
func (s *State) fail(f Failure, ran time.Duration, now time.Time) {
	if ran >= StableAfter {
		s.Streak = 0
	}
	if s.Streak == 0 || f.Cause != s.Last.Cause {
		s.Failures = 0
	}
	s.Last, s.FailedAt = f, now
	s.Failures++
	s.Restarts++
	s.Streak++
	delay := doubled(firstDelay, s.Streak-1, maxDelay)
	if s.Idle = f.Cause == Memory && s.Failures >= idleAfter; s.Idle {
		delay = memoryDelay
	}
	s.RetryAt = jittered(now, delay)
}

// afterUncleanStops returns the state of a container that was killed the given number of times in a row.
func afterUncleanStops(stops int, memoryLimit int64, now time.Time) State {
	return State{
		Last: Failure{Cause: Container, MemoryLimit: memoryLimit}, FailedAt: now, Failures: stops, Idle: true,
		RetryAt: jittered(now, doubled(containerDelay, stops-idleAfter, maxContainerDelay)),
	}
}

// doubled returns d doubled the given number of times, but at most limit.
func doubled(d time.Duration, times int, limit time.Duration) time.Duration {
	for ; times > 0 && d < limit; times-- {
		d *= 2
	}
	return min(d, limit)
}

// jittered returns the time after a delay of d, lengthened by up to a fifth. All sidecars read the same metadata log,
// and so tend to fail together. The clock's microseconds are random enough to separate them.
func jittered(now time.Time, d time.Duration) time.Time {
	return now.Add(d + d/5000*time.Duration(now.UnixMicro()%1000))
}
