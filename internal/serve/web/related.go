package web

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// addGroupProblems adds the groups' problems that concern another subject to its diagnosis. Only a group's owner diagnoses it,
// so this queries the peers as /v1/groups does.
func (s *Server) addGroupProblems(r *http.Request, id subject.ID, d *api.SubjectDiagnosis) error {
	q := url.Values{"severity": {"critical,warning"}, "limit": {strconv.Itoa(maxLimit)}}
	if id.Kind == subject.Topic {
		q.Set("topic", id.Name)
	}
	p, err := parsePage(q)
	if err != nil {
		return err
	}
	describeGroup, err := s.selectGroups(r, q, new(groupfilter.Filter), s.describeListed)
	if err != nil {
		return err
	}
	list, err := s.mergePage(r, "/v1/groups", q, p, describeGroup)
	if err != nil {
		return err
	}
	// A group's owner that blames a broker also tells the other sidecars, so this query only closes the gap until they have heard.
	if id.Kind != subject.Broker && slices.ContainsFunc(list.Missing, func(m api.Missing) bool { return !m.Covered }) {
		d.Diagnosis.UncheckedConditions = append(d.Diagnosis.UncheckedConditions,
			api.UncheckedCondition{Condition: "the problems of consumer groups", Reason: "a sidecar that owns some groups is missing"})
	}
	for _, encoded := range list.groups {
		var g struct { // the fields of an api.Group
			Group     string
			Diagnosis api.Diagnosis
		}
		if err := json.Unmarshal(encoded.json, &g); err != nil {
			return err
		}
		describe.AddGroup(d, g.Group, &g.Diagnosis)
	}
	return nil
}

// addSettlingIncident completes a group's diagnosis. It converts only recent incidents, because a list calls it for every group.
func (s *Server) addSettlingIncident(v *pipeline.View, group string, d *api.Diagnosis) {
	if d.Problem() != nil {
		return
	}
	now := s.o.Now()
	var recent []api.Incident
	for _, i := range v.Incidents.Of(group) {
		if i.IsOpen() || now.Sub(time.UnixMilli(i.ClosedAt)) < describe.SettlingTime {
			recent = append(recent, convert.Incident(i, now))
		}
	}
	describe.SetSettlingIncident(d, recent, now)
}
