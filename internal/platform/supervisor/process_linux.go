package supervisor

import (
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// assignmentVariable names the environment variable that carries a process's assignment, as JSON.
const assignmentVariable = "SIDECAR_ASSIGNMENT"

func init() {
	text := os.Getenv(assignmentVariable)
	if text == "" || json.Unmarshal([]byte(text), &assigned) != nil {
		return
	}
	_ = os.Unsetenv(assignmentVariable) // the name is valid
	if assigned.Role == roleSupervisor {
		os.Exit(supervise(assigned.Options))
	}
}

// supervisorRuntime configures the supervisor's Go runtime. By default, it allocates memory for each of the node's CPUs,
// and lets the heap grow to 4 MiB before the first collection.
var supervisorRuntime = []string{"GOMAXPROCS=1", "GOGC=10"}

func isRuntimeVariable(entry string) bool {
	return strings.HasPrefix(entry, "GOMAXPROCS=") || strings.HasPrefix(entry, "GOGC=")
}

// environ returns this process's environment with the assignment added, and with the given runtime variables instead of
// its own.
func (a *assignment) environ(variables []string) []string {
	text, _ := json.Marshal(a) // the type has only plain fields
	others := slices.DeleteFunc(os.Environ(), isRuntimeVariable)
	return slices.Concat(others, variables, []string{assignmentVariable + "=" + string(text)})
}

const timerSlack = 2 * time.Millisecond

// Become replaces this process with a supervisor, whose children run the same command line. It returns only on failure.
func Become(o Options) error {
	binary, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the binary: %w", err)
	}
	// Two transparent huge pages would exceed the supervisor's whole budget. Children inherit the setting.
	const prSetTHPDisable = 41
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PRCTL, prSetTHPDisable, 1, 0, 0, 0, 0) // only an optimization
	// Go's monitor thread wakes up every 20 µs while a goroutine runs, which takes a tenth of a sidecar's CPU time. Timer slack
	// lets the kernel merge those wakeups. It belongs to a thread, and survives exec and fork.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack), 0, 0, 0, 0)
	a := assignment{Role: roleSupervisor, Options: o}
	a.Overridden = slices.DeleteFunc(os.Environ(), func(entry string) bool { return !isRuntimeVariable(entry) })
	return fmt.Errorf("execute %s: %w", binary, syscall.Exec(binary, os.Args, a.environ(supervisorRuntime)))
}

// supervise is the supervisor's main function. It must run on the main thread, because children are killed when the
// thread that started them exits. Go runs init functions there.
func supervise(o Options) int {
	signals := receiveSignals()
	log := logger{to: os.Stderr, json: o.JSONLog}
	configured, err := ParseLimit(os.Getenv(LimitVariable))
	if err != nil {
		log.print("WARN", "ignoring the memory limit in the environment", "error", err.Error())
	}
	l := loop{
		log: log, start: startChild, memory: newGauge("/", configured).read, starts: startsFileIn(o.StateDir),
		signals: signals,
	}
	return l.run()
}

// receiveSignals returns the signals to forward to the child. It exits the process StopLimit after a request to stop,
// even if the supervisor is blocked on its disk or its log.
func receiveSignals() <-chan os.Signal {
	received, forwarded := make(chan os.Signal, 8), make(chan os.Signal, 8)
	signal.Notify(received, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGUSR1,
		syscall.SIGUSR2)
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, the children must inherit that it is ignored
		signal.Notify(received, syscall.SIGHUP)
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // otherwise Go exits when the log's reader is gone
	go func() {
		for s := range received {
			if isStop(s) {
				time.AfterFunc(StopLimit, func() { os.Exit(1) })
			}
			select {
			case forwarded <- s:
			default: // the supervisor is blocked
			}
		}
	}()
	return forwarded
}

// drainTimeout limits the wait for a child's last output. The child's own children may keep the pipe open.
const drainTimeout = time.Second

func startChild(role Role, state State, memoryLimit int64) (child, error) {
	binary, err := os.Executable()
	if err != nil {
		return child{}, err
	}
	output, stderr, err := os.Pipe()
	if err != nil {
		return child{}, err
	}
	defer stderr.Close() // the child has its own descriptor
	a := assignment{Role: role, State: state, MemoryLimit: memoryLimit}
	pid, err := syscall.ForkExec(binary, os.Args, &syscall.ProcAttr{
		Env: a.environ(assigned.Overridden), Files: []uintptr{0, 1, stderr.Fd()},
		Sys: &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL},
	})
	if err != nil {
		_ = output.Close() // nothing was written
		return child{}, fmt.Errorf("execute %s: %w", binary, err)
	}
	fatal, exited := make(chan string), make(chan exit, 1)
	go func() { fatal <- relay(os.Stderr, output) }()
	go func() {
		defer output.Close()
		e := reap(pid)
		_ = output.SetReadDeadline(time.Now().Add(drainTimeout)) // pipes support deadlines
		e.fatal = <-fatal
		exited <- e
	}()
	send := func(s os.Signal) { _ = syscall.Kill(pid, s.(syscall.Signal)) } // fails only if the child has exited
	return child{signal: send, exited: exited}, nil
}

// reap waits for the child with the given PID. It also reaps the orphans that a container's first process inherits.
func reap(pid int) exit {
	for {
		var status syscall.WaitStatus
		switch reaped, err := syscall.Wait4(-1, &status, 0, nil); {
		case err != nil && err != syscall.EINTR:
			return exit{code: 1}
		case reaped == pid && status.Signaled():
			return exit{signal: status.Signal()}
		case reaped == pid:
			return exit{code: status.ExitStatus()}
		}
	}
}
