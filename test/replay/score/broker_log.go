package score

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// withBrokerLog is the full mode with the brokers' application logs. It has its own table, because some recordings lack them.
var withBrokerLog = mode{name: "brokerLog", level: "full", readsLogs: true}

const brokerLogHeading = " SCENARIOS WITH BROKER LOGS"

// writeLogs appends each recorded line to a file at the line's time, which must be in UTC, until stop is called.
func writeLogs(t *testing.T, logs [][]byte) (paths []string, stop func()) {
	const layout = "[2006-01-02 15:04:05,000]"
	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	for _, log := range logs {
		file, err := os.Create(filepath.Join(t.TempDir(), "server.log"))
		require.NoError(t, err)
		paths = append(paths, file.Name())
		writing.Go(func() {
			defer file.Close()
			for line := range bytes.Lines(log) {
				at, err := time.Parse(layout, string(line[:min(len(line), len(layout))]))
				if err == nil && pause.For(ctx, time.Until(at)) != nil {
					return
				}
				_, err = file.Write(line)
				assert.NoError(t, err)
			}
		})
	}
	return paths, func() { cancel(); writing.Wait() }
}

// certainty counts a scenario's classic rebalances.
type certainty struct {
	all, certain int
	// graded counts the certain ones that started after the fault, because the truth omits the others.
	graded int
	// wrong describes the graded ones whose first cause is not in the truth.
	wrong []string
}

func (j *judge) countClassicRebalances() {
	for _, r := range j.rebalances.Rebalances {
		if r.Type != "classic" {
			continue
		}
		if j.classic.all++; len(r.Causes) == 0 || r.Causes[0].Confidence != "certain" {
			continue
		}
		j.classic.certain++
		start := timeOf(r.StartedAt)
		if r.DurationMs != nil {
			start = start.Add(-time.Duration(*r.DurationMs) * time.Millisecond)
		}
		if c := j.claimOf(&r.Causes[0]); !j.Began.IsZero() && start.After(j.Began) && c.isExplanation {
			if j.classic.graded++; !j.isTrue(c.term) {
				j.classic.wrong = append(j.classic.wrong, r.Causes[0].Summary)
			}
		}
	}
}

// writeBrokerLog compares the scenarios that have the brokers' logs with and without them.
func (b Board) writeBrokerLog(w io.Writer) {
	logged, columns := maps.Clone(b), []mode{modes[0], withBrokerLog}
	maps.DeleteFunc(logged, func(_ string, grades map[string]grade) bool { return grades[withBrokerLog.name].truth == nil })
	count := func(title string, in func(grade) int) {
		writeRow(w, columns, title, func(mode string) any { return logged.sum(mode, in) })
	}
	fmt.Fprintln(w)
	logged.writeTotals(w, columns, brokerLogHeading)
	count("pages", func(g grade) int { return g.pages })
	count("classic rebalances", func(g grade) int { return g.classic.all })
	count("with a certain cause", func(g grade) int { return g.classic.certain })
	count("certain and graded", func(g grade) int { return g.classic.graded })
	count("certain and wrong", func(g grade) int { return len(g.classic.wrong) })
	for _, id := range slices.Sorted(maps.Keys(logged)) {
		if b[id][modes[0].name].verdict != b[id][withBrokerLog.name].verdict {
			writeRow(w, columns, id, func(mode string) any { return b[id][mode].verdict })
		}
	}
}
