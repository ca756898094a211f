package web

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/answer/report"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// The report on an incident covers the changes that may have caused it, and the recovery.
	beforeIncident, afterIncident = 15 * 60_000, 5 * 60_000
	maxReportedIncidents          = 20
)

// report builds the response of /v1/report.
func (s *Server) report(r *http.Request) (*api.Report, error) {
	q, err := query(r)
	if err != nil {
		return nil, err
	}
	only, isOne, err := parseSubject(q)
	if err != nil {
		return nil, err
	}
	f := &report.Facts{Cluster: cmp.Or(s.o.ClusterName, call(s.o.ClusterID)), Group: q["group"], Subject: only}
	period := url.Values{"since": q["since"], "until": q["until"], "last": {"24h"}}
	if f.IsIncident = q.Get("incident")+q.Get("at") != "" || isOne && q.Get("since")+q.Get("until") == ""; f.IsIncident {
		i, err := s.findIncident(r, q)
		if err != nil {
			return nil, err
		}
		if only.Kind == subject.Cluster {
			f.Subject = subject.OfIncident(i)
		}
		f.Incidents, period = []api.Incident{*i}, periodQuery(min(i.Start-beforeIncident, report.CauseTime(i)), i.KnownUntil()+afterIncident, nil)
	}
	if f.Group != nil {
		period["group"] = f.Group
	}
	if f.Timeline, err = s.findTimeline(r, period); err != nil {
		return nil, err
	}
	t := f.Timeline
	if t.Until = max(t.Since, min(t.Until, t.Now)); !f.IsIncident {
		if f.Incidents, err = s.incidentsOfPeriod(r, f); err != nil {
			return nil, err
		}
		sorting.Func(f.Incidents, func(a, b api.Incident) int {
			return cmp.Or(cmp.Compare(a.Severity, b.Severity), merge.CompareIncidents(&b, &a))
		})
		f.Incidents = f.Incidents[:min(len(f.Incidents), maxReportedIncidents)]
	}
	s.addDetails(r, f)
	out := &api.Report{Since: t.Since, Until: t.Until, Story: f.Story(), Completeness: t.Completeness}
	out.Document = f.Document()
	out.Markdown = document.Markdown(out.Document)
	out.Incidents, out.ClusterIncidents = merge.SplitIncidents(f.Incidents)
	return out, nil
}

// incidentsOfPeriod returns the incidents that a report on a period is about. It counts them in f.Total.
func (s *Server) incidentsOfPeriod(r *http.Request, f *report.Facts) (all []api.Incident, err error) {
	t := f.Timeline
	if f.Subject.IsGroup() {
		all, f.Total = slices.Clone(t.Incidents), t.MoreIncidents
	}
	if f.Group == nil {
		others, err := s.findClusterIncidents(r, periodQuery(t.Since, t.Until, nil))
		if err != nil {
			return nil, err
		}
		isOfOne := f.Subject.Kind == subject.Broker || f.Subject.Kind == subject.Topic
		all = append(all, slices.DeleteFunc(others, func(i api.Incident) bool {
			return !i.Overlaps(t.Since, t.Until) || isOfOne && subject.OfIncident(&i) != f.Subject
		})...)
	}
	all = append([]api.Incident{}, merge.WithoutEffects(all)...)
	f.Total += len(all)
	return all, nil
}

// findClusterIncidents returns the incidents of the cluster and its brokers, among the latest ones that q selects.
func (s *Server) findClusterIncidents(r *http.Request, q url.Values) ([]api.Incident, error) {
	q.Set("subjects", "all")
	q.Set("limit", strconv.Itoa(maxLimit))
	list, err := s.findIncidents(r, q)
	_, others := merge.SplitIncidents(list.Incidents)
	return others, err
}

