package supervisor

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const mib = 1 << 20

// container simulates the processes and the memory that a loop supervises. Use it inside a synctest bubble.
type container struct {
	t        *testing.T
	signals  chan os.Signal
	exitCode chan int

	mu       sync.Mutex
	memory   memory
	startErr error
	children []*process
}

// process is a simulated child. It exits on any signal except SIGUSR1.
type process struct {
	role     Role
	state    State
	started  time.Time
	received []os.Signal
	exited   chan exit
	ended    bool
}

func startContainer(t *testing.T, starts startsFile, limit int64) *container {
	c := &container{t: t, signals: make(chan os.Signal, 1), exitCode: make(chan int, 1), memory: memory{limit: limit}}
	l := loop{log: logger{to: io.Discard}, start: c.start, starts: starts, signals: c.signals, memory: func() memory {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.memory
	}}
	go func() { c.exitCode <- l.run() }()
	synctest.Wait()
	return c
}

func (c *container) start(role Role, state State, _ int64) (child, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.startErr != nil {
		return child{}, c.startErr
	}
	if n := len(c.children); n > 0 && !c.children[n-1].ended {
		c.t.Error("two children run concurrently")
	}
	p := &process{role: role, state: state, started: time.Now(), exited: make(chan exit, 1)}
	c.children = append(c.children, p)
	return child{exited: p.exited, signal: func(s os.Signal) {
		c.mu.Lock()
		defer c.mu.Unlock()
		p.received = append(p.received, s)
		if isStop(s) {
			c.end(p, exit{})
		} else if s != syscall.SIGUSR1 {
			c.end(p, exit{signal: s.(syscall.Signal)})
		}
	}}, nil
}

func (c *container) end(p *process, e exit) {
	if !p.ended {
		p.ended, c.memory.used = true, 0
		p.exited <- e
	}
}

// change modifies the container, and waits for the given time and for the loop to react.
func (c *container) change(wait time.Duration, f func()) {
	c.mu.Lock()
	f()
	c.mu.Unlock()
	time.Sleep(wait)
	synctest.Wait()
}

func (c *container) current() *process { return c.children[len(c.children)-1] }

// exit ends the current child, and returns the child that replaces it.
func (c *container) exit(e exit) *process {
	c.change(0, func() { c.end(c.current(), e) })
	return c.current()
}

// awaitWorker returns the next worker, and how long it took to start.
func (c *container) awaitWorker() (*process, time.Duration) {
	began := time.Now()
	for c.current().role != Worker {
		c.change(time.Second, func() {})
	}
	return c.current(), c.current().started.Sub(began)
}

func (c *container) stop() {
	c.signals <- syscall.SIGTERM
	require.Zero(c.t, <-c.exitCode)
}

// requireDelay checks a delay, allowing for jitter and one poll interval.
func requireDelay(t *testing.T, want, got time.Duration) {
	t.Helper()
	require.GreaterOrEqual(t, got, want)
	require.LessOrEqual(t, got, want+want/5+maxPollInterval)
}

func TestRestartsAfterAnyExit(t *testing.T) {
	for want, e := range map[Failure]exit{
		{Cause: Crash, Detail: "exit code 0"}:                 {},
		{Cause: Crash, Detail: "exit code 1"}:                 {code: 1},
		{Cause: Crash, Detail: "fatal error: stack overflow"}: {code: 2, fatal: "fatal error: stack overflow"},
		{Cause: Signal, Detail: "signal 9"}:                   {signal: syscall.SIGKILL},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := startContainer(t, "", 0)
			for i, seconds := range []time.Duration{5, 10, 20, 40, 80, 160, 300, 300} {
				standby := c.exit(e)
				require.Equal(t, Standby, standby.role)
				require.Equal(t, want, standby.state.Last)
				require.False(t, standby.state.Idle)
				worker, delay := c.awaitWorker()
				requireDelay(t, seconds*time.Second, delay)
				require.Equal(t, i+1, worker.state.Restarts)
			}
			c.change(StableAfter, func() {})
			require.Equal(t, 1, c.exit(e).state.Failures, "the worker was stable")
			_, delay := c.awaitWorker()
			requireDelay(t, firstDelay, delay)
			c.stop()
		})
	}
}

func TestStopsTheWorkerBeforeTheKernelDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startContainer(t, "", 384*mib)
		c.change(time.Hour, func() { c.memory.used = 360 * mib })
		require.Len(t, c.children, 1, "the worker is within its budget")
		for i := range idleAfter {
			c.awaitWorker()
			c.change(maxPollInterval, func() { c.memory.used = 370 * mib })
			require.Equal(t, i == idleAfter-1, c.current().state.Idle)
		}
		require.Equal(t, Failure{
			Cause: Memory, Detail: "stopped before the container reached its memory limit",
			MemoryLimit: 384 * mib, MemoryNeeded: 394 * mib,
		}, c.current().state.Last)
		_, delay := c.awaitWorker()
		requireDelay(t, memoryDelay-maxPollInterval, delay)

		require.True(t, c.exit(exit{code: 2, fatal: "fatal error: runtime: out of memory"}).state.Idle)
		require.EqualValues(t, 384*mib, c.current().state.Last.MemoryNeeded)
		c.change(maxPollInterval, func() { c.memory.limit = 768 * mib })
		require.Equal(t, Worker, c.current().role, "the limit was raised in place")
		c.stop()
	})
}

