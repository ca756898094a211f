package supervisor

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"syscall"
)

// LimitMemory makes this process fail an allocation that would exhaust the container's memory, so that it exits alone.
// On cgroup v2, the kernel would kill the whole container instead. It does nothing without a MemoryBudget.
//
// RLIMIT_DATA limits private writable mappings, which is where Go keeps its heap and stacks. Unlike RLIMIT_AS, it
// ignores the address space that Go only reserves.
func LimitMemory() error {
	budget := MemoryBudget()
	if budget == 0 {
		return nil
	}
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return err
	}
	mapped, resident := kibibytes(status, "VmData:"), kibibytes(status, "RssAnon:")
	if mapped == 0 || resident == 0 {
		return errors.New("/proc/self/status does not report VmData and RssAnon")
	}
	// The runtime starts with about 70 MiB of tables that are mapped but never touched.
	untouched := (mapped - resident) << 10
	var current syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_DATA, &current); err != nil {
		return fmt.Errorf("get RLIMIT_DATA: %w", err)
	}
	current.Cur = min(current.Cur, uint64(untouched+budget))
	if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &current); err != nil {
		return fmt.Errorf("set RLIMIT_DATA: %w", err)
	}
	return nil
}

// kibibytes returns the value of a field in /proc/PID/status, or 0 if the field is missing.
func kibibytes(status []byte, field string) int64 {
	_, after, _ := bytes.Cut(status, []byte("\n"+field))
	value, _, _ := bytes.Cut(after, []byte("kB"))
	return number(value)
}
