package rebalance

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// adviseReturn returns advice on which timeout to raise so that a rejoined member is not removed again, and whether
// raising one helps. was is the member's departure, and awayMs is how long the member was out of the group.
func adviseReturn(kind groups.Type, m *groups.Member, libraries clients.Set, was gone, awayMs int64) (string, bool) {
	hasPollInterval := m.RebalanceTimeoutMs > 0 && libraries.Any(clients.SendsPollInterval)
	switch {
	case kind != groups.Consumer && kind != groups.Classic:
	case m.InstanceID != "" && m.ClassicProtocol:
		return wording.AdviseLongerSession(libraries.Session(m.RebalanceTimeoutMs), int64(m.SessionTimeoutMs), awayMs), true
	case m.InstanceID != "" && was.Unreleased && was.Member != m.ID:
		// After a crash, KIP-848 rejects the new consumer until the old session expires (UNRELEASED_INSTANCE_ID), so a
		// longer session timeout would prolong the outage.
	case m.InstanceID != "":
		return wording.AdviseLongerSession(wording.Session{GroupType: "consumer"}, 0, awayMs), true
	case kind == groups.Consumer && hasPollInterval && !was.Polled:
		// The member left when the poll interval expired.
		return wording.AdviseLongerPolls(libraries.PollSettings(), int64(m.RebalanceTimeoutMs)+awayMs), true
	}
	return "", false
}
