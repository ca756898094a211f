package workload

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// Subject is Kafka's side: a group, its members over time, and its problem.
type Subject struct {
	ID string
	// IsTopic is set if ID names a topic, whose producers are wanted. It has neither Group nor Rebalances.
	IsTopic bool
	// Group is nil if its state is not known. Rebalances is ordered newest first.
	Group      *api.Group
	Rebalances []api.Rebalance
	// Onset is when the problem began, or 0 if there is none.
	Onset int64
	// Until is the end of a past period that is being explained, or 0 for the present.
	Until int64
	Clock humanize.Clock
	Now   int64
}

// member is a current or former member.
type member struct {
	wording.GroupMember
	// firstSeen is the time of its join if sawJoin is set, and otherwise later. leftAt is 0 unless its departure is recorded.
	firstSeen, lastSeen, leftAt    int64
	sawJoin, isCurrent, isAffected bool
	// pod names its pod, if that is known. exit is why it left, if that is known.
	pod  string
	exit *exit
}

// Lead returns the finding that the pods may explain, or nil. A stall is only informational while the brokers cannot tell whether the
// group should be running, but Kubernetes can.
func Lead(d *api.Diagnosis) *api.Finding {
	if f := d.Problem(); f != nil || d == nil {
		return f
	}
	for i := range d.Findings {
		if symptomOf(&d.Findings[i]) != "" {
			return &d.Findings[i]
		}
	}
	return nil
}

// symptomOf returns "" for a finding that names its own cause.
func symptomOf(f *api.Finding) rootcause.Symptom {
	if f.Differential != nil {
		return rootcause.Symptom(f.Differential.Symptom)
	} else if kind := diagnose.Kind(f.Kind); f.Severity == "info" && kind.MayBeIntended() {
		return kind.UnexplainedSymptom()
	}
	return ""
}

func (s *Subject) problem() *api.Finding {
	if s.Group == nil || s.Until != 0 {
		return nil
	}
	return Lead(s.Group.Diagnosis)
}

// members returns the members, the most relevant first: the owners of affected partitions, the other current members, and then the
// latest to leave.
func (s *Subject) members() (all []*member) {
	byID := make(map[string]*member)
	add := func(id string, instanceID *string, clientID, host string, at int64) *member {
		m := byID[id]
		if m == nil {
			m = &member{ID: id, InstanceID: *cmp.Or(instanceID, new("")), ClientID: clientID, Host: host, firstSeen: at}
			byID[id], all = m, append(all, m)
		}
		m.lastSeen = at
		return m
	}
	for _, r := range slices.Backward(s.Rebalances) {
		at := int64(r.StartedAt)
		for _, change := range r.Members {
			isNew := byID[change.MemberID] == nil
			m := add(change.MemberID, change.InstanceID, change.ClientID, change.ClientHost, at)
			m.sawJoin = m.sawJoin || isNew && change.Before == nil && !r.RecordsMissing && r.Polled == nil
			// No member has a target in a rebalance that was interrupted, so only the last mention counts.
			m.leftAt = map[bool]int64{true: at}[change.After == nil]
		}
	}
	f := s.problem()
	for _, current := range cmp.Or(s.Group, new(api.Group)).Members {
		m := add(current.MemberID, current.InstanceID, current.ClientID, current.ClientHost, s.Now)
		m.isCurrent, m.leftAt = true, 0
		m.isAffected = f != nil && isAffected(&current, f)
	}
	rank := func(m *member) int64 { return max(m.leftAt, m.firstSeen) }
	slices.SortStableFunc(all, func(a, b *member) int {
		return cmp.Or(compareBool(b.isAffected, a.isAffected), compareBool(b.isCurrent, a.isCurrent), cmp.Compare(rank(b), rank(a)))
	})
	return all
}

func isAffected(m *api.Member, f *api.Finding) bool {
	isOfWholeGroup := f.Partitions == nil && f.Members == nil
	return isOfWholeGroup || slices.Contains(f.Members, m.MemberID) || overlap(m.Assigned, f.Partitions)
}

func overlap(a, b api.Assignment) bool {
	for topic, partitions := range a {
		if slices.ContainsFunc(partitions, func(p int32) bool { return slices.Contains(b[topic], p) }) {
			return true
		}
	}
	return false
}

func compareBool(a, b bool) int {
	number := map[bool]int{true: 1}
	return number[a] - number[b]
}

// address returns the IP that may identify a member's pod, or "". A mesh on the broker's side hides every client behind a loopback
// address. A classic group keeps the host of the first static member with an instance ID, so only a recorded join dates that.
func (m *member) address() string {
	ip, err := netip.ParseAddr(m.Host[strings.LastIndexByte(m.Host, '/')+1:])
	if ip = ip.Unmap().WithZone(""); err != nil || !ip.IsGlobalUnicast() || m.InstanceID != "" && !m.sawJoin {
		return ""
	}
	return ip.String()
}

// These bound how the times of Kafka and Kubernetes relate.
const (
	skew, longestSession    = podfacts.Skew, podfacts.LongestSession
	rolloutLead, rolloutLag = podfacts.RolloutLead, podfacts.RolloutLag
	eventLifetime           = podfacts.EventLifetime
)

// hadAddress reports whether a pod had a member's address when the member joined. An address outlives a container's restarts, an
// evicted pod keeps showing its address, and a pod in the host's network shows the node's.
func (p *pod) hadAddress(m *member) bool {
	address := m.address()
	hasIt := address != "" && (p.Status.PodIP == address || slices.ContainsFunc(p.Status.PodIPs, func(a struct{ IP string }) bool { return a.IP == address }))
	from, until := int64(p.Status.StartTime), m.firstSeen
	if p.hasEnded() {
		sandbox := conditionOf(p.Status.Conditions, "PodReadyToStartContainers")
		until = int64(max(sandbox.LastTransitionTime, conditionOf(p.Status.Conditions, "Ready").LastTransitionTime))
	}
	// Without its join, a member is only known to have been alive a session timeout before it was last listed.
	wasAlive := m.sawJoin || from+longestSession <= m.lastSeen
	return hasIt && !p.Spec.HostNetwork && wasAlive && from > 0 && from <= m.firstSeen+skew && m.firstSeen <= until+skew
}
