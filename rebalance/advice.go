package rebalance

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
)

// adviseReturn returns advice on how to keep a rejoined member from being removed again, or "" if there is none. awayMs
// is how long the member was out of the group.
func adviseReturn(kind groups.Type, m *groups.Member, awayMs int64) string {
	switch {
	case m.InstanceID != "" && kind == groups.Consumer:
		return sentence.AdviseLongerSession(sentence.DurationRoundedUp(awayMs))
	case m.InstanceID != "" && kind == groups.Classic:
		return sentence.AdviseLongerClassicSession(sentence.DurationRoundedUp(awayMs))
	case m.InstanceID == "" && kind == groups.Consumer && m.RebalanceTimeoutMs > 0 && !isFranz(m.ID):
		// The member left when the poll interval expired.
		return sentence.AdviseLongerPolls(sentence.DurationRoundedUp(int64(m.RebalanceTimeoutMs) + awayMs))
	}
	return ""
}
