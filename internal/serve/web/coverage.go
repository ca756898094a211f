package web

import (
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// coverage serves /v1/coverage: how far back the merged history of the responding sidecars is complete.
func (s *Server) coverage(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, s.findCoverage(r, q))
	return nil
}

func (s *Server) findCoverage(r *http.Request, q url.Values) *api.Coverage {
	v := viewOf(r)
	asked := s.peers.get(aboutSelectedGroup(r, q), v, "/v1/coverage", q, maxPageBytes)
	parts := []*api.Coverage{convert.Coverage(v, q.Get("group"), s.o.Now())}
	asked.each(func(a answer) (bool, error) {
		if part := new(api.Coverage); a.err == nil && json.Unmarshal(a.body, part) == nil {
			parts = append(parts, part)
		}
		return true, nil // this sidecar's own part already assumes the worst for the peers' partitions
	})
	return merge.Coverage(parts...)
}
