package web

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif/risks"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// riskSurvey holds the results about risks that take a scan of all partitions and groups. It is immutable.
type riskSurvey struct {
	layout   *risks.Layout
	facts    *api.RiskFacts
	reported *brokerconfig.Told
	expires  time.Time
}

// riskSurveys keeps the last survey for status and the metrics, which must stay cheap in a large cluster.
type riskSurveys struct {
	mu   sync.Mutex
	last *riskSurvey
}

// surveyRisks returns a survey of v, or if mayReuse is set, one that is older by a time that grows with its cost.
func (s *Server) surveyRisks(v *pipeline.View, checker *diagnose.Checker, mayReuse bool) *riskSurvey {
	const perPartition, perGroup, longest = time.Millisecond, 20 * time.Millisecond, 15 * time.Minute
	s.riskSurveys.mu.Lock()
	defer s.riskSurveys.mu.Unlock()
	now := s.o.Now()
	if last := s.riskSurveys.last; mayReuse && last != nil && last.reported == v.BrokerConfigs && now.Before(last.expires) {
		return last
	}
	lifetime := time.Duration(v.Image.Topics().NumPartitions())*perPartition + time.Duration(v.NumGroups())*perGroup
	s.riskSurveys.last = &riskSurvey{
		layout: risks.Scan(v.Image, v.BrokerConfigs), facts: s.topicUsers(v).RiskFacts(checker, now.UnixMilli()),
		reported: v.BrokerConfigs, expires: now.Add(min(lifetime, longest)),
	}
	return s.riskSurveys.last
}

// riskCluster combines a survey with the facts of the peers, each of which may be nil.
func (s *Server) riskCluster(v *pipeline.View, checker *diagnose.Checker, survey *riskSurvey, ofPeers []*api.RiskFacts) *risks.Cluster {
	now := s.o.Now().UnixMilli()
	return &risks.Cluster{
		Image: v.Image, Configs: v.Configs(), Layout: survey.layout, Quorum: convert.QuorumOf(v), Readings: v.Readings.Snapshot(now),
		Findings: checker.CheckCluster().Findings, Facts: merge.RiskFacts(append(ofPeers, survey.facts)), Rules: s.o.GroupRules(),
		Connection: checker.Connection(), Now: now,
	}
}

// addRiskCount adds the number of risks to a status, or this sidecar's facts if the request is local.
func (s *Server) addRiskCount(r *http.Request, v *pipeline.View, checker *diagnose.Checker, to *api.Status, ofPeers []*api.RiskFacts) {
	if !v.MetadataKnown() {
		return
	}
	survey := s.surveyRisks(v, checker, true)
	if isLocal(r) {
		to.RiskFacts = survey.facts
		return
	}
	all, _ := s.riskCluster(v, checker, survey, ofPeers).List()
	to.Risks = len(all)
}

// CountRisks returns the number of topics, groups or brokers with each kind of risk, as far as this sidecar knows without its peers.
// checker must be for v.
func (s *Server) CountRisks(v *pipeline.View, checker *diagnose.Checker) map[string]int {
	counts := make(map[string]int)
	all, _ := s.riskCluster(v, checker, s.surveyRisks(v, checker, true), nil).List()
	for i := range all {
		counts[all[i].Kind] += all[i].Count
	}
	return counts
}

// risks builds the response of /v1/risks.
func (s *Server) risks(r *http.Request) (*api.RiskList, error) {
	v := viewOf(r)
	if err := s.requireMetadata(v); err != nil {
		return nil, err
	}
	asked, checker := s.peers.get(r, v, "/v1/risks", nil, maxPageBytes), s.checker(v)
	survey := s.surveyRisks(v, checker, false)
	out := &api.RiskList{Risks: []api.Risk{}, Completeness: convert.Completeness(v, s.o.Now())}
	out.Missing = append(out.Missing, s.hiddenByACLs(v, "have risks")...)
	var ofPeers []*api.RiskFacts
	asked.parsed(out.OffsetsPartitions, func(a answer) ([]int32, error) {
		var part api.RiskList
		if err := json.Unmarshal(a.body, &part); err != nil {
			return nil, err
		}
		ofPeers = append(ofPeers, part.Facts)
		merge.Completeness(&out.Completeness, part.Completeness)
		return part.OffsetsPartitions, nil
	}).complete(&out.Completeness)
	if isLocal(r) {
		out.Facts = survey.facts
		return out, nil
	}
	// The layout comes from this sidecar, whatever its role.
	out.NotCurrent = merge.NotCurrent(convert.MetadataNotCurrent(v, s.o.Now()), out.NotCurrent)
	cluster := s.riskCluster(v, checker, survey, ofPeers)
	all, accepted := cluster.List()
	out.Accepted, out.NotChecked = accepted, cluster.NotChecked()
	s.addVictims(r, v, all)
	for i := range all {
		all[i].Fix = s.judgeFix(r, all[i].FindFix())
		out.Risks = append(out.Risks, all[i].Risk)
	}
	return out, nil
}

// addVictims adds the groups that use the listed topics of each risk.
func (s *Server) addVictims(r *http.Request, v *pipeline.View, all []risks.Risk) {
	var names []string
	for i := range all {
		names = append(names, all[i].Topics...)
	}
	slices.Sort(names)
	var topics []image.Topic
	for _, name := range slices.Compact(names) {
		if topic, exists := v.Image.Topics().ByName(name); exists {
			topics = append(topics, topic)
		}
	}
	users := s.usersOf(r, v, topics)
	for i := range all {
		var groups []string
		for _, name := range all[i].Topics {
			groups = slices.Concat(groups, users.Topics[name], users.OffsetsOnly[name])
		}
		if all[i].HarmsConsumers {
			all[i].AddVictims(groups)
		}
	}
}

// judgeFix adds the verdict of /v1/whatif to a fix, and withholds the commands of one that is unsafe or impossible.
func (s *Server) judgeFix(r *http.Request, fix risks.Fix) api.RiskFix {
	if fix.Changes == nil {
		return fix.RiskFix
	}
	body, _ := json.Marshal(fix.Changes) // the plans in them are valid JSON
	predicted, err := s.predict(r, url.Values{"limit": {"1"}}, page{limit: 1, bytes: maxPageBytes}, body)
	if err == nil {
		fix.Safety = predicted.Safety
	} else {
		fix.Safety = safety.Impossible(err)
	}
	if fix.Safety.Verdict == safety.Unsafe {
		fix.File, fix.Reassignment = "", nil
		fix.Steps = []api.FixStep{{Text: "The usual fix is not safe now. Remove the reason, and run kraftside risks again."}}
	}
	return fix.RiskFix
}
