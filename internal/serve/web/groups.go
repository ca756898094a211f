package web

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// groups serves /v1/groups.
func (s *Server) groups(w http.ResponseWriter, r *http.Request) error {
	q, filter, err := parseFilter(r)
	if err != nil {
		return err
	}
	return s.listGroups(w, r, q, filter)
}

// summaries serves /v1/summaries.
func (s *Server) summaries(w http.ResponseWriter, r *http.Request) error {
	q, filter, err := parseFilter(r)
	if err != nil {
		return err
	}
	return s.pageOfSelected(w, r, q, filter,
		func(v *pipeline.View, g *pipeline.Group, l *lag.Group, d *api.Diagnosis, usesTopic string) (any, api.ReadAt) {
			one, settings := convert.Summary(v, g, l), s.o.GroupRules().For(g.ID)
			one.Labels, one.Ignored, one.Problem = settings.Labels, settings.Ignore, d.Problem()
			one.UsesTopic = usesTopic
			one.Health = describe.Health((&api.Group{Diagnosis: d, Ignored: one.Ignored, Lag: one.Lag}))
			if q.Get("keywords") == "true" {
				one.Keywords = s.topicUsers(v).Keywords(g)
			}
			if one.Lag != nil && q.Get("trend") == "true" {
				one.Trend = describe.PeaksPerMinute(one.Lag, convert.LagHistory(s.o.Lag().History(g.ID)))
			}
			for i := range d.Findings {
				one.FindingKinds = append(one.FindingKinds, d.Findings[i].Kind)
			}
			return one, one.ReadAt
		})
}

// addSettings adds what groups.rules says about g.
func (s *Server) addSettings(g *api.Group) {
	settings := s.o.GroupRules().For(g.Group)
	g.Labels, g.MaxLagMs, g.Ignored = settings.Labels, settings.MaxLag.Milliseconds(), settings.Ignore
}

// pageChecker returns a function that returns one checker for the groups of a page, which all come from the same view.
func (s *Server) pageChecker() func(*pipeline.View) *diagnose.Checker {
	var checker *diagnose.Checker
	return func(v *pipeline.View) *diagnose.Checker {
		if checker == nil {
			checker = s.checker(v)
		}
		return checker
	}
}

