package supervisor

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"strconv"
	"strings"
	"syscall"
)

// observed is what the supervisor saw of the container's memory while one child ran.
type observed struct {
	before, peak, after memory
	// preempted is true if the supervisor killed the child for its memory usage.
	preempted bool
}

// explain determines why a child stopped.
func (o *observed) explain(e exit) Failure {
	f := Failure{Cause: Memory, MemoryLimit: o.before.limit}
	killedByKernel := e.signal == syscall.SIGKILL && o.after.oomKills > o.before.oomKills
	switch {
	case o.preempted:
		f.Detail = "stopped before the container reached its memory limit"
		f.MemoryLimit, f.MemoryNeeded = o.peak.limit, max(o.peak.limit, o.peak.used+reserve(o.peak.limit))
	case isOutOfMemory(e.fatal):
		f.Detail, f.MemoryNeeded = e.fatal, o.before.limit
	case killedByKernel:
		// The node may have run out of memory instead of the container, so the limit is no lower bound.
		f.Detail, f.MemoryNeeded = "killed by the kernel's OOM killer", o.peak.used
	case e.signal != 0:
		f.Cause, f.Detail = Signal, "signal "+strconv.Itoa(int(e.signal))
	default:
		f.Cause, f.Detail = Crash, cmp.Or(e.fatal, "exit code "+strconv.Itoa(e.code))
	}
	return f
}

func isOutOfMemory(fatal string) bool {
	return strings.Contains(fatal, "out of memory") || strings.Contains(fatal, "cannot allocate memory")
}

// maxDetail limits the length of a fatal error, in bytes.
const maxDetail = 120

// relay copies a child's standard error to w, and returns the first reason that the Go runtime gave for aborting. That
// text is the only way to distinguish a failed allocation from other fatal errors, which all exit with code 2. It omits
// the goroutine dump after a failed allocation, which says nothing about the cause.
func relay(w io.Writer, r io.Reader) (fatal string) {
	lines := bufio.NewReaderSize(r, 16<<10)
	for startsLine := true; ; {
		line, err := lines.ReadSlice('\n')
		if !isOutOfMemory(fatal) {
			_, _ = w.Write(line) // the child must not block if the log is gone
		}
		switch {
		case fatal != "" || !startsLine:
		case bytes.HasPrefix(line, []byte("fatal error: ")):
			fatal = string(bytes.TrimSpace(line[:min(len(line), maxDetail)]))
		case bytes.HasPrefix(line, []byte("panic: ")):
			fatal = "unrecovered panic" // the value may contain data from Kafka, and /readyz is public
		}
		if startsLine = err == nil; !startsLine && err != bufio.ErrBufferFull {
			return fatal
		}
	}
}
