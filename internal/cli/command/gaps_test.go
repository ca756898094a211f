package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

// follower is a sidecar that has followed a recording from its beginning.
type follower struct {
	*simSidecar
	// rebalances holds the last state of each rebalance, newest first, and ids holds their identities.
	rebalances []api.Rebalance
	ids        map[string]rebalance.ID
}

func follow(t *testing.T, p *simPlan) *follower {
	f, states := &follower{ids: make(map[string]rebalance.ID)}, make(map[rebalance.ID]*rebalance.Rebalance)
	f.simSidecar = startSimSidecar(t, p, func(r *rebalance.Rebalance) { states[r.ID] = r })
	f.run(func() {})
	f.Finish()
	for id, r := range states {
		f.rebalances, f.ids[id.String()] = append(f.rebalances, convert.Rebalance(f.View(), r)), id
	}
	f.rebalances = merge.Rebalances(f.rebalances)
	return f
}

// followFrozen follows a recording on a broker that freezes after the batch of rebalance from, and resumes when the
// leader has compacted the partition up to the batch of rebalance to.
func followFrozen(t *testing.T, r *simRecording, from, to rebalance.ID) *follower {
	p, log := fullPlan(r, 0), r.offsets[from.Partition]
	after := func(offset kafka.Offset) int {
		return 1 + slices.IndexFunc(log, func(b simBatch) bool { return b.NextOffset() > offset })
	}
	read := after(from.Offset)
	log = slices.Concat(log[:read], compactLog(log[read:], after(to.Offset)-read, false))
	p.logs.offsets[from.Partition], p.offsetsEnd[from.Partition] = log, len(log)
	return follow(t, p)
}

