package supervisor

import (
	"bytes"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// cgroupVersion names the files and statistics of the memory controller in one cgroup version.
type cgroupVersion struct {
	limitFile, eventsFile string
	// unreclaimable lists the entries of memory.stat that the kernel cannot free without swap. Page cache and the
	// reclaimable slab are omitted, because reading logs fills the container with them, harmlessly.
	unreclaimable []string
}

var (
	cgroupV1 = cgroupVersion{"memory.limit_in_bytes", "memory.oom_control", []string{"total_rss", "total_shmem"}}
	cgroupV2 = cgroupVersion{"memory.max", "memory.events", []string{
		"anon", "shmem", "kernel_stack", "pagetables", "percpu", "sock", "slab_unreclaimable",
	}}
)

// unlimited is the size from which a limit counts as absent. cgroup v1 reports no limit as almost 2^63.
const unlimited = 1 << 60

// gauge reads the memory of the supervisor's cgroup. It keeps the files open and reuses its buffer, so that polling
// does not grow the supervisor's heap.
type gauge struct {
	version             cgroupVersion
	limit, stat, events *os.File // nil if the file is unavailable
	configured          int64    // the value of LimitVariable, or 0
	buffer              [8 << 10]byte
}

// newGauge finds the process's memory cgroup in the file system below root. Without one, the gauge reports only the
// configured limit.
func newGauge(root string, configured int64) *gauge {
	g := &gauge{configured: configured}
	memberships, _ := os.ReadFile(path.Join(root, "proc/self/cgroup"))
	mounts, _ := os.ReadFile(path.Join(root, "proc/self/mountinfo"))
	dir, version := findCgroup(string(memberships), string(mounts))
	if dir == "" {
		return g
	}
	open := func(name string) *os.File {
		f, _ := os.Open(path.Join(root, dir, name)) // the root cgroup has no such files
		return f
	}
	g.version, g.limit, g.stat, g.events = version, open(version.limitFile), open("memory.stat"), open(version.eventsFile)
	return g
}

// findCgroup returns the directory of the process's memory cgroup, or "" if it is not mounted. The arguments are the
// contents of /proc/self/cgroup and /proc/self/mountinfo (see cgroups(7) and proc_pid_mountinfo(5)).
func findCgroup(memberships, mounts string) (dir string, version cgroupVersion) {
	own, isV1 := "", false
	for line := range strings.Lines(memberships) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3) // hierarchy, controllers, path
		if len(fields) == 3 && !isV1 && (fields[1] == "" || listsMemory(fields[1])) {
			own, isV1 = fields[2], fields[1] != ""
		}
	}
	fileSystem, version := "cgroup2", cgroupV2
	if isV1 {
		fileSystem, version = "cgroup", cgroupV1
	}
	for line := range strings.Lines(mounts) {
		before, after, _ := strings.Cut(line, " - ")
		mount, source := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(source) < 3 || source[0] != fileSystem || isV1 && !listsMemory(source[2]) {
			continue
		}
		// Without a cgroup namespace, a container runtime mounts only the container's subtree.
		subtree, mountPoint := unescapeMount.Replace(mount[3]), unescapeMount.Replace(mount[4])
		below, inside := strings.CutPrefix(own+"/", strings.TrimSuffix(subtree, "/")+"/")
		if inside && own != "" && !strings.Contains("/"+below, "/../") {
			dir = path.Join(mountPoint, below) // a later mount hides an earlier one
		}
	}
	return dir, version
}

// unescapeMount decodes the octal escapes of mountinfo. systemd's cgroup names can contain backslashes.
var unescapeMount = strings.NewReplacer(`\040`, " ", `\134`, `\`)

func listsMemory(controllers string) bool {
	return slices.Contains(strings.Split(controllers, ","), "memory")
}

// read takes one reading. The limit is read every time, because Kubernetes can resize a running container.
func (g *gauge) read() memory {
	m := memory{limit: g.configured, oomKills: sum(g.content(g.events), "oom_kill")}
	limit := number(g.content(g.limit))
	if binding := limit > 0 && limit < unlimited && (g.configured == 0 || limit <= g.configured); binding {
		m.limit, m.used = limit, sum(g.content(g.stat), g.version.unreclaimable...)
	}
	return m
}

// content returns the contents of f, which are valid until the next call. They are empty if f is nil or unreadable.
func (g *gauge) content(f *os.File) []byte {
	n, _ := f.ReadAt(g.buffer[:], 0)
	return g.buffer[:n]
}

// sum adds up the named values in a file of "name value" lines.
func sum(file []byte, names ...string) (total int64) {
	for line := range bytes.Lines(file) {
		name, value, _ := bytes.Cut(line, []byte(" "))
		if slices.ContainsFunc(names, func(n string) bool { return n == string(name) }) {
			total += number(value)
		}
	}
	return total
}

// number parses a decimal number. It returns 0 for other text, such as the "max" of cgroup v2.
func number(text []byte) int64 {
	if text = bytes.TrimSpace(text); len(text) == 0 || text[0] < '0' || text[0] > '9' {
		return 0 // a failed ParseInt allocates
	}
	n, _ := strconv.ParseInt(string(text), 10, 64)
	return n
}
