package supervisor

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// MinMemoryLimit is the smallest memory limit that fits the supervisor and the standby, in bytes. The Helm chart and
// preflight reject smaller limits.
const MinMemoryLimit = 32 << 20

// LimitVariable names the environment variable that limits the worker's memory in a container without a memory limit.
// It lacks the KRAFTSIDE_ prefix, because earlier releases reject unknown variables with that prefix.
const LimitVariable = "SIDECAR_MEMORY_LIMIT"

// memory is one reading of the container's memory, in bytes.
type memory struct {
	// limit is the lower of the cgroup's limit and LimitVariable, or 0 if neither is set.
	limit int64
	// used is the cgroup's non-reclaimable memory. It is 0 unless the limit is the cgroup's, because a cgroup without a
	// limit may hold unrelated processes.
	used int64
	// oomKills counts the processes in the cgroup that the kernel has killed for lack of memory.
	oomKills int64
}

// reserve returns the part of a memory limit that a child must leave free: for the supervisor, for the kernel's own
// allocations, and for growth between two polls.
func reserve(limit int64) int64 { return max(8<<20, limit/16) }

func (m memory) headroom() int64 { return m.limit - reserve(m.limit) - m.used }

func (m memory) exhausted() bool { return m.used > 0 && m.headroom() < 0 }

const (
	minPollInterval = 10 * time.Millisecond
	maxPollInterval = time.Second
	// growthPerMillisecond is the allocation rate that polling keeps up with, in bytes. Loading a snapshot allocates
	// about half as fast, and the worker's hard limit catches faster bursts.
	growthPerMillisecond = 200 << 10
)

// pollInterval returns the delay until the next reading. A worker that is far from its limit is rarely polled.
func (m memory) pollInterval() time.Duration {
	if m.used == 0 {
		return maxPollInterval
	}
	millis := min(m.headroom()/growthPerMillisecond, maxPollInterval.Milliseconds())
	return max(time.Duration(millis)*time.Millisecond, minPollInterval)
}

// ParseLimit parses the value of LimitVariable: a number of bytes, or a size such as 384MiB or 1Gi. It returns 0 for an
// empty value.
func ParseLimit(text string) (int64, error) {
	if text = strings.TrimSpace(text); text == "" {
		return 0, nil
	}
	digits := strings.TrimRight(text, "KMGiB ")
	shift, known := map[string]uint{"": 0, "Ki": 10, "Mi": 20, "Gi": 30}[strings.Trim(text[len(digits):], "B ")]
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || !known || n <= 0 || n > unlimited>>shift {
		return 0, fmt.Errorf("%s is %.40q; expected a size such as 384MiB", LimitVariable, text)
	}
	return n << shift, nil
}
