package web

import (
	"net/http"
	"net/url"

	"github.com/kraftside/kraftside/findings"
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
	checker := s.pageChecker()
	return s.pageOfGroups(w, r, q, func(v *pipeline.View, g *pipeline.Group) (any, api.ReadAt) {
		if !filter.Selects(g) {
			return nil, api.ReadAt{}
		}
		one := api.NewSummary(v, g, checker(v).Lag(g))
		one.Problem = api.NewDiagnosis(checker(v).Check(g)).Problem()
		return one, one.ReadAt
	})
}

// pageChecker returns a function that returns one checker for the groups of a page, which all come from the same view.
func (s *Server) pageChecker() func(*pipeline.View) *findings.Checker {
	var checker *findings.Checker
	return func(v *pipeline.View) *findings.Checker {
		if checker == nil {
			checker = s.checker(v)
		}
		return checker
	}
}

func parseFilter(r *http.Request) (url.Values, *api.Filter, error) {
	q, err := query(r)
	if err != nil {
		return nil, nil, err
	}
	filter, err := api.ParseFilter(q.Get("verdict"), q.Get("type"), q.Get("state"), q.Get("match"))
	if err != nil {
		return nil, nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return q, filter, nil
}

// parseMatch returns a predicate for the "match" query parameter, which is a regular expression. If the parameter is
// absent, every name matches.
func parseMatch(q url.Values) (func(name string) bool, error) {
	filter, err := api.ParseFilter("", "", "", q.Get("match"))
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
	return s.listGroups(w, r, q, api.Disagreeing())
}

func (s *Server) listGroups(w http.ResponseWriter, r *http.Request, q url.Values, filter *api.Filter) error {
	checker := s.pageChecker()
	return s.pageOfGroups(w, r, q, func(v *pipeline.View, g *pipeline.Group) (any, api.ReadAt) {
		if !filter.Selects(g) {
			return nil, api.ReadAt{}
		}
		one := api.NewGroup(v, g)
		one.Lag, one.Diagnosis = api.NewGroupLag(checker(v).Lag(g)), api.NewDiagnosis(checker(v).Check(g))
		return one, one.ReadAt
	})
}

// pageOfGroups writes one page of groups, merged from all sidecars. The describe argument is documented on ownGroups.
func (s *Server) pageOfGroups(w http.ResponseWriter, r *http.Request, q url.Values, describe func(*pipeline.View, *pipeline.Group) (any, api.ReadAt)) error {
	p, err := parsePage(q)
	if err != nil {
		return err
	}
	v := viewOf(r)
	asked := s.peers.get(r, v, r.URL.EscapedPath(), q, p.bytes)
	own, err := ownGroups(v, p, func(g *pipeline.Group) (any, api.ReadAt) { return describe(v, g) })
	if err != nil {
		return err
	}
	own.Completeness = api.NewCompleteness(v, s.o.Now())
	parts := []*groupList{own}
	roles := asked.parsed(own.OffsetsPartitions, func(a answer) ([]int32, error) {
		part, err := parseGroups(a, p)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
		return part.OffsetsPartitions, nil
	})
	writeJSON(w, http.StatusOK, roles.page(parts, p))
	return nil
}
