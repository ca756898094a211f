package web

import (
	"net/http"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// advice serves /v1/advice: the groups that rebalanced, with suggested remedies.
func (s *Server) advice(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	since, err := parseSince(q)
	if err != nil {
		return err
	}
	var only *string
	if q.Has("group") {
		only = new(q.Get("group"))
	}
	return s.pageOfGroups(w, aboutSelectedGroup(r, q), q, only, func(v *pipeline.View, g *pipeline.Group) (any, api.ReadAt) {
		if one := convert.GroupAdvice(v, g, since); one != nil {
			return one, one.ReadAt
		}
		return nil, api.ReadAt{}
	})
}