// findIncident returns a subject's incident by its ID, else the worst one at a time, else the worst of its latest ones. An ID can change when the
// records of two sidecars are merged, so links have both.
func (s *Server) findIncident(r *http.Request, q url.Values) (*api.Incident, error) {
	only, isOne, _ := parseSubject(q) // the caller has checked it
	if !isOne {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "incident and at require the group, broker, topic or cluster parameter")
	}
	name := only.String()
	if only.IsGroup() {
		name = fmt.Sprintf("group %.300q", only.Name)
	}
	at, err := parseTime(q, "at", 0)
	if err != nil {
		return nil, err
	}
	list, err := s.findIncidents(r, withEvidence(subjectQuery(only)))
	if err != nil {
		return nil, err
	}
	if only.Kind == subject.Cluster && q.Get("incident") == "" { // the cluster includes its brokers, as in its diagnosis
		others, err := s.findClusterIncidents(r, withEvidence(url.Values{}))
		if err != nil {
			return nil, err
		}
		list.Incidents = merge.WithoutEffects(merge.Incidents(list.Incidents, others))
	}
	wasOpen := func(i api.Incident) bool { return i.Overlaps(api.Time(at), api.Time(at)) }
	// A warning that accompanies or follows an outage is not what the user means.
	isUnspecified := q.Get("incident")+q.Get("at") == ""
	isLatestOutage := func(i api.Incident) bool {
		return i.Severity == "critical" && i.Overlaps(list.Incidents[0].Start-beforeIncident, list.Incidents[0].Start)
	}
	for _, matches := range []func(api.Incident) bool{
		func(i api.Incident) bool { return i.ID == q.Get("incident") || isUnspecified && isLatestOutage(i) },
		func(api.Incident) bool { return isUnspecified },
		func(i api.Incident) bool { return wasOpen(i) && i.Severity == "critical" },
		wasOpen,
	} {
		if n := slices.IndexFunc(list.Incidents, matches); n >= 0 {
			return &list.Incidents[n], nil
		}
	}
	if len(list.Missing) > 0 {
		return nil, fail(http.StatusServiceUnavailable, codeIncomplete, "no instance that responded has this incident of %s", name)
	}
	f := fail(http.StatusNotFound, codeNotFound, "no matching incident of %s is recorded", name)
	for _, i := range list.Incidents {
		f.details = append(f.details, "Incident "+i.ID+" began at "+time.UnixMilli(int64(i.Start)).UTC().Format(time.RFC3339)+".")
	}
	return nil, f
}

// addDetails adds what a timeline lacks.
func (s *Server) addDetails(r *http.Request, f *report.Facts) {
	var running tasks
	defer running.wait()
	t := f.Timeline
	for n := 0; !f.IsIncident && n < len(f.Incidents); n++ {
		running.start(func() { f.Incidents[n].Evidence = s.storedEvidence(r, f.Incidents[n]) })
	}
	if f.Group != nil && len(f.Incidents) == 0 {
		running.start(func() {
			history, _ := s.findLag(r, periodQuery(t.Since, t.Until, f.Group[:1])) // the parameters are valid
			f.Lag = history.Spans
		})
	}
	running.start(func() { f.Coverage = s.findCoverage(r, url.Values{"group": f.Group}) })
	if f.Group != nil {
		running.start(func() {
			if got, err := s.findRebalances(r, f.Group[0], periodQuery(t.Since, t.Until, nil)); err == nil { // the group may be gone
				f.Episodes, f.Rebalances = got.Episodes, got.Rebalances
			}
		})
	}
}

// storedEvidence returns the evidence of an incident from a list that omits it.
func (s *Server) storedEvidence(r *http.Request, i api.Incident) []api.EvidenceRow {
	list, _ := s.findIncidents(r, withEvidence(subjectQuery(subject.OfIncident(&i)))) // the parameters are valid
	for _, other := range list.Incidents {
		if incident.IsSame(incident.FromAPI(&i), incident.FromAPI(&other)) {
			return other.Evidence
		}
	}
	return nil
}
