package rebalance

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// A rebalance survives an encoding round trip, and corrupt input is an error.
func TestEncode(t *testing.T) {
	s := restoredScenario(t)
	p := newPlayer(s.limits)
	for _, e := range s.events {
		p.play(t, &e, false)
	}
	members := 0
	for r := range p.e.Rebalances(0) {
		members += len(r.Members)
		b := r.Encode()
		got, err := Decode(r.ID, b)
		require.NoError(t, err)
		require.Equal(t, r, got)
		require.Equal(t, b, got.Encode())
		_, err = Decode(r.ID, b[:len(b)-1])
		require.ErrorIs(t, err, ErrRow)
	}
	require.Positive(t, members)
}

// Earlier releases store only the advice of these causes. Any other advice for the same kinds would be misread.
func TestCausesOfEarlierReleases(t *testing.T) {
	want := []Cause{
		{Kind: FollowUp, Advice: "a", EndsConnectDelay: true}, {Kind: FollowUp},
		{Kind: MemberJoined, Advice: "b", LongerTimeoutHelps: true}, {Kind: MemberJoined}, {Kind: Metadata, Advice: "c"},
	}
	var stored Rebalance
	for _, c := range want {
		stored.Causes = append(stored.Causes, Cause{Kind: c.Kind, Advice: c.Advice})
	}
	copied, err := Decode(ID{}, stored.Encode())
	require.NoError(t, err)
	require.Equal(t, want, copied.Causes)

	var h head
	require.NoError(t, h.read(rowvalue.Encode(&head{Rebalance: stored, Facts: &facts{Recorded: stored.Causes}})))
	require.Equal(t, want, h.Causes)
	require.Equal(t, want, h.Facts.Recorded)
}
