//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/live/jaeger"
)

// TestPanics runs a sidecar process in which explain, lag and export always panic for one group each, and the health
// check always panics. The process stays up and serves the other groups, and its store opens afterwards.
func TestPanics(t *testing.T) {
	parallel(t)
	if !hasNewest(t) {
		return
	}
	s := &tracing{stage: newStage(newWorld(t, realkafka.Config{Version: jvm.Newest, Controllers: 1, Brokers: 1})), kraftside: build(t)}
	inExplain, inLag, inExport, healthy := idIn(0, "explain"), idIn(1, "lag"), idIn(1, "export"), idIn(1, "healthy")
	recorder, dir := jaeger.NewRecorder(t, nil), t.TempDir()
	buggy := s.kraftside.with(fmt.Sprintf("INJECT_PANICS=explain=%s,lag=%s,export=%s,health", inExplain, inLag, inExport))
	sidecar := s.export(t, buggy, dir, "http", recorder.URL)
	prints := func(code int, command string, want ...string) {
		t.Helper()
		eventually(t, command, func() error { return s.kraftside.prints(sidecar, code, command, want...) })
	}
	prints(6, "status", "internal error in the cluster health check")

	s.create(t, "orders", []int32{1})
	var committed kadm.Offsets
	committed.AddOffset("orders", 0, 0, -1)
	for _, id := range []string{healthy, inLag, inExport, inExplain} {
		eventually(t, "commit for "+id, func() error { return s.admin.CommitAllOffsets(within(t), id, committed) })
		g := &autoMember{kind: groups.Consumer, id: id, topics: []string{"orders"}, member: "member", coordinator: -1}
		eventually(t, "a member joins "+id, func() error { return (&autoMembers{w: s.world, last: map[string]error{}}).beat(within(t), g) })
	}
	require.NoError(t, s.produce(t, "orders"))

	for _, component := range []string{"groups", "lag", "export", "health"} {
		eventually(t, component+" is quarantined", func() error {
			return sidecar.serves("/metrics", fmt.Sprintf(`kraftside_quarantined{component=%q,kafka_cluster=%q} 1`, component, clusterName))
		})
	}
	quarantined := "internal error in the analysis of __consumer_offsets partition 0"
	prints(6, "explain "+inExplain, quarantined)
	prints(6, "status", quarantined, "lag tracking for one group", "rebalance export for one group", "cluster health check")
	prints(0, "groups "+inLag, "not known: internal error in lag tracking")
	for _, id := range []string{healthy, inExport} {
		prints(0, "explain --last 2 "+id, "joined")
		prints(0, "groups "+id+" -o json", `"messages": 1`)
	}
	eventually(t, "the other groups are exported", func() error {
		if len(sentOf(t, recorder, healthy).spans) == 0 || len(sentOf(t, recorder, inLag).spans) == 0 {
			return errors.New("a trace is missing")
		}
		return nil
	})
	require.Empty(t, sentOf(t, recorder, inExport).spans)
	require.NoError(t, sidecar.serves("/healthz", `"healthy":true`))
	require.NoError(t, sidecar.serves("/readyz", `"ready":false`, "internal error in the analysis"))
	require.Equal(t, 8, strings.Count(sidecar.Log(), "recovered from a panic"), "two per injection point")
	require.Error(t, sidecar.serves("/readyz", inLag), "the endpoint needs no authentication, so it must not name any group")
	require.Regexp(t, inExplain+`\\", offset \d+`, sidecar.Log())
	require.Contains(t, sidecar.Log(), "rebalance.(*Explainer).try", "the log contains the stack trace")
	sidecar.stop(t)

	sidecar = s.export(t, s.kraftside, dir, "http", recorder.URL)
	for _, id := range []string{healthy, inLag, inExport, inExplain} {
		prints(0, "explain --last 2 "+id, "joined")
	}
	eventually(t, "the sidecar is ready", func() error { return sidecar.serves("/readyz", `"ready":true`) })
	require.NotContains(t, sidecar.Log(), "store set aside")
	require.NotContains(t, sidecar.Log(), "cannot read the store, rebuilding state")
	sidecar.stop(t)

	t.Run("runbook for an unreachable quorum", s.metadataTailStopped)
}

// prints runs a command against a sidecar, and checks its exit code and that its output contains every phrase.
func (p program) prints(sidecar *child, code int, command string, phrases ...string) error {
	address, err := sidecar.Address()
	if err != nil {
		return err
	}
	cmd := exec.Command(p.path, strings.Fields(command)...)
	cmd.Env = append(os.Environ(), "KRAFTSIDE_SERVER=http://"+address)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		return fmt.Errorf("want exit code %d, got %v:\n%s", code, err, out)
	}
	return containsAll(string(out), phrases)
}

// serves checks that the response for path contains every phrase, regardless of the status code.
func (c *child) serves(path string, phrases ...string) error {
	address, err := c.Address()
	if err != nil {
		return err
	}
	body, err := read("http://" + address + path)
	if err != nil {
		return err
	}
	return containsAll(body, phrases)
}

// containsAll returns an error unless text contains every phrase, regardless of line wrapping.
func containsAll(text string, phrases []string) error {
	unwrapped := strings.Join(strings.Fields(text), " ")
	for _, phrase := range phrases {
		if !strings.Contains(unwrapped, phrase) {
			return fmt.Errorf("no %q in:\n%s", phrase, text)
		}
	}
	return nil
}
