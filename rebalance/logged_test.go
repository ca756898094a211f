package rebalance

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
)

// The records must confirm a line before it makes a cause certain, and must remain as they are.
func TestWithLog(t *testing.T) {
	const joinedAt, leftAt = 1_000_000, 1_020_000
	records := func() []*Rebalance {
		generation := func(epoch int32, at int64, kind Kind) *Rebalance {
			m := Member{MemberID: "a", Joined: kind == MemberJoined, Left: kind == MemberLeft, SessionTimeoutMs: 10_000, RebalanceTimeoutMs: 300_000}
			return &Rebalance{
				Type: groups.Classic, Epoch: epoch, PreviousEpoch: epoch - 1, StartedAt: at, CompletedAt: at, Settled: true,
				Members: []Member{m}, Causes: []Cause{{Kind: kind, Member: "a", Confidence: Likely}},
			}
		}
		return []*Rebalance{generation(2, leftAt, MemberLeft), generation(1, joinedAt, MemberJoined)}
	}
	type lines = []brokerlog.Event
	join := func(member string, epoch int32) brokerlog.Event {
		return brokerlog.Event{Kind: brokerlog.RebalanceStarted, Trigger: brokerlog.MemberJoined, At: joinedAt - 3000, Member: member, Epoch: epoch, Line: member}
	}
	expiry := func(member string, at int64) brokerlog.Event {
		return brokerlog.Event{Kind: brokerlog.SessionExpired, At: at, Member: member}
	}
	leave := brokerlog.Event{Kind: brokerlog.MemberLeft, At: leftAt, Member: "a"}
	for name, c := range map[string]struct {
		lines
		certain []Kind
	}{
		"a join and a timeout": {lines{join("a", 0), expiry("a", leftAt)}, []Kind{MemberTimedOut, MemberJoined}},
		"a leave request":      {lines{leave}, []Kind{MemberLeft}},
		"another member":       {lines: lines{join("b", 0), expiry("b", leftAt)}},
		"another generation":   {lines: lines{join("a", 7), expiry("a", leftAt+60_000)}},
		"contradictions":       {lines: lines{join("a", 0), join("b", 0), leave, expiry("a", leftAt)}},
	} {
		list := records()
		var certain []Kind
		for _, r := range WithLog(list, c.lines) {
			if r.Causes[0].Confidence == Certain {
				certain = append(certain, r.Causes[0].Kind)
			}
		}
		assert.Equal(t, c.certain, certain, name)
		assert.Equal(t, records(), list, name)
	}
	patient := records()
	patient[0].Members[0].SessionTimeoutMs = 45_000
	assert.Equal(t, patient, WithLog(patient, lines{expiry("a", leftAt)}), "the session cannot have expired yet")
	assert.EqualValues(t, joinedAt-3000, WithLog(records(), lines{join("a", 0)})[1].SeenAt)
}
