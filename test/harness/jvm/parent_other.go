//go:build unix && !linux

package jvm

import "os/exec"

// DieWithParent is a no-op, because only Linux can tie a child's lifetime to its parent's. A test that panics leaves
// its servers running.
func DieWithParent(*exec.Cmd) {}