// serve returns the URL of an HTTP server for the sidecar.
func (f *follower) serve(t *testing.T) string {
	handler, err := web.New(web.Options{
		View: f.View, Tallies: f.Tallies, ClusterID: func() string { return "" }, Now: f.clock,
		Access: web.Access{AllowAnonymous: true},
	})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// byGroup returns the rebalances of each group, oldest first.
func (f *follower) byGroup() map[string][]api.Rebalance {
	all := make(map[string][]api.Rebalance)
	for _, r := range slices.Backward(f.rebalances) {
		all[r.Group] = append(all[r.Group], r)
	}
	return all
}

const scenarioRecordings = "../../../test/live/e2e/testdata/recordings/"

func readRecording(t *testing.T, file string) *simRecording {
	return &simRecording{simLogs: readSimLogs(t, file), name: file}
}

// Kafka's own epoch jumps, such as the first epoch of a group, conversions and interrupted generations, are not gaps.
func TestGapsAbsentFromCompleteLogs(t *testing.T) {
	files, err := filepath.Glob(scenarioRecordings + "*.zip")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range append(sampling.Pick(files, files[:1]), sixGroupsRecording, "testdata/reports.zip") {
		f := follow(t, fullPlan(readRecording(t, file), 0))
		assert.Empty(t, merge.FindGaps(f.rebalances), file)
		server := f.serve(t)
		for group := range f.byGroup() {
			var got api.Rebalances
			o := runLine("explain -o json --server " + server + " " + group)
			require.NoError(t, json.Unmarshal([]byte(o.stdout), &got), o.stderr)
			assert.Empty(t, got.Gaps, "%s: %s", file, group)
		}
		for _, r := range f.rebalances {
			assert.False(t, r.RecordsMissing, "%s: %s", file, describeRebalance(&r))
		}
	}
}

// For every group, a broker freezes during the first rebalance and misses the second.
func TestGapsAfterCompaction(t *testing.T) {
	types := make(map[string]bool)
	for _, file := range []string{scenarioRecordings + "causes-4.4.0.zip", sixGroupsRecording} {
		recording := readRecording(t, file)
		full := follow(t, fullPlan(recording, 0))
		for group, list := range full.byGroup() {
			if len(list) < 3 || list[0].Type != list[2].Type || list[2].Epoch <= list[1].Epoch {
				continue
			}
			types[list[0].Type] = true
			t.Run(group, func(t *testing.T) {
				poor := followFrozen(t, recording, full.ids[list[0].ID], full.ids[list[2].ID])
				got := poor.byGroup()[group]
				require.Equal(t, []api.Gap{
					{Group: group, Type: list[0].Type, FromEpoch: list[0].Epoch + 1, ToEpoch: list[2].Epoch - 1},
				}, merge.FindGaps(merge.Rebalances(got)))
				spanning := got[1]
				require.Equal(t, list[2].ID, spanning.ID)
				assert.True(t, spanning.RecordsMissing)
				assert.Equal(t, "unknown", spanning.Causes[0].Kind)
				assert.Nil(t, spanning.DurationMs)
				assert.Nil(t, spanning.Cost)
				checkAgainstFull(t, poor, full)
				assert.Equal(t, full.rebalances, merge.Rebalances(poor.rebalances, full.rebalances))
			})
		}
	}
	require.Equal(t, []string{"classic", "consumer", "share", "streams"}, slices.Sorted(maps.Keys(types)))
}

// checkAgainstFull checks that poor claims no certain cause, duration or outcome that the full input contradicts.
func checkAgainstFull(t *testing.T, poor, full *follower) {
	for _, r := range poor.rebalances {
		i := slices.IndexFunc(full.rebalances, func(o api.Rebalance) bool { return o.ID == r.ID })
		require.GreaterOrEqual(t, i, 0, describeRebalance(&r))
		want := &full.rebalances[i]
		if !r.RecordsMissing {
			assert.Equal(t, want.DurationMs, r.DurationMs, describeRebalance(&r))
			assert.Equal(t, want.SupersededBy, r.SupersededBy, describeRebalance(&r))
		}
		for _, c := range r.Causes {
			proven := slices.ContainsFunc(want.Causes, func(o api.Cause) bool { return claimOf(&o) == claimOf(&c) })
			assert.True(t, proven || c.Confidence != "certain", "%s: %s", describeRebalance(&r), c.Summary)
		}
	}
}

func TestGapsInCommands(t *testing.T) {
	recording := readRecording(t, sixGroupsRecording)
	full := follow(t, fullPlan(recording, 0))
	list := full.byGroup()["payments"]
	frozen := func(from, to int) string {
		return followFrozen(t, recording, full.ids[list[from].ID], full.ids[list[to].ID]).serve(t)
	}
	gap := func(from, to int) []api.Gap {
		return []api.Gap{{Group: "payments", Type: list[0].Type, FromEpoch: list[from].Epoch, ToEpoch: list[to].Epoch}}
	}
	run := func(line string) string {
		o := runLine(line + " --since 2020-01-01")
		require.Contains(t, []cli.Code{cli.OK, cli.Incomplete}, o.code, o.stderr)
		return o.stdout
	}
	poor := frozen(0, 3)
	for _, command := range []string{"explain payments", "history --group payments", "history"} {
		command += " --server " + poor
		for peer, want := range map[string][]api.Gap{
			"": gap(1, 2), frozen(0, 3): gap(1, 2), frozen(1, 4): gap(2, 2), full.serve(t): {},
		} {
			var got api.Rebalances
			line := fmt.Sprint(command, " -o json --server ", cmp.Or(peer, poor))
			require.NoError(t, json.Unmarshal([]byte(run(line)), &got))
			assert.Equal(t, want, slices.DeleteFunc(got.Gaps, func(g api.Gap) bool { return g.Group != "payments" }), line)
		}
		text := run(command + " -o wide")
		assert.Contains(t, text, fmt.Sprintf("%d to %d of payments were not observed", list[1].Epoch, list[2].Epoch))
		assert.Contains(t, text, "duration unknown (records are missing)")
	}
}

// A group that is created while the broker is frozen first appears with a high epoch.
func TestGapsBeforeFirstRebalance(t *testing.T) {
	recording := readRecording(t, sixGroupsRecording)
	full := follow(t, fullPlan(recording, 0))
	third := full.byGroup()["payments"][2]
	id := full.ids[third.ID]
	log := recording.offsets[id.Partition]
	log = compactLog(log, 1+slices.IndexFunc(log, func(b simBatch) bool {
		return slices.ContainsFunc(b.records, func(r recordbatch.Record) bool { return r.Offset == id.Offset })
	}), false)
	p := fullPlan(recording, 0)
	p.logs.offsets[id.Partition], p.offsetsEnd[id.Partition] = log, len(log)
	gaps := func() []api.Gap { return merge.FindGaps(merge.Rebalances(follow(t, p).byGroup()["payments"])) }
	require.Equal(t, []api.Gap{{Group: "payments", Type: third.Type, FromEpoch: 1, ToEpoch: third.Epoch - 1}}, gaps())
	_, p.start = recording.span()
	require.Empty(t, gaps(), "a sidecar that starts later has a shorter history, but no gap")
}

// The old coordinator's sidecar stops reading during a rebalance. The new one has lost its store, and loads a compacted log.
func TestGapsAfterNewestRebalance(t *testing.T) {
	recording := readRecording(t, sixGroupsRecording)
	full := follow(t, fullPlan(recording, 0))
	list := full.byGroup()["payments"]
	interrupted, current := list[1], list[len(list)-1]
	id := full.ids[interrupted.ID]
	log := recording.offsets[id.Partition]

	p := fullPlan(recording, 0)
	read := 1 + slices.IndexFunc(log, func(b simBatch) bool { return b.NextOffset() > id.Offset })
	p.logs.offsets[id.Partition], p.offsetsEnd[id.Partition] = log[:read], read
	stopped := follow(t, p)
	require.Nil(t, stopped.byGroup()["payments"][1].CompletedAt)

	p, log = fullPlan(recording, 0), compactLog(log, len(log), false)
	p.logs.offsets[id.Partition], p.offsetsEnd[id.Partition] = log, len(log)
	_, p.start = recording.span()
	wiped := follow(t, p)
	require.Empty(t, wiped.byGroup()["payments"])

	explain, peer := "explain payments --server "+wiped.serve(t)+" --server ", stopped.serve(t)
	assert.Contains(t, strings.Join(strings.Fields(runLine(explain+peer).stdout), " "), "Later rebalances were not observed.")
	text := runLine(explain + peer + " --last 1").stdout
	assert.Contains(t, text, fmt.Sprintf("%d to %d of payments were not observed", interrupted.Epoch+1, current.Epoch))
	assert.Contains(t, text, "duration unknown (records are missing)")
	assert.NotContains(t, text, "in progress")

	text = runLine(explain + full.serve(t) + " --last 1").stdout
	assert.Contains(t, text, current.Causes[0].Summary)
	assert.NotContains(t, text, "not observed")
}
