package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/cohort"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// incidentList implements paging for /v1/incidents.
var incidentList = newestFirst[api.Incident]{
	parse: func(body []byte) ([]api.Incident, string, api.Completeness, error) {
		var l api.IncidentList
		err := json.Unmarshal(body, &l)
		return l.Incidents, l.Next, l.Completeness, err
	},
	join:    joinIncidentCopies,
	compare: merge.CompareIncidents,
	token:   func(i *api.Incident) string { return newToken(fmt.Sprintf("%d@%s", i.Start, i.ID)) },
	path:    "/v1/incidents",
}

// joinIncidentCopies merges only the records that have the same position in the list. Merging records with different
// starts moves an incident down the list, possibly past the end of the page, so that is done once the page has been cut.
func joinIncidentCopies(parts ...[]api.Incident) (list []api.Incident) {
	all := slices.Concat(parts...)
	sorting.Func(all, func(a, b api.Incident) int { return merge.CompareIncidents(&a, &b) })
	for _, i := range all {
		if last := len(list) - 1; last >= 0 && merge.CompareIncidents(&list[last], &i) == 0 {
			list[last] = merge.Incidents([]api.Incident{list[last], i})[0]
		} else {
			list = append(list, i)
		}
	}
	return list
}

// incidents serves /v1/incidents: the past and open incidents, newest first.
func (s *Server) incidents(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	out, err := s.findIncidents(r, q)
	if err == nil {
		writeJSON(w, http.StatusOK, out)
	}
	return err
}

// findIncidents returns a page of the incidents that q selects, merged from all sidecars.
func (s *Server) findIncidents(r *http.Request, q url.Values) (out api.IncidentList, err error) {
	p, err := parsePage(q)
	if err != nil {
		return out, err
	}
	selects, err := parseIncidentFilter(q, p)
	if err != nil {
		return out, err
	}
	selectsOnAnyPage, _ := parseIncidentFilter(q, page{}) // the parameters are valid
	only, isOne, err := parseSubject(q)
	if err != nil {
		return out, err
	}
	// One sidecar's record may lack the start, the end or the peak that the filter tests. A subject has few incidents, so
	// all of them are merged before they are filtered. For all subjects that would be too much data.
	gathered, now, wantsEvidence := p, s.o.Now(), q.Get("evidence") == "true"
	if isOne {
		q, gathered = subjectQuery(only), page{limit: maxLimit, bytes: maxPageBytes}
		q.Set("evidence", strconv.FormatBool(wantsEvidence))
	}
	toAPI := func(record *incident.Incident) api.Incident {
		i := convert.Incident(record, now)
		if wantsEvidence {
			i.Evidence = record.Evidence
		}
		return i
	}
	own := func(v *pipeline.View) (ours part[api.Incident], err error) {
		var records []*incident.Incident
		switch {
		case isOne:
			records = v.Incidents.About(only)
		case q.Get("subjects") == "all":
			records = v.Incidents.All()
		case q.Get("subjects") == "others":
			records = slices.DeleteFunc(v.Incidents.All(), func(i *incident.Incident) bool { return i.Subject.IsGroup() })
		default:
			records = v.Incidents.OfGroups()
		}
		if isOne {
			for _, record := range records {
				ours.list = append(ours.list, toAPI(record))
			}
			return ours, nil
		}
		if q.Get("ended") == "true" { // status requests these, and must not pay for wording the open ones during a large outage
			records = slices.DeleteFunc(records, (*incident.Incident).IsOpen)
		}
		examples := foldAbridged(v, records, now, selectsOnAnyPage)
		for _, record := range records {
			if record.IsAbridged && examples[record.ID] == nil {
				continue
			}
			i := toAPI(record)
			if record.IsAbridged {
				i.Cohort = examples[record.ID].Cohort
			}
			switch {
			case !selects(&i):
			case ours.isFull(p):
				return ours, nil
			default:
				if err := ours.add(i); err != nil {
					return ours, err
				}
			}
		}
		return ours, nil
	}
	if out.Incidents, out.Next, out.Completeness, err = incidentList.page(s, aboutSelectedGroup(r, q), q, gathered, own); err != nil {
		return out, err
	}
	out.Incidents = merge.Incidents(out.Incidents)
	if isOne {
		out.Incidents = slices.DeleteFunc(out.Incidents, func(i api.Incident) bool { return !selects(&i) })
		if out.Next = ""; len(out.Incidents) > p.limit {
			out.Incidents, out.Next = out.Incidents[:p.limit], incidentList.token(&out.Incidents[p.limit-1])
		}
	} else {
		out.Incidents = merge.FoldIncidents(out.Incidents, cohort.MinGroups)
	}
	return out, nil
}

// foldAbridged returns one of the selected abridged incidents of each cohort, by its ID. It counts only the groups that v is responsible
// for, because other sidecars may have copies of the same records.
func foldAbridged(v *pipeline.View, records []*incident.Incident, now time.Time, selects func(*api.Incident) bool) map[string]*api.Incident {
	var abridged []api.Incident
	for _, record := range records {
		if home, _ := v.Partition(record.Partition); record.IsAbridged && home.Answers {
			if i := incident.ToAPI(record, now); selects(&i) {
				abridged = append(abridged, i)
			}
		}
	}
	examples := make(map[string]*api.Incident)
	for _, i := range merge.FoldIncidents(abridged, 1) {
		examples[i.ID] = &i
	}
	return examples
}

// parseIncidentFilter returns a function that applies the "since", "severity", "ended" and "after" parameters.
func parseIncidentFilter(q url.Values, p page) (func(*api.Incident) bool, error) {
	since, err := parseSince(q)
	if err != nil {
		return nil, err
	}
	severity := diagnose.Severity(q.Get("severity"))
	if severity != "" && severity != diagnose.Critical && severity != diagnose.Warning {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "severity: %.40q is not critical or warning", severity)
	}
	if subjects := q.Get("subjects"); !slices.Contains([]string{"", "groups", "others", "all"}, subjects) {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "subjects: %.40q is not groups, others or all", subjects)
	}
	startText, id, _ := strings.Cut(p.after, "@")
	start, err := strconv.ParseInt(startText, 10, 64)
	if p.hasAfter && (err != nil || id == "") {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "after: %v", errBadToken)
	}
	after := &api.Incident{Start: api.Time(start), ID: id}
	onlyEnded := q.Get("ended") == "true"
	return func(i *api.Incident) bool {
		if onlyEnded && i.End == nil {
			return false
		}
		// A reconstructed incident was last seen when it was reconstructed, which can be long after its end.
		wasSeen := i.Ongoing || i.LastSeen >= api.Time(since) && !i.Reconstructed
		wasOpen := wasSeen || i.End != nil && *i.End >= api.Time(since)
		isSevere := severity != diagnose.Critical || i.Severity == string(diagnose.Critical)
		return wasOpen && isSevere && (!p.hasAfter || merge.CompareIncidents(after, i) < 0)
	}, nil
}
