package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// evidencePeriod is the default length of the period. It is also how far the period of a time reaches in each direction, because
	// people remember times only roughly.
	evidencePeriod = 15 * 60_000
	// maxDetailedGroups limits the groups whose rows are requested from their owners.
	maxDetailedGroups = 6
	// maxEvidenceIncidents limits how many incidents are searched for a period.
	maxEvidenceIncidents = 200
)

// evidence builds the response of /v1/evidence.
func (s *Server) evidence(r *http.Request) (*api.EvidenceReport, error) {
	q, err := query(r)
	if err != nil {
		return nil, err
	}
	zone, err := parseZone(q)
	if err != nil {
		return nil, err
	}
	f := &evidencedoc.Facts{Clock: humanize.Clock{Now: s.o.Now(), Zone: zone}}
	if err := s.parseEvidenceQuery(r, q, f); err != nil {
		return nil, err
	}
	if err := s.gatherEvidence(r, f); err != nil {
		return nil, err
	}
	e := f.Evidence()
	if q.Get("markdown") == "true" {
		e.Markdown = document.Markdown(e.Document)
	}
	return e, nil
}

// parseEvidenceQuery sets the subject and the period.
func (s *Server) parseEvidenceQuery(r *http.Request, q url.Values, f *evidencedoc.Facts) error {
	id, isSelected, err := parseSubject(q)
	if err != nil {
		return err
	}
	f.Subject = id
	if !isSelected {
		f.Subject = subject.OfCluster()
	}
	now := f.Clock.Now.UnixMilli()
	if f.At, err = parseTime(q, "at", 0); err != nil {
		return err
	}
	if f.Until, err = parseTime(q, "until", now); err != nil {
		return err
	}
	if f.Since, err = parseTime(q, "since", min(f.Until, now)-evidencePeriod); err != nil {
		return err
	}
	switch {
	case q.Get("incident") != "":
		i, err := s.findIncident(r, q)
		if err != nil {
			return err
		}
		f.At, f.Since, f.Until = int64(i.Start), int64(i.Start-beforeIncident), int64(i.KnownUntil()+afterIncident)
	case f.At != 0:
		f.Since, f.Until = f.At-evidencePeriod, f.At+evidencePeriod
	}
	if f.Until = min(f.Until, now); f.Since > f.Until {
		return fail(http.StatusBadRequest, codeBadRequest, "the period must begin before its end, and not in the future")
	}
	f.IsPast, f.IsDefaultPeriod = f.At != 0 || f.Until < now, f.At == 0 && q.Get("since")+q.Get("until") == ""
	return nil
}

func (s *Server) gatherEvidence(r *http.Request, f *evidencedoc.Facts) error {
	var currentErr, timelineErr error
	var running tasks
	v := viewOf(r)
	checker := s.checker(v) // only one task may use it
	running.start(func() { currentErr = s.addCurrentState(r, checker, f) })
	running.start(func() { f.Incidents = s.incidentsAround(r, f) })
	running.start(func() {
		var group []string
		if f.Subject.IsGroup() {
			group = []string{f.Subject.Name}
		}
		f.Timeline, timelineErr = s.findTimeline(r, periodQuery(api.Time(f.Since), api.Time(f.Until), group))
	})
	if f.IsPast {
		running.start(func() { f.WatchedSince = s.findCoverage(r, url.Values{}).WatchedSince })
	}
	running.wait()
	failed, isFailure := errors.AsType[*failure](currentErr)
	if isFailure && (failed.code != codeNotFound || slices.ContainsFunc(f.Incidents, isAbout(f.Subject))) {
		currentErr, f.Unavailable = nil, failed.message // what was recorded is still of use
	}
	if err := cmp.Or(currentErr, timelineErr); err != nil {
		return err
	}
	f.Observations = checker.Observations(f.Subject, f.TopicsOfGroup(), f.Since, f.Until)
	f.Readings, f.Image, f.ChangesSince = v.Readings, v.Image, v.ChangesSince
	return nil
}

