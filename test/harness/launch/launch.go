//go:build unix

// Package launch runs sidecars, and the servers that they talk to, as child processes of a test or a benchmark.
package launch

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// Sidecar returns the command `kraftside run` with the given flags. Set its environment or directory, and pass it to Start
// or ForTest.
func Sidecar(binary string, flags ...string) *exec.Cmd {
	return exec.Command(binary, append([]string{"run"}, flags...)...)
}

// Process is a child process that has been started. It is safe for concurrent use.
type Process struct {
	// Pid is the process ID.
	Pid int

	cmd    *exec.Cmd
	log    string
	exited chan struct{}
	err    error // the exit status, valid once exited is closed
}

// Start starts cmd. If log is not empty, the output is appended to that file. Unless cmd has its own SysProcAttr, the process
// is killed on Linux when its parent exits.
func Start(cmd *exec.Cmd, log string) (*Process, error) {
	if log != "" {
		file, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		cmd.Stdout, cmd.Stderr = file, file
	}
	if cmd.SysProcAttr == nil {
		jvm.DieWithParent(cmd)
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{Pid: cmd.Process.Pid, cmd: cmd, log: log, exited: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		close(p.exited)
	}()
	return p, nil
}

// ForTest starts cmd with a temporary log. When the test ends, it kills the process, and prints the log if the test failed.
func ForTest(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p, err := Start(cmd, filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	t.Cleanup(func() {
		p.Close()
		if t.Failed() {
			t.Logf("log of %v:\n%s", cmd.Args, p.Log())
		}
	})
	return p
}

// Log returns the content of the log file, or the reason why it cannot be read.
func (p *Process) Log() string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// Address returns the HOST:PORT of a sidecar's HTTP server. It returns the address that was logged last, because a sidecar
// listens again when its access level changes.
func (p *Process) Address() (string, error) {
	const listening = "msg=listening address="
	log := p.Log()
	at := strings.LastIndex(log, listening)
	if at < 0 {
		return "", errors.New("the sidecar is not listening yet")
	}
	address, _, _ := strings.Cut(log[at+len(listening):], "\n")
	return address, nil
}

// Signal sends a signal to the process. It fails if the process has exited.
func (p *Process) Signal(s os.Signal) error { return p.cmd.Process.Signal(s) }

// Exited returns a channel that is closed when the process has exited.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Wait waits for the process to exit, and returns an error unless its exit code is 0. It may be called more than once.
func (p *Process) Wait() error {
	<-p.exited
	return p.err
}

// Stop sends SIGTERM and waits. It fails if the process had already exited, or if its exit code is not 0.
func (p *Process) Stop() error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop %s: %w", p.cmd.Path, err)
	}
	return p.Wait()
}

// Kill sends SIGKILL and waits. It fails if the process had already exited.
func (p *Process) Kill() error {
	err := p.Signal(syscall.SIGKILL)
	<-p.exited
	if err != nil || p.cmd.ProcessState.Exited() {
		return fmt.Errorf("%s exited before it was killed: %v", p.cmd.Path, p.cmd.ProcessState)
	}
	return nil
}

// Close kills the process if it is still running, and waits for it.
func (p *Process) Close() { _ = p.Kill() }
