package command

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

// TestBackfillSimulation gives a sidecar compacted and truncated logs of a real cluster, and then lets it copy from a
// peer that read everything. It must end up with the peer's history, keep it across a restart, and report none of it
// as new. Copying in the other direction must not change the peer.
func TestBackfillSimulation(t *testing.T) {
	copies := 0
	for _, recording := range loadRecordings(t) {
		peer := runToEnd(t, fullPlan(recording, 0), nil)
		want := historyOf(peer.View())
		for seed := range sampling.Pick[uint64](8, 2) {
			t.Run(fmt.Sprint(recording.name, seed), func(t *testing.T) {
				p := fullPlan(recording, seed)
				p.drawMetadata(false)
				p.metadataEnd, p.restarts = len(p.logs.metadata), 1
				for _, number := range p.logs.partitions() {
					p.drawPartition(number, false)
					p.offsetsEnd[number] = len(p.logs.offsets[number])
				}
				reported := 0
				s := runToEnd(t, p, func(*rebalance.Rebalance) { reported++ })
				require.Zero(t, peer.backfillFrom(s), "%s", p.notes)

				reported = 0
				copies += s.backfillFrom(peer)
				require.Zero(t, reported)
				require.Zero(t, s.backfillFrom(peer), "a second round has nothing to copy")
				got := historyOf(s.View())
				require.Empty(t, without(got.rebalances, want.rebalances), "differ from the peer's: %s", p.notes)
				require.Empty(t, without(want.rebalances, got.rebalances), "missing: %s", p.notes)
				require.Equal(t, want.coverage.Partitions, got.coverage.Partitions, "%s", p.notes)
				if slices.ContainsFunc(p.logs.metadata[1:], func(b simBatch) bool { return b.snapshot != nil }) {
					require.NotNil(t, got.coverage.ChangesSince, "a hole in the middle is not filled")
				} else if len(want.changes) > 0 {
					require.Equal(t, want.coverage.ChangesSince, got.coverage.ChangesSince, "%s", p.notes)
					require.Equal(t, want.changes[len(want.changes)-1].Time, got.changes[len(got.changes)-1].Time)
				}
				s.synced = nil // not a crash
				s.restart()
				require.Equal(t, got.rebalances, historyOf(s.View()).rebalances)
				require.Equal(t, got.coverage, historyOf(s.View()).coverage)
				require.Len(t, historyOf(s.View()).changes, len(got.changes))
			})
		}
	}
	require.Greater(t, copies, sampling.Pick(100, 25), "the plans must remove history")
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(others, s) })
}

func runToEnd(t *testing.T, p *simPlan, onRebalance func(*rebalance.Rebalance)) *simSidecar {
	s := startSimSidecar(t, p, onRebalance)
	s.run(func() {})
	s.Finish()
	require.NoError(t, s.Flush())
	return s
}

// backfillFrom runs one backfill round, and returns the number of copied events.
func (s *simSidecar) backfillFrom(peer *simSidecar) int {
	metadata := s.plan.recording.metadata
	copied, err := s.Backfill(s.plan.logs.partitions(), func(request []byte) ([]byte, error) {
		return peer.ServeBackfill(1, request, time.UnixMilli(metadata[len(metadata)-1].at))
	})
	require.NoError(s.t, err)
	require.NoError(s.t, s.Flush())
	return copied
}

// simHistory is the part of a sidecar's history that does not depend on which sidecar recorded it.
type simHistory struct {
	rebalances []string // ended rebalances only
	changes    []*history.Entry
	coverage   *api.Coverage
}

func historyOf(v *pipeline.View) simHistory {
	h := simHistory{changes: slices.Collect(v.Changes(math.MaxInt64)), coverage: convert.Coverage(v, "", time.Time{})}
	for r := range v.AllRebalances() {
		if one := convert.Rebalance(v, r); !r.Open() {
			h.rebalances = append(h.rebalances, fmt.Sprint(describeRebalance(&one), r.CompletedAt, len(r.Members), claimsOf(&one)))
		}
	}
	return h
}

// The logs in this recording are compacted, and its metadata log starts with a snapshot.
func TestOutputSaysHowFarBackItKnows(t *testing.T) {
	dir := unpackRecording(t, "old-share-state-as-cause")
	run := func(args ...string) string {
		return runArgs(append(args, "--metadata-dir", dir, "--offsets-dir", dir)).stdout
	}
	const note = "may be missing from the history"
	for _, args := range [][]string{{"history"}, {"explain", "--all"}, {"explain", "mailer", "--last", "5"}, {"advise"}} {
		require.Contains(t, run(args...), note, args)
	}
	require.NotContains(t, run("explain", "mailer"), note, "the last rebalance is known")
	var h answer.History
	require.NoError(t, json.Unmarshal([]byte(run("history", "-o", "json")), &h))
	require.NotNil(t, h.CompleteSince)
	since := time.UnixMilli(int64(*h.CompleteSince)).UTC()
	require.NotContains(t, run("history", "--since", since.Add(time.Second).Format(time.RFC3339)), note)
	require.Contains(t, run("history", "--since", since.Add(-time.Second).Format(time.RFC3339)), note)
}
