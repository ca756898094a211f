package offsetslog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The start time of an outage, and thus its grace period, must not be reset when the reported problem changes as other
// brokers are tried.
func TestOutageStartSurvivesProblemChanges(t *testing.T) {
	first := &Problem{Kind: Unreachable, Node: 1, Since: time.Unix(1_700_000_000, 0)}
	second := (&Problem{Kind: NoLeader, Node: 2}).after(first)
	third := (&Problem{Kind: Unreachable, Node: 3}).after(second)
	require.NotEqual(t, first.Since, third.Since)
	require.Equal(t, first.Since, third.Began())
}
