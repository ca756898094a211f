//go:build e2e && unix

package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/live/jaeger"
	"github.com/kraftside/kraftside/web/api"
)

// soon is the --telemetry.slow-after value, after which an open rebalance is exported as incomplete.
const soon = 2 * time.Second

// killing is a scenario in which a sidecar is repeatedly killed and restarted on the same store.
type killing struct {
	*tracing
	*scene
	t        *testing.T
	recorder *jaeger.Recorder
	dir      string
	child    *child
	kills    int
}

// killed kills a sidecar while a rebalance is open, and between an export request and its response. In the end every
// span must exist exactly once, and retried requests must be byte-identical.
func (s *tracing) killed(t *testing.T) {
	j := jaeger.New(t)
	j.Start()
	k := &killing{tracing: s, t: t, scene: s.scene(t, "killed", groups.Consumer), recorder: jaeger.NewRecorder(t, j), dir: t.TempDir()}
	k.configure(map[string]string{"session.timeout.ms": "60000"})
	k.create("orders", 3)
	a, b, c := k.member("a"), k.member("b"), k.member("c")
	k.start()
	a.beat()
	b.beat()
	k.settle(a, b)

	holder, quiet := a, b // holder is the member that must revoke a partition
	if len(b.state.Topics[0].Partitions) == 2 {
		holder, quiet = b, a
	}
	holder.holds = true
	epoch := holder.state.MemberEpoch + 1
	came := accepted(k.recorder, k.group, epoch, incomplete, true)
	c.beat()
	k.beat(k.isOpen, holder, c)
	k.kill() // while the rebalance is open

	k.start()
	k.awaitThere(came, holder, c)
	quiet.beat() // so that the rebalance differs from what was exported
	k.beat(func() error { return k.hasReached(quiet) }, holder, c)
	k.kill() // before the response

	came = accepted(k.recorder, k.group, epoch, incomplete, false)
	k.start()
	k.awaitThere(came, holder, c, quiet)
	k.kill() // around the time of the response

	came = accepted(k.recorder, k.group, epoch, completion, true)
	k.start()
	holder.holds = false
	k.settle(holder, quiet, c)
	k.awaitThere(came, holder, quiet, c)
	k.kill()

	c.leave()
	epoch++
	k.beat(func() error { return k.inLog(holder) }, holder)
	came = accepted(k.recorder, k.group, epoch, incomplete, true)
	k.start()
	k.awaitThere(came, holder)
	k.kill()
	k.settle(holder, quiet) // while the sidecar is down
	came = accepted(k.recorder, k.group, epoch, completion, false)
	k.start()
	k.awaitThere(came, holder, quiet)
	k.kill()
	k.recorder.Answer(nil)
	k.start()
	k.requireAll(j, nil, []string{holder.state.MemberID})
	k.child.stop(t)
}

func (k *killing) member(id string) *manualMember {
	h := k.manualMember(id, "orders")
	h.state.RebalanceTimeoutMillis = int32((10 * time.Minute).Milliseconds())
	return h
}

func (k *killing) start() {
	k.child = k.export(k.t, k.kraftside, k.dir, "http", k.recorder.URL, "--telemetry.slow-after", soon.String())
}

func (k *killing) kill() {
	k.child.kill(k.t)
	k.kills++
}

// beat sends heartbeats until check returns nil.
func (k *killing) beat(check func() error, members ...*manualMember) {
	k.t.Helper()
	eventually(k.t, "the expected event occurs", func() error {
		for _, h := range members {
			h.beat()
		}
		return check()
	})
}

// awaitThere sends heartbeats for the members until the given channel is closed.
func (k *killing) awaitThere(came <-chan struct{}, members ...*manualMember) {
	k.t.Helper()
	k.beat(func() error {
		select {
		case <-came:
			return nil
		default:
			return fmt.Errorf("still waiting:\n%s", k.child.Log())
		}
	}, members...)
}

// newest returns the group's latest rebalance, as reported by the sidecar under test.
func (k *killing) newest() (r api.Rebalance, err error) {
	address, err := k.child.Address()
	if err != nil {
		return r, err
	}
	all, err := tryRebalances(k.t, address, k.group)
	if err != nil {
		return r, err
	}
	if len(all) == 0 {
		return r, fmt.Errorf("there is no rebalance")
	}
	return all[len(all)-1], nil
}

// isOpen returns nil if the latest rebalance has three members and a target assignment but has not completed.
func (k *killing) isOpen() error {
	r, err := k.newest()
	if err == nil && (len(r.Members) != 3 || r.CompletedAt != nil || r.TargetAt == nil) {
		err = fmt.Errorf("%s", encode(k.t, r))
	}
	return err
}

func (k *killing) hasReached(h *manualMember) error {
	r, err := k.newest()
	if err != nil {
		return err
	}
	for _, m := range r.Members {
		if m.MemberID == h.state.MemberID && m.ReconciledAt != nil {
			return nil
		}
	}
	return fmt.Errorf("%s", encode(k.t, r))
}

// inLog returns nil if the log shows that h has reached the latest epoch.
func (k *killing) inLog(h *manualMember) error {
	all, err := k.tracing.log.bumps(k.group)
	if err != nil {
		return err
	}
	if m := all[len(all)-1].members[h.state.MemberID]; m == nil || m.reached == 0 {
		return fmt.Errorf("not yet")
	}
	return nil
}

// requireAll waits for the last export and checks all traces against the log. The last two rebalances were exported as
// incomplete, and for each of them, reached lists the members that had reached the new epoch at export time.
func (k *killing) requireAll(j *jaeger.Server, reached ...[]string) {
	all := k.over(k.t, k.group, 4)
	var want []*wantTrace
	spans := 0
	for i, b := range all {
		last := i - (len(all) - len(reached))
		if last >= 0 {
			want = append(want, b.incomplete(soon.Milliseconds(), reached[last]...), b.trace(completion))
			continue
		}
		w := b.trace(completion) // on a slow machine, this one was exported as incomplete too
		if !sentOf(k.t, k.recorder, k.group).has(w) {
			w = b.trace("")
		}
		want = append(want, w)
	}
	eventually(k.t, "everything is exported", func() error {
		got := sentOf(k.t, k.recorder, k.group)
		for _, w := range want {
			if !got.has(w) || !got.logs[w.id] {
				return fmt.Errorf("%s %s is missing", w.identity(), w.state)
			}
		}
		return exportsAcknowledged(k.t, k.child)
	})
	shown, got := k.traces(k.t, j, k.group), sentOf(k.t, k.recorder, k.group)
	for _, w := range want {
		requireTrace(k.t, w, shown[w.id])
		require.Len(k.t, got.spans[w.id], len(w.spans), "spans that were sent")
		spans += len(w.spans)
	}
	require.Len(k.t, shown, len(got.spans))
	require.GreaterOrEqual(k.t, got.again, 3, "retried requests")
	k.t.Logf("%d kills, %d rebalances in %d traces with %d distinct spans; %d requests were retried with identical bytes",
		k.kills, len(all), len(got.spans), spans, got.again)
}
