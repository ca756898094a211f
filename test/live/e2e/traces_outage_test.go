//go:build e2e && unix

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/live/jaeger"
)

const (
	awayFor    = time.Minute
	awayGroups = 4
	awayCycles = 20 // join and leave cycles per group
	// mostGrowth is the allowed growth of a sidecar's resident memory during the outage, in bytes. The garbage
	// collector and Pebble alone move it by about 20 MB.
	mostGrowth = 64 << 20
)

// outage is a scenario with two sidecars. One exports to a Jaeger that is down for a minute. The other exports to a
// receiver that accepts connections but stops responding for half of that time.
type outage struct {
	*tracing
	jaeger          *jaeger.Server
	recorder        *jaeger.Recorder
	dir             string
	refused, silent *child
	scenes          []*scene
	members         []*manualMember
	began           time.Time
}

// receiverDown rebalances groups for a minute while the receivers are unavailable. The sidecars must keep working
// without growing in memory, and every rebalance must arrive afterward.
func (s *tracing) receiverDown(t *testing.T) {
	o := &outage{tracing: s, jaeger: jaeger.New(t), recorder: jaeger.NewRecorder(t, nil), dir: t.TempDir()}
	o.jaeger.Start()
	o.start(t)
	o.silent = s.export(t, s.kraftside.with("OTEL_EXPORTER_OTLP_TIMEOUT=2000"), t.TempDir(), "http", o.recorder.URL)
	for i := range awayGroups {
		c := s.scene(t, fmt.Sprintf("away-%d", i), groups.Consumer)
		c.create("orders", 2)
		first := c.manualMember("a", "orders")
		first.beat()
		c.settle(first)
		o.scenes, o.members = append(o.scenes, c), append(o.members, first)
		o.awaitTraces(t, o.refused, o.jaeger, c.group, 1, o.members...)
	}
	o.jaeger.Stop()
	o.began = time.Now()
	before := rss(t, o.refused)
	var rebalancing sync.WaitGroup
	for i := range o.scenes {
		rebalancing.Go(func() { o.rebalance(i) })
	}
	o.until(t, awayFor/2)
	o.recorder.Answer(func(ctx context.Context, _ jaeger.Request) bool {
		<-ctx.Done()
		return false
	})
	o.until(t, awayFor*4/5)
	o.requireKeepsRunning(t, before)
	rebalancing.Wait()
	o.until(t, awayFor)
	o.jaeger.Start()
	o.recorder.Answer(nil)
	back := time.Now()
	o.requireAll(t)
	t.Logf("all traces arrived %.1f s after Jaeger restarted", time.Since(back).Seconds())
	require.Equal(t, 1, strings.Count(o.silent.Log(), "rebalances cannot be exported"), o.silent.Log())
	o.refused.stop(t)
	o.silent.stop(t)
}

// start starts the sidecar whose receiver refuses connections.
func (o *outage) start(t *testing.T) {
	o.refused = o.export(t, o.kraftside.with("OTEL_LOGS_EXPORTER=none"), o.dir, "http", o.jaeger.HTTP)
}

func (o *outage) until(t *testing.T, since time.Duration) { pause(t, time.Until(o.began.Add(since))) }

// rebalance makes a member join and leave group i repeatedly throughout the outage.
func (o *outage) rebalance(i int) {
	c, first := o.scenes[i], o.members[i]
	for n := range awayCycles {
		o.until(c.t, awayFor*time.Duration(n)/awayCycles)
		second := c.manualMember("b", "orders")
		second.beat()
		c.settle(first, second)
		second.leave()
		c.settle(first)
	}
}

// requireKeepsRunning checks that during the outage the sidecar tracks every rebalance, logs the export failure only
// once, and does not grow in memory. It then kills and restarts the sidecar.
func (o *outage) requireKeepsRunning(t *testing.T, before int64) {
	eventually(t, "many rebalances are pending", func() error {
		n, err := metric(t, o.refused, "kraftside_otlp_pending")
		if err == nil && n != 64 {
			err = fmt.Errorf("%v", n)
		}
		return err
	})
	address, err := o.refused.Address()
	require.NoError(t, err)
	n := 0
	for _, c := range o.scenes {
		known, err := o.log.bumps(c.group)
		require.NoError(t, err)
		n += len(known)
		eventually(t, "the sidecar keeps tracking rebalances", func() error {
			if all := rebalances(t, address, c.group); len(all) < len(known) {
				return fmt.Errorf("got %d rebalances, want %d", len(all), len(known))
			}
			return nil
		})
	}
	now := rss(t, o.refused)
	require.Less(t, now, before+mostGrowth)
	require.Equal(t, 1, strings.Count(o.refused.Log(), "rebalances cannot be exported"), o.refused.Log())
	t.Logf("resident memory went from %d MB to %d MB with %d pending rebalances", before>>20, now>>20, n-awayGroups)
	o.refused.kill(t)
	o.start(t)
}

// requireAll checks that every rebalance arrived with exactly the expected spans.
func (o *outage) requireAll(t *testing.T) {
	traces, spans, again := 0, 0, 0
	for _, c := range o.scenes {
		all := o.over(t, c.group, 1+2*awayCycles)
		o.awaitTraces(t, o.refused, o.jaeger, c.group, len(all), o.members...)
		eventually(t, "the other receiver has received everything", func() error {
			for _, h := range o.members {
				h.beat()
			}
			if got := sentOf(t, o.recorder, c.group); len(got.spans) < len(all) || len(got.logs) < len(all) {
				return fmt.Errorf("got %d traces and %d log records, want %d", len(got.spans), len(got.logs), len(all))
			}
			return nil
		})
		shown, got := o.traces(t, o.jaeger, c.group), sentOf(t, o.recorder, c.group)
		require.Len(t, got.spans, len(all))
		for _, b := range all {
			w := b.trace("")
			requireTrace(t, w, shown[w.id])
			require.True(t, got.has(w), w.identity())
			require.Len(t, got.spans[w.id], len(w.spans))
			spans += len(w.spans)
		}
		traces, again = traces+len(all), again+got.again
	}
	require.Positive(t, again)
	t.Logf("%d rebalances, one trace each, with %d distinct spans; %d requests to the unresponsive receiver were retried", traces, spans, again)
}

// rss returns a sidecar's resident memory in bytes.
func rss(t *testing.T, c *child) int64 {
	t.Helper()
	out, err := exec.CommandContext(within(t), "ps", "-o", "rss=", "-p", strconv.Itoa(c.Pid)).Output()
	require.NoError(t, err)
	kilobytes, err := strconv.ParseInt(strings.TrimSpace(string(out)), 10, 64)
	require.NoError(t, err)
	return kilobytes << 10
}
