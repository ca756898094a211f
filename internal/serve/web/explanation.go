package web

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// explanation serves /v1/explanation. The group ID is a query parameter, because some IDs cannot be sent in a URL path
// by a browser.
func (s *Server) explanation(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	zone, err := parseZone(q)
	if err != nil {
		return err
	}
	if !q.Has("group") {
		return fail(http.StatusBadRequest, codeBadRequest, "the group parameter is required")
	}
	got, err := s.findRebalances(r, q.Get("group"), url.Values{"last": {"1"}, "id": q["id"], "epoch": q["epoch"]})
	var incidents api.IncidentList
	f, failed := errors.AsType[*failure](err)
	if isKnown := err == nil || failed && f.code == codeNotFound; isKnown && q.Get("id")+q.Get("epoch") == "" {
		var listErr error
		if incidents, listErr = s.findIncidents(r, url.Values{"group": q["group"]}); listErr != nil {
			return listErr
		}
	}
	if err != nil && len(incidents.Incidents) > 0 { // only the incidents remain of a removed group
		got, err = &api.Rebalances{Group: q.Get("group"), Completeness: incidents.Completeness}, nil
	}
	if err != nil {
		return err
	}
	selected := q.Get("id")+q.Get("epoch") != ""
	if len(got.Rebalances) == 0 && selected {
		if len(got.NotCurrent) > 0 {
			return notCurrentError(got.NotCurrent, "group %.300q has no recorded rebalance that matches the request", got.Group)
		}
		return fail(http.StatusNotFound, codeNotFound,
			"this rebalance of group %.300q was not found on any instance that responded", got.Group)
	}
	clock := humanize.Clock{Now: s.o.Now(), Zone: zone}
	out := s.explain(r, got, clock, selected)
	out.Incidents, out.Words.Sentence = incidents.Incidents, describe.WithRecentIncident(out.Words.Sentence, clock, incidents.Incidents)
	if !selected {
		out.Answer = describe.Answer(clock, &describe.AnswerFacts{
			Group: got.Group, Now: out.Group, Unanswered: isUnanswered(out.Group, got), Rebalances: got.Rebalances, Episodes: got.Episodes,
			Incidents: incidents.Incidents, Gaps: got.Gaps,
		})
		out.Document = new(document.OfAnswer(out.Answer, document.Extras{}))
	}
	writeJSON(w, http.StatusOK, out)
	return nil
}

// isUnanswered reports whether a group may exist although no sidecar has reported it.
func isUnanswered(g *api.Group, got *api.Rebalances) bool {
	return g == nil && (got.Exists || len(got.Missing)+len(got.Loading)+len(got.NotCurrent) > 0)
}

// explain describes a rebalance and its group. selected is set if the request names the rebalance.
func (s *Server) explain(r *http.Request, got *api.Rebalances, clock humanize.Clock, selected bool) *api.Explanation {
	out := &api.Explanation{
		Rebalance: first(got.Rebalances), Episode: first(got.Episodes), Now: api.Time(clock.Now.UnixMilli()),
		UnobservedEpoch: got.UnobservedEpoch, BrokerLog: got.BrokerLog, Completeness: got.Completeness,
	}
	if got.Exists {
		out.Group = s.groupIfKnown(r, got.Group, &out.Completeness)
	}
	if out.Group != nil {
		out.Health = describe.Health(out.Group)
		describe.OmitTuningAdvice(out.Group.Diagnosis, got.Episodes, got.Rebalances)
	}
	out.Words = wordsOf(&display.Text{Clock: clock}, out.Rebalance, out.Group)
	if got.UnobservedEpoch > 0 && out.Rebalance != nil {
		out.Words.Remarks = append(out.Words.Remarks, "history: the group has rebalanced again since the latest known rebalance")
	}
	headline := describe.Headline
	if selected {
		headline = describe.EpisodeHeadline
	}
	out.Words.Sentence = headline(clock, got.Group, out.Episode, out.Group, isUnanswered(out.Group, got))
	if one := out.Rebalance; one != nil && one.TraceID != nil && s.o.TraceURL != "" {
		out.TraceURL = new(strings.ReplaceAll(s.o.TraceURL, "{traceId}", url.QueryEscape(*one.TraceID)))
	}
	if out.Rebalance != nil {
		out.FormerTopics = out.Rebalance.FormerTopics
	}
	return out
}

// wordsOf returns the lines that the explain and groups commands print about rebalance r and group g, without colors
// or indentation. r and g may be nil.
func wordsOf(t *display.Text, r *api.Rebalance, g *api.Group) api.Words {
	var rebalance wording.RebalanceLines
	var group wording.GroupLines
	if r != nil {
		rebalance = describe.Rebalance(r, t)
	}
	if g != nil {
		group = describe.Group(g, t)
	}
	for _, line := range rebalance.Waiting {
		rebalance.Members = append(rebalance.Members, "waiting "+line)
	}
	var remarks []string
	for _, l := range group.Findings {
		remarks = append(remarks, l.Label+": "+l.Line)
	}
	return api.Words{
		Cost: unindented(rebalance.Cost), Members: unindented(rebalance.Members),
		Verdict: unindented(group.Verdict), Lag: unindented(group.Lag),
		Remarks: unindented(remarks),
	}
}

// unindented returns lines without their indentation. It never returns nil, so that the JSON value is always an array.
func unindented(lines []string) []string {
	out := make([]string, len(lines))
	for i, line := range lines {
		out[i] = strings.TrimSpace(line)
	}
	return out
}

// groupIfKnown returns the group with the given ID, or nil if the sidecar of the group's coordinator does not return
// it. Other sidecars may still have the group's rebalances. The lookup is a second request to the peers, so it can fail
// although the first succeeded; groupIfKnown then adds the reason to has.
func (s *Server) groupIfKnown(r *http.Request, id string, has *api.Completeness) (g *api.Group) {
	encoded, err := s.findGroup(r, id)
	f, failed := errors.AsType[*failure](err)
	if failed && f.code != codeNotFound && len(has.Missing)+len(has.NotCurrent) == 0 {
		if has.Missing = f.missing; len(f.missing) == 0 {
			has.Missing = []api.Missing{{Broker: kafka.NoNode, Error: f.message}}
		}
	}
	if err != nil || json.Unmarshal(encoded, &g) != nil {
		return nil
	}
	return g
}

func first[T any](list []T) *T {
	if len(list) == 0 {
		return nil
	}
	return &list[0]
}

// parseZone parses a UTC offset. Zone names are not accepted because the container image has no time zone database.
func parseZone(q url.Values) (*time.Location, error) {
	text := q.Get("utcOffset")
	if text == "" || text == "0" {
		return time.UTC, nil
	}
	const maximum = 18 * 60
	minutes, err := strconv.Atoi(text)
	if err != nil || minutes < -maximum || minutes > maximum {
		return nil, fail(http.StatusBadRequest, codeBadRequest,
			"utcOffset: %.40q is not a number of minutes in the range -%d to %[2]d", text, maximum)
	}
	name := "UTC" + time.Time{}.In(time.FixedZone("", 60*minutes)).Format("-07:00")
	return time.FixedZone(name, 60*minutes), nil
}