// An OOM kill may be due to the node's memory, so only the observed usage is a lower bound.
func TestKernelKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startContainer(t, "", 384*mib)
		c.change(maxPollInterval, func() { c.memory.used = 100 * mib })
		c.change(0, func() { c.memory.oomKills++ })
		last := c.exit(exit{signal: syscall.SIGKILL}).state.Last
		require.Equal(t, Memory, last.Cause)
		require.EqualValues(t, 100*mib, last.MemoryNeeded)
		c.stop()
	})
}

func TestStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startContainer(t, "", 384*mib)
		for range idleAfter {
			c.awaitWorker()
			c.exit(exit{code: 2, fatal: "fatal error: runtime: cannot allocate memory"})
		}
		crashed := c.exit(exit{code: 2})
		c.change(standbyDelay+maxPollInterval, func() {})
		require.NotSame(t, crashed, c.current())
		require.Equal(t, Standby, c.current().role, "a failed standby does not end the delay")
		require.Equal(t, Worker, c.exit(exit{}).role, "the standby exits when the configuration changes")
		c.stop()
	})
}

// The supervisor stays up even if it cannot start any child.
func TestNoChild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startContainer(t, "", MinMemoryLimit-1)
		c.change(24*time.Hour, func() {})
		c.change(24*time.Hour, func() { c.memory.limit, c.startErr = 384*mib, errors.New("too many processes") })
		require.Empty(t, c.children)
		require.Empty(t, c.exitCode)
		c.stop()
	})
}

func TestSignals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startContainer(t, "", 0)
		c.signals <- syscall.SIGUSR1
		c.signals <- syscall.SIGINT
		require.Zero(t, <-c.exitCode)
		require.Len(t, c.children, 1)
		require.Equal(t, []os.Signal{syscall.SIGUSR1, syscall.SIGINT}, c.current().received)
	})
}

func TestUncleanStarts(t *testing.T) {
	for unclean, hours := range map[int]time.Duration{0: 0, 2: 0, 3: 1, 4: 2, 5: 4, 900: 24} {
		starts := startsFileIn(t.TempDir() + "/store")
		require.NoError(t, starts.write(unclean))
		synctest.Test(t, func(t *testing.T) {
			c := startContainer(t, starts, 384*mib)
			require.Equal(t, unclean+1, starts.read(), "the count is written before the first child starts")
			if hours > 0 {
				state := c.current().state
				require.Equal(t, Failure{Cause: Container, MemoryLimit: 384 * mib}, state.Last)
				require.True(t, state.Idle)
			}
			_, delay := c.awaitWorker()
			requireDelay(t, hours*time.Hour, delay)
			c.change(containerDelay+maxPollInterval, func() {})
			require.Equal(t, 1, starts.read(), "a worker that ran for an hour clears the earlier kills")
			c.stop()
			require.NoFileExists(t, string(starts))
		})
	}
}

func TestCorruptStartsFile(t *testing.T) {
	starts := startsFileIn(t.TempDir())
	for content, want := range map[string]int{"": 0, "-4": 0, "x": 0, "2\r\n": 2, strings.Repeat("9", 99): maxStarts} {
		require.NoError(t, os.WriteFile(string(starts), []byte(content), 0o600))
		require.Equal(t, want, starts.read(), content)
	}
}

func TestRelay(t *testing.T) {
	long := strings.Repeat("x", 16<<10)
	for output, want := range map[string]string{
		"":                                     "",
		`{"msg":"fatal error: out of memory"}`: "",
		long + "fatal error: out of memory\n":  "",
		"log\nfatal error: stack overflow\n\nfatal error: other\n": "fatal error: stack overflow",
		"panic: secret-group\n": "unrecovered panic",
	} {
		var copied strings.Builder
		require.Equal(t, want, relay(&copied, strings.NewReader(output)))
		require.Equal(t, output, copied.String())
	}
	var copied strings.Builder
	const fatal = "fatal error: runtime: out of memory"
	require.Equal(t, fatal, relay(&copied, strings.NewReader("log\n"+fatal+"\n\ngoroutine 1 [running]:\n")))
	require.Equal(t, "log\n"+fatal+"\n", copied.String())
}

func TestLogFormats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().Format("2006-01-02T15:04:05.000Z07:00")
		for json, want := range map[bool]string{
			true:  `{"time":"%s","level":"WARN","msg":"a b","cause":"crash","detail":"x\n","n":3}`,
			false: `time=%s level=WARN msg="a b" cause=crash detail="x\n" n=3`,
		} {
			var line strings.Builder
			logger{to: &line, json: json}.print("WARN", "a b", "cause", Crash, "detail", "x\n", "n", 3)
			require.Equal(t, fmt.Sprintf(want, now)+"\n", line.String())
		}
	})
}