// addCurrentState adds the diagnoses. For a past period, it adds only a group, whose topics select the changes.
func (s *Server) addCurrentState(r *http.Request, checker *diagnose.Checker, f *evidencedoc.Facts) (err error) {
	if f.Subject.IsGroup() {
		if f.Group, err = s.decodedGroup(r, f.Subject.Name); err != nil {
			return err
		}
	}
	if f.Subject.Kind == subject.Broker || f.Subject.Kind == subject.Topic {
		report, err := s.checkSubject(viewOf(r), checker, f.Subject)
		if err != nil {
			return err
		}
		d := &api.SubjectDiagnosis{Subject: *subject.ToAPI(f.Subject), Diagnosis: *convert.Diagnosis(report)}
		f.Diagnosis = &d.Diagnosis
		if !f.IsPast {
			if err := s.addGroupProblems(r, f.Subject, d); err != nil {
				return err
			}
		}
	}
	if f.IsPast {
		return nil
	}
	for _, cause := range checker.Causes() {
		f.Causes = append(f.Causes, convert.Finding(cause))
	}
	if f.Subject.Kind == subject.Cluster {
		f.Status, f.Diagnosis = s.findStatus(r), convert.Diagnosis(checker.CheckCluster())
	}
	s.addDetailedGroups(r, f)
	return nil
}

// addDetailedGroups replaces the abridged findings of the first groups that need attention.
func (s *Server) addDetailedGroups(r *http.Request, f *evidencedoc.Facts) {
	var running tasks
	defer running.wait()
	left := maxDetailedGroups
	replace := func(group string, listed *api.Finding) {
		if group == "" || listed.ExplainedBy != nil || left == 0 {
			return
		}
		left--
		running.start(func() {
			if g, err := s.decodedGroup(r, group); err == nil && g.Diagnosis.Problem() != nil && g.Diagnosis.Problem().Kind == listed.Kind {
				*listed = *g.Diagnosis.Problem() // otherwise the headline has to do
			}
		})
	}
	for i := 0; f.Status != nil && f.Status.Attention != nil && i < len(f.Status.Attention.Groups); i++ {
		replace(f.Status.Attention.Groups[i].Group, &f.Status.Attention.Groups[i].Finding)
	}
	for i := 0; f.Diagnosis != nil && i < len(f.Diagnosis.Related); i++ {
		replace(f.Diagnosis.Related[i].Group, &f.Diagnosis.Related[i].Finding)
	}
}

func (s *Server) decodedGroup(r *http.Request, id string) (g *api.Group, err error) {
	encoded, err := s.findGroup(r, id)
	if err == nil {
		err = json.Unmarshal(encoded, &g)
	}
	return g, err
}

// incidentsAround returns the latest incidents of all subjects that began before the end of the period, and all of the selected subject.
func (s *Server) incidentsAround(r *http.Request, f *evidencedoc.Facts) []api.Incident {
	var all, own api.IncidentList
	var running tasks
	// The parameters are valid, so neither request fails.
	running.start(func() {
		q := withEvidence(periodQuery(api.Time(f.Since), api.Time(f.Until), nil))
		q.Set("subjects", "all")
		q.Set("limit", strconv.Itoa(maxEvidenceIncidents))
		q.Set("after", incidentList.token(&api.Incident{Start: api.Time(f.Until + 1), ID: "0"}))
		all, _ = s.findIncidents(r, q)
	})
	running.start(func() { own, _ = s.findIncidents(r, withEvidence(subjectQuery(f.Subject))) })
	running.wait()
	return append(slices.DeleteFunc(all.Incidents, isAbout(f.Subject)), own.Incidents...)
}

func isAbout(id subject.ID) func(api.Incident) bool {
	return func(i api.Incident) bool { return subject.OfIncident(&i) == id }
}

// withEvidence makes a query for incidents include their evidence, and returns it.
func withEvidence(q url.Values) url.Values {
	q.Set("evidence", "true")
	return q
}
