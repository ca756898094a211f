package process

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// ticksPerSecond is the number of clock ticks per second, the unit of CPU times in /proc. It is the same on every Linux
// platform that Go supports.
const ticksPerSecond = 100

// Usage is a process's resource usage.
type Usage struct {
	CPU      time.Duration // cumulative CPU time
	Resident int64         // current resident memory, in bytes
	Peak     int64         // peak resident memory, in bytes
	Mapped   int64         // the part of Resident that is mapped from files, mostly from the binary
}

// Usage returns the sidecar's resource usage so far.
func (s *Sidecar) Usage() (u Usage, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.Pid))
	if err != nil {
		return u, err
	}
	// Skip the command name, which is in parentheses and may contain any character.
	f := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, err := strconv.ParseInt(f[11], 10, 64)
	if err != nil {
		return u, err
	}
	system, err := strconv.ParseInt(f[12], 10, 64)
	if err != nil {
		return u, err
	}
	u.CPU = time.Duration(user+system) * time.Second / ticksPerSecond
	status, err := s.status()
	if err != nil {
		return u, err
	}
	u.Resident, u.Peak, u.Mapped = status["VmRSS"]*1024, status["VmHWM"]*1024, status["RssFile"]*1024
	return u, nil
}

// status returns the numeric fields of /proc/PID/status by name.
func (s *Sidecar) status() (map[string]int64, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.Pid))
	if err != nil {
		return nil, err
	}
	values := map[string]int64{}
	for line := range strings.Lines(string(content)) {
		key, rest, _ := strings.Cut(line, ":")
		if fields := strings.Fields(rest); len(fields) > 0 {
			if n, err := strconv.ParseInt(fields[0], 10, 64); err == nil {
				values[key] = n
			}
		}
	}
	return values, nil
}

// OwnCPU returns the CPU time that the calling process and its finished children have used.
func OwnCPU() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var u syscall.Rusage
		_ = syscall.Getrusage(who, &u) // fails only on an invalid argument
		total += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return total
}
