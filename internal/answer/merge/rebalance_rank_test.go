package merge_test

import (
	"encoding/json"
	"hash/fnv"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

const rankedAt = 10_000_000

// randomRecord returns one sidecar's record of an ended rebalance. Most fields usually have their best value, so that
// the parts with a low precedence often decide.
func randomRecord(random *rand.Rand) *rebalance.Rebalance {
	rarely := func() bool { return random.IntN(6) == 0 }
	r := &rebalance.Rebalance{
		ID: rebalance.ID{Offset: 5}, Group: "g", Type: groups.Classic, Epoch: 9, PreviousEpoch: 8, Settled: true,
		StartedAt: rankedAt, CompletedAt: rankedAt, RecordsMissing: rarely(), AfterGap: rarely(), PausesKnown: !rarely(),
	}
	if rarely() {
		r.PreviousEpoch--
	}
	if rarely() {
		r.CompletedAt, r.SupersededBy = 0, 10
	}
	if rarely() {
		r.SeenAt = rankedAt - 3000
	}
	if rarely() {
		r.Recovery = &rebalance.Recovery{State: rebalance.CaughtUp}
	}
	for len(r.Causes) == 0 || rarely() {
		c := rebalance.Cause{Kind: rebalance.MemberLeft, Confidence: rebalance.Likely, Summary: "left"}
		switch random.IntN(8) {
		case 0:
			c.Kind = rebalance.Unknown
		case 1:
			c.Confidence = rebalance.Certain
		case 2:
			c.Trigger = &rebalance.Trigger{Summary: "moved"}
		case 3, 4:
			c.Summary = "left or timed out"
		}
		r.Causes = append(r.Causes, c)
	}
	return r
}

// served returns a record as a peer or the command line receives it.
func served(t *testing.T, r *rebalance.Rebalance) (out api.Rebalance) {
	encoded, err := json.Marshal(convert.Rebalance(&pipeline.View{Image: image.Empty()}, r))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(encoded, &out))
	return out
}

// releasedDetail is Rebalance.Detail of commit 0fc29260. Peers that run it send these values, and compare them with ours.
func releasedDetail(r *rebalance.Rebalance, completeSince int64) rebalance.Detail {
	digest, triggered, reading := fnv.New32a(), false, 31
	for _, c := range r.Causes {
		digest.Write([]byte(c.Summary + string(c.Confidence)))
		if c.Trigger != nil {
			digest.Write([]byte(c.Trigger.Summary))
			triggered = true
		}
	}
	if r.ReadSince != 0 {
		reading = min(bits.Len64(uint64(max(r.StartedAt-r.ReadSince, 0)/1000)), 30)
	}
	d := int(r.PreviousEpoch)<<32 | len(r.Causes)<<22 | reading<<14 | int(digest.Sum32()&0xfff)<<2
	for bit, set := range map[int]bool{
		31: r.Settled && !r.Open(), 30: !r.RecordsMissing, 29: r.Explained(), 28: !r.AfterGap, 27: r.StartedAt >= completeSince,
		21: r.Explained() && r.Causes[0].Confidence == rebalance.Certain, 20: r.PausesKnown, 19: triggered,
		1: r.Recovery != nil && r.Recovery.State != rebalance.CatchingUp, 0: r.SeenAt > 0,
	} {
		if set {
			d |= 1 << bit
		}
	}
	return rebalance.Detail(d)
}

// replaces reports whether backfill prefers a's causes to b's, rather than only copying a's observations.
func replaces(a, b rebalance.Detail) bool { return (a &^ 3).Improves(b) }

func TestRankAgreesWithBackfill(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		records := []*rebalance.Rebalance{randomRecord(random), randomRecord(random), randomRecord(random)}
		var lists [][]api.Rebalance
		for _, r := range records {
			lists = append(lists, []api.Rebalance{served(t, r)})
		}
		joined := merge.RankOf(&merge.Rebalances(lists...)[0])
		for i, a := range records {
			for j, b := range records {
				if replaces(releasedDetail(a, 0), releasedDetail(b, 0)) {
					require.True(t, merge.RankOf(&lists[i][0]).Above(merge.RankOf(&lists[j][0])), "%+v\n%+v", a, b)
					require.False(t, merge.RankOf(&lists[j][0]).Above(merge.RankOf(&lists[i][0])), "%+v\n%+v", a, b)
					require.NotEqual(t, merge.RankOf(&lists[j][0]), joined)
				}
			}
		}
		slices.Reverse(lists)
		require.Equal(t, joined.Above(merge.RankOf(&merge.Rebalances(lists...)[0])), merge.RankOf(&merge.Rebalances(lists...)[0]).Above(joined),
			"the order of the sidecars does not matter")
	}
}

// backfiller is a sidecar that holds one rebalance.
type backfiller struct {
	*rebalance.Partition
	explainer *rebalance.Explainer
}

func newBackfiller(t *testing.T, random *rand.Rand) backfiller {
	e := rebalance.New(image.Empty(), rebalance.Options{})
	s := backfiller{e.Partition(kafka.TopicID{}, groups.NewShard(0, groups.Options{}), 10), e}
	r := randomRecord(random)
	r.ReadSince = random.Int64N(3) * rankedAt / 3
	if random.IntN(3) == 0 {
		s.PolledSince(rankedAt+1, 6) // leaves a gap after the rebalance
	}
	changed, _ := s.Adopt(r, 0, false)
	require.True(t, changed)
	return s
}

func (s backfiller) record() *rebalance.Rebalance { return s.explainer.Group("g")[0] }

// pull is one exchange with a peer that runs commit 0fc29260. It reports whether the peer sent its record.
func (s backfiller) pull(t *testing.T, peer backfiller) bool {
	since, peerSince := s.Coverage().Since, peer.Coverage().Since
	own, offered := s.record().Detail(since), releasedDetail(peer.record(), peerSince)
	require.Equal(t, releasedDetail(s.record(), since), own)
	defer s.Filled(peerSince)
	if !offered.Improves(own) {
		return false
	}
	r, err := rebalance.Decode(peer.record().ID, peer.record().Encode())
	require.NoError(t, err)
	changed, _ := s.Adopt(r, peerSince, false)
	require.True(t, changed, "a refused record would be sent again in every round")
	require.False(t, replaces(own, s.record().Detail(min(since, peerSince))), "a better record was replaced")
	return true
}

// Responses omit how long a sidecar has been reading, so they may differ from backfill until it has finished.
func TestBackfillEndsWithTheServedRecord(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 500 {
		all := []backfiller{newBackfiller(t, random), newBackfiller(t, random), newBackfiller(t, random)}
		for round, sent := 0, true; sent; round++ {
			require.LessOrEqual(t, round, len(all), "backfill loops")
			sent = false
			for _, pair := range random.Perm(len(all) * len(all)) {
				sent = all[pair/len(all)].pull(t, all[pair%len(all)]) || sent
			}
		}
		var lists [][]api.Rebalance
		for _, s := range all {
			lists = append(lists, []api.Rebalance{served(t, s.record())})
		}
		for _, l := range lists {
			require.Equal(t, merge.BackfillDetail(&merge.Rebalances(lists...)[0]), merge.BackfillDetail(&l[0]))
		}
	}
}
