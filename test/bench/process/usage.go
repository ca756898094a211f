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

// Usage is the resource usage of a process, or of a supervisor and its worker together. Sizes are in bytes, and count
// the pages of the binary that both processes map once.
type Usage struct {
	CPU      time.Duration // cumulative CPU time
	Resident int64         // current resident memory
	Peak     int64         // peak resident memory
	Mapped   int64         // the part of Resident that is mapped from files, mostly from the binary; the rest is anonymous
	PeakSum  int64         // the sum of each process's peak RSS, which counts shared pages twice
}

// Usage returns the sidecar's resource usage so far. A supervised sidecar must not share its binary with other sidecars,
// because all shared pages are attributed to its worker.
func (s *Sidecar) Usage() (Usage, error) {
	first, err := usageOf(s.Pid)
	if err != nil {
		return first, err
	}
	worker, err := s.Worker()
	if err != nil || worker == s.Pid {
		return first, err
	}
	pages, err := procFields(s.Pid, "smaps_rollup")
	if err != nil {
		return first, err
	}
	shared := (pages["Shared_Clean"] + pages["Shared_Dirty"]) * 1024
	u, err := usageOf(worker)
	u.CPU += first.CPU
	u.Resident += first.Resident - shared
	u.Peak += first.Peak - shared
	u.Mapped += first.Mapped - shared
	u.PeakSum += first.Peak
	return u, err
}

// Worker returns the process ID of the supervisor's child, or Pid if there is no child.
func (s *Sidecar) Worker() (int, error) {
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", s.Pid))
	if err != nil || len(children) == 0 {
		return s.Pid, err
	}
	return strconv.Atoi(string(bytes.TrimSpace(children)))
}

func usageOf(pid int) (u Usage, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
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
	status, err := procFields(pid, "status")
	if err != nil {
		return u, err
	}
	u.Resident, u.Peak, u.Mapped = status["VmRSS"]*1024, status["VmHWM"]*1024, status["RssFile"]*1024
	u.PeakSum = u.Peak
	return u, nil
}

// procFields returns the numeric fields of a file in /proc/PID by name.
func procFields(pid int, file string) (map[string]int64, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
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
