package jvm

import (
	"os/exec"
	"syscall"
)

// DieWithParent makes the kernel kill the command when this process exits, even on a panic or a signal. Call it before
// starting the command.
func DieWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
