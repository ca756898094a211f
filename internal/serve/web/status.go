package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// status serves /v1/status.
func (s *Server) status(w http.ResponseWriter, r *http.Request) error {
	writeJSON(w, http.StatusOK, s.findStatus(r))
	return nil
}

func (s *Server) findStatus(r *http.Request) *api.Status {
	v := viewOf(r)
	asked := s.peers.get(r, v, "/v1/status", nil, maxPageBytes)
	checker := s.checker(v)
	out := s.ownStatus(v, checker)
	parts := make(map[peer]*api.Status)
	roles := asked.parsed(out.Peer(v.NodeID, "").Answers, func(a answer) ([]int32, error) {
		part := new(api.Status)
		if err := json.Unmarshal(a.body, part); err != nil {
			return nil, err
		}
		parts[a.peer] = part
		return part.Peer(a.peer.broker, "").Answers, nil
	})
	if lost := asked.own.Lost(roles.Cluster); len(lost) > 0 {
		remaining := v.Ceding(lost)
		out = s.ownStatus(remaining, s.checker(remaining))
	}
	has := api.Completeness{Missing: roles.missing}
	if !isLocal(r) {
		roles.addUncovered(&has)
	}
	out.Missing = has.Missing
	for i := range out.Missing {
		out.Missing[i].Covered = !roles.Needed(out.Missing[i].Broker)
	}
	byBroker := func(a, b peer) int { return cmp.Compare(a.broker, b.broker) }
	var riskFacts []*api.RiskFacts
	for _, p := range sorting.Collect(maps.Keys(parts), byBroker) {
		riskFacts = append(riskFacts, parts[p].RiskFacts)
		addPeerStatus(out, p, parts[p], roles)
	}
	s.addRiskCount(r, v, checker, out, riskFacts)
	out.NotCurrent = roles.relevant(out.NotCurrent)
	if !isLocal(r) {
		if out.Attention != nil {
			out.Attention.Onsets = nil
		}
		describe.AddDocuments(out, humanize.Clock{Now: s.o.Now()})
	}
	return out
}

// addPeerStatus merges part, the status of peer p, into out.
func addPeerStatus(out *api.Status, p peer, part *api.Status, roles *outcome) {
	// A peer still claims partitions that have moved if this sidecar is behind too.
	if rejected := roles.Rejected(p.broker); roles.Superseded(p.broker) {
		part.Groups = api.GroupsStatus{Counts: api.NoCounts()}
		part.OpenRebalances, part.Busiest, part.RecentChanges, part.Attention, part.Lag = nil, nil, nil, nil, nil
		part.IgnoredGroups = nil
	} else if len(rejected) > 0 {
		out.Missing = append(out.Missing, api.Missing{Broker: p.broker, Host: p.host, Error: fmt.Sprintf(
			"its sidecar still serves partitions %v of %s, so their groups may be counted twice",
			rejected, kafka.OffsetsTopic)})
	}
	if p.broker == roles.Cluster.Broker {
		merge.TakeCluster(out, part)
	}
	out.Peers = append(out.Peers, part.Peer(p.broker, p.host))
	merge.AddPeer(out, part)
}

func (s *Server) ownStatus(v *pipeline.View, checker *diagnose.Checker) *api.Status {
	now := s.o.Now()
	out := &api.Status{
		NodeID:         api.Node(v.NodeID),
		Metadata:       convert.MetadataStatus(v, call(s.o.MetadataSource), now),
		Groups:         convert.GroupsStatus(v, s.o.GroupsSource, now),
		Kafka:          convert.KafkaStatus(v.Image),
		NotCurrent:     attributedNotCurrent(v, now),
		Peers:          []api.PeerStatus{},
		OpenRebalances: convert.OpenRebalances(v),
		Busiest:        convert.Busiest(v, now),
		Attention:      convert.Attention(v, checker),
		RecentChanges:  convert.RecentChanges(v),
		Version:        s.o.Version,
		NoReceiver:     s.o.NoReceiver,
	}
	if a := out.Attention; a != nil {
		for i := range a.Groups {
			a.Groups[i].Labels = s.o.GroupRules().For(a.Groups[i].Group).Labels
			s.addNotification(a.Groups[i].Group, &a.Groups[i].Finding)
		}
	}
	if rules := s.o.GroupRules(); rules != nil {
		out.IgnoredGroups = convert.IgnoredGroups(v, checker, func(id string) bool { return rules.For(id).Ignore })
		out.IgnoreRules = convert.IgnoreRules(rules)
	}
	if s.o.Lag() != nil {
		out.Lag = summarizeLag(checker)
	}
	if v.MetadataKnown() {
		if h := s.healthOf(v); h != nil {
			found, _ := checker.CheckSubject(subject.OfCluster())
			found.Findings = slices.DeleteFunc(found.Findings, func(f diagnose.Finding) bool { return f.Severity == diagnose.Info })
			out.Health, out.Findings = convert.Health(v, h), convert.Diagnosis(found).Findings
		}
	}
	out.Reasons, out.Warnings, out.Quarantined = s.reasons(v), s.warnings(v), s.quarantined()
	out.Groups.Counts = convert.Counts(v)
	out.Ready = len(out.Reasons) == 0
	if id := call(s.o.ClusterID); id != "" {
		out.ClusterID = &id
	}
	if s.o.ClusterName != "" {
		out.Cluster = &s.o.ClusterName
	}
	if s.o.BrokerApplied != nil {
		if applied, ok := s.o.BrokerApplied(); ok {
			out.Metadata.BrokerAppliedOffset = &applied
		}
	}
	if s.o.AccessLevel != nil {
		convert.SetAccess(out, s.o.AccessLevel())
	}
	if s.o.Store != nil {
		out.Store = convert.StoreStatus(s.o.Store())
	}
	return out
}

// summarizeLag returns the same as api.SummarizeLag for all groups, but only counts the healthy ones.
func summarizeLag(checker *diagnose.Checker) *api.LagStatus {
	unverified, numHealthy := checker.Triage()
	summary := convert.SummarizeLag(checker.BriefLagsOf(unverified))
	if numHealthy > 0 {
		summary.States[lag.KeepsUp.String()] += numHealthy
	}
	return summary
}

func call(f func() string) string {
	if f == nil {
		return ""
	}
	return f()
}
