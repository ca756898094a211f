package metadatalog

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

func TestParseEndpoint(t *testing.T) {
	for in, want := range map[string]endpoint{
		"c:9093":         {kafka.NoNode, "c:9093"},
		"3@c:9093":       {3, "c:9093"},
		"0@[::1]:9093":   {0, "[::1]:9093"},
		"7@10.0.0.1:443": {7, "10.0.0.1:443"},
	} {
		got, err := parseEndpoint(in)
		require.NoError(t, err, in)
		require.Equal(t, want, got)
	}
	for _, in := range []string{"", "c", "c:", ":9093", "c:http", "c:70000", "x@c:9093", "-1@c:9093", "@c:9093", "3@", "9999999999@c:1"} {
		_, err := parseEndpoint(in)
		require.Error(t, err, in)
	}
}

func newTestView(t *testing.T, controllers ...string) *view {
	v, err := newView(controllers)
	require.NoError(t, err)
	return v
}

// wholeRound returns the controller addresses that remain to be tried in the current round.
func (v *view) wholeRound() (addresses []string) {
	for {
		addresses = append(addresses, v.target().address)
		if v.skip() {
			return addresses
		}
	}
}

func TestViewNeedsControllers(t *testing.T) {
	_, err := newView(nil)
	require.Error(t, err)
	_, err = newView([]string{"a:1", "nonsense"})
	require.ErrorContains(t, err, "nonsense")
}

func TestViewAsksAllInTurn(t *testing.T) {
	v := newTestView(t, "a:1", "b:1", "c:1")
	require.Equal(t, []string{"a:1", "b:1", "c:1"}, v.wholeRound())
	require.Equal(t, []string{"b:1", "c:1", "a:1"}, v.wholeRound())
	require.Equal(t, []string{"c:1", "a:1", "b:1"}, v.wholeRound())
}

func TestViewFollowsTheLeader(t *testing.T) {
	v := newTestView(t, "a:1", "b:1")
	require.True(t, v.learn(3, 5, "c:1"))
	require.Equal(t, "c:1", v.target().address)
	require.False(t, v.learn(3, 5, "elsewhere:1"), "repeating the same information is not a change")
	require.False(t, v.learn(2, 4, "b:1"), "an older epoch is not a change")
	require.False(t, v.learn(kafka.NoNode, 6, ""), "no leader yet")
	v.skip()
	require.Equal(t, []string{"a:1", "b:1"}, v.wholeRound(), "the old leader is forgotten")
	require.True(t, v.learn(1, 6, "a:1"))
	require.Equal(t, "a:1", v.target().address)
}

// A failed leader is retried after the other controllers, for as long as they report it as the leader.
func TestViewKeepsTryingTheLeader(t *testing.T) {
	v := newTestView(t, "a:1", "b:1")
	v.learn(3, 5, "c:1")
	require.Equal(t, []string{"c:1", "a:1", "b:1"}, v.wholeRound())
	require.Equal(t, []string{"b:1", "a:1", "c:1"}, v.wholeRound())
	v.leaderResponded(endpoint{3, "c:1"})
	require.Equal(t, "c:1", v.target().address)
}

func TestViewOverridesAdvertisedAddress(t *testing.T) {
	v := newTestView(t, "a:1", "3@tunnel:1")
	require.True(t, v.learn(3, 5, "unreachable:1"))
	require.Equal(t, "tunnel:1", v.target().address)
	require.True(t, v.learn(2, 6, "b:1"))
	require.Equal(t, "b:1", v.target().address)
}

// If the leader's address is not advertised, the leader is identified by the responses of the bootstrap controllers.
func TestViewWithoutAnAddress(t *testing.T) {
	v := newTestView(t, "a:1", "b:1")
	require.False(t, v.learn(2, 5, ""))
	require.Equal(t, []string{"a:1", "b:1"}, v.wholeRound())
	v.leaderResponded(endpoint{kafka.NoNode, "b:1"})
	require.Equal(t, endpoint{2, "b:1"}, v.target())
}

// If every controller reports an older epoch, the quorum has been replaced, and the view forgets the newer epoch.
func TestViewForgetsAnEpochThatIsGone(t *testing.T) {
	v := newTestView(t, "a:1", "b:1")
	v.learn(1, 9, "a:1")
	v.wholeRound()
	v.target()
	v.learn(2, 3, "b:1")
	v.skip()
	v.target()
	v.learn(1, 9, "a:1")
	require.True(t, v.skip())
	require.Equal(t, kafka.Epoch(9), v.epoch, "a single lagging controller does not reset the epoch")

	v.target()
	v.learn(2, 3, "b:1")
	v.wholeRound()
	require.Zero(t, v.epoch)
	require.True(t, v.learn(2, 3, "b:1"))
}
