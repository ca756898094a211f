package hostwatch

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/kraftside/kraftside/internal/facts/signals"
)

// fileID identifies a file.
type fileID struct {
	device device
	inode  uint64
}

// process is the broker's process.
type process struct {
	procfs.Proc
	root string
	// startTime distinguishes it from a later process with the same ID.
	startTime uint64
	// periods and throttled are the last counts of its cgroup's CPU periods, or 0.
	periods, throttled uint64
	fileScans          paced // before Linux 6.2, counting the files lists them
}

// findProcess returns the process that has locked a log directory, as a running broker does, or nil. /proc/locks omits the processes of
// other PID namespaces.
func findProcess(root string, dirs []string) *process {
	fs, err := procfs.NewFS(filepath.Join(root, "proc"))
	if err != nil {
		return nil
	}
	locks, _ := os.ReadFile(filepath.Join(root, "proc", "locks")) // without the file, no process is found
	for _, dir := range dirs {
		file, err := identify(filepath.Join(dir, ".lock"))
		if err != nil {
			continue
		}
		proc, err := fs.Proc(holderOf(string(locks), file))
		if err != nil {
			continue
		}
		if stat, err := proc.Stat(); err == nil {
			return &process{Proc: proc, root: root, startTime: stat.Starttime}
		}
	}
	return nil
}

// holderOf returns the process that holds a POSIX lock on a file, or 0. A line reads "1: POSIX ADVISORY WRITE 17198 fe:00:1025 0 EOF".
func holderOf(locks string, file fileID) (pid int) {
	name := fmt.Sprintf("%02x:%02x:%d", file.device.major, file.device.minor, file.inode)
	for line := range strings.Lines(locks) {
		if fields := strings.Fields(line); len(fields) > 5 && fields[1] == "POSIX" && fields[5] == name {
			pid, _ = strconv.Atoi(fields[4]) // 0 after an error
			break
		}
	}
	return max(pid, 0)
}

// read returns nil if p is nil or the process has exited, and otherwise a list that may be empty.
func (p *process) read(now time.Time) []signals.Value {
	if p == nil {
		return nil
	}
	if stat, err := p.Stat(); err != nil || stat.Starttime != p.startTime || stat.State == "Z" {
		return nil
	}
	values := []signals.Value{}
	if share, isKnown := p.throttling(); isKnown {
		values = append(values, signals.Value{Kind: signals.CPUThrottling, Value: share})
	}
	return append(values, p.fileScans.read(now, p.openFiles)...)
}

func (p *process) openFiles() []signals.Value {
	files, err := p.FileDescriptorsLen()
	if err != nil {
		return nil
	}
	open := signals.Value{Kind: signals.OpenFiles, Value: float64(files)}
	if limits, err := p.Limits(); err == nil && limits.OpenFiles != math.MaxUint64 {
		open.Limit = float64(limits.OpenFiles)
	}
	return []signals.Value{open}
}

// throttling returns the share of the CPU periods since the last call in which the process's cgroup ran out of quota. It is unknown for a
// cgroup without a quota of its own, which counts no periods.
func (p *process) throttling() (share float64, isKnown bool) {
	stat, _ := os.ReadFile(p.cpuStatPath()) // without the file, the counts are 0
	periods, throttled := p.periods, p.throttled
	p.periods, p.throttled = counter(string(stat), "nr_periods"), counter(string(stat), "nr_throttled")
	if periods == 0 || p.periods <= periods || p.throttled < throttled {
		return 0, false
	}
	return min(1, float64(p.throttled-throttled)/float64(p.periods-periods)), true
}

// cpuStatPath returns "" if the process's cgroup is outside this process's cgroup namespace.
func (p *process) cpuStatPath() (path string) {
	cgroups, _ := p.Cgroups() // without them, there is no path
	for _, c := range cgroups {
		isV1, isV2 := slices.Contains(c.Controllers, "cpu"), c.HierarchyID == 0
		switch {
		case !filepath.IsLocal("." + c.Path):
		case isV1: // on a host with both versions, the controller belongs to version 1
			return filepath.Join(p.root, "sys/fs/cgroup/cpu", c.Path, "cpu.stat")
		case isV2:
			path = filepath.Join(p.root, "sys/fs/cgroup", c.Path, "cpu.stat")
		}
	}
	return path
}

// counter returns the value of a key in a cgroup file, or 0.
func counter(file, key string) (value uint64) {
	for line := range strings.Lines(file) {
		if text, isKey := strings.CutPrefix(line, key+" "); isKey {
			value, _ = strconv.ParseUint(strings.TrimSpace(text), 10, 64) // 0 after an error
		}
	}
	return value
}