func parseFilter(r *http.Request) (url.Values, *groupfilter.Filter, error) {
	q, err := query(r)
	if err != nil {
		return nil, nil, err
	}
	filter, err := groupfilter.ParseFilter(q.Get("verdict"), q.Get("type"), q.Get("state"), q.Get("match"))
	if err != nil {
		return nil, nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return q, filter, nil
}

// parseSelector parses the parameters that select groups by their findings and labels. Each may be repeated.
func parseSelector(q url.Values) (*groupfilter.Selector, error) {
	list := func(name string) string { return strings.Join(q[name], ",") }
	selector, err := groupfilter.ParseSelector(list("severity"), list("kind"), list("label"))
	if err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return selector, nil
}

// parseMatch returns a predicate for the "match" query parameter, which is a regular expression. If the parameter is
// absent, every name matches.
func parseMatch(q url.Values) (func(name string) bool, error) {
	filter, err := groupfilter.ParseFilter("", "", "", q.Get("match"))
	if err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return func(name string) bool { return filter.Match == nil || filter.Match.MatchString(name) }, nil
}

// verify serves /v1/verify.
func (s *Server) verify(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	return s.listGroups(w, r, q, groupfilter.Disagreeing())
}

func (s *Server) listGroups(w http.ResponseWriter, r *http.Request, q url.Values, filter *groupfilter.Filter) error {
	return s.pageOfSelected(w, r, q, filter, s.describeListed)
}

// describer returns the entry of a diagnosed group in a list.
type describer func(v *pipeline.View, g *pipeline.Group, l *lag.Group, d *api.Diagnosis, usesTopic string) (any, api.ReadAt)

// describeListed is the describer of /v1/groups.
func (s *Server) describeListed(v *pipeline.View, g *pipeline.Group, l *lag.Group, d *api.Diagnosis, usesTopic string) (any, api.ReadAt) {
	one := convert.Group(v, g)
	one.Lag, one.Diagnosis, one.UsesTopic = convert.GroupLag(l), d, usesTopic
	s.addSettings(one)
	return one, one.ReadAt
}

// pageOfSelected is like pageOfGroups, but describes only the groups that match the filter and the selector in q.
func (s *Server) pageOfSelected(w http.ResponseWriter, r *http.Request, q url.Values, filter *groupfilter.Filter, describe describer) error {
	describeSelected, err := s.selectGroups(r, q, filter, describe)
	if err != nil {
		return err
	}
	return s.pageOfGroups(w, r, q, nil, describeSelected)
}

// selectGroups returns a function that describes a group if it matches the filter and the selector in q.
func (s *Server) selectGroups(r *http.Request, q url.Values, filter *groupfilter.Filter, describe describer) (
	func(*pipeline.View, *pipeline.Group) (any, api.ReadAt), error,
) {
	selector, err := parseSelector(q)
	if err != nil {
		return nil, err
	}
	checker, users, topic := s.pageChecker(), s.topicUsers(viewOf(r)), q.Get("topic")
	var unverified map[*pipeline.Group]bool     // nil if any group may be selected
	if selector.NeedsProblem() && topic == "" { // with a topic, too few groups are checked to pay for the triage
		list, _ := checker(viewOf(r)).Triage()
		unverified = make(map[*pipeline.Group]bool, len(list))
		for _, g := range list {
			unverified[g] = true
		}
	}
	return func(v *pipeline.View, g *pipeline.Group) (any, api.ReadAt) {
		if unverified != nil && !unverified[g] {
			return nil, api.ReadAt{}
		}
		usesTopic := ""
		if topic != "" {
			usesTopic = users.Use(g, topic)
		}
		isSelected := filter.Selects(g) && (topic == "" || usesTopic != "")
		if !isSelected || selector.NeedsProblem() && !checker(v).HasProblem(g) {
			return nil, api.ReadAt{}
		}
		d := convert.BriefDiagnosis(checker(v).Check(g), q.Get("candidates") == "true")
		if !selector.Selects(s.o.GroupRules().For(g.ID).Labels, d) {
			return nil, api.ReadAt{}
		}
		s.addSettlingIncident(v, g.ID, d)
		return describe(v, g, checker(v).Lag(g), d, usesTopic)
	}, nil
}

// pageOfGroups writes one page of groups, merged from all sidecars. See page for only, and ownGroups for describe.
func (s *Server) pageOfGroups(w http.ResponseWriter, r *http.Request, q url.Values, only *string,
	describe func(*pipeline.View, *pipeline.Group) (any, api.ReadAt),
) error {
	p, err := parsePage(q)
	if err != nil {
		return err
	}
	p.only = only
	merged, err := s.mergePage(r, r.URL.EscapedPath(), q, p, describe)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, merged.encoded())
	return nil
}

func (s *Server) mergePage(r *http.Request, path string, q url.Values, p page,
	describe func(*pipeline.View, *pipeline.Group) (any, api.ReadAt),
) (*groupList, error) {
	v := viewOf(r)
	asked := s.peers.get(r, v, path, q, p.bytes)
	own, err := ownGroups(v, p, func(g *pipeline.Group) (any, api.ReadAt) { return describe(v, g) })
	if err != nil {
		return nil, err
	}
	own.Completeness = convert.Completeness(v, s.o.Now())
	parts := []*groupList{own}
	roles := asked.parsed(own.OffsetsPartitions, func(a answer) ([]int32, error) {
		part, err := parseGroups(a, p)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
		return part.OffsetsPartitions, nil
	})
	return roles.merge(parts, p), nil
}
