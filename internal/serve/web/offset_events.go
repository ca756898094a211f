package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// offsetEventList implements paging for /v1/offset-events.
var offsetEventList = newestFirst[api.OffsetEvent]{
	parse: func(body []byte) ([]api.OffsetEvent, string, api.Completeness, error) {
		var l api.OffsetEventList
		err := json.Unmarshal(body, &l)
		return l.OffsetEvents, l.Next, l.Completeness, err
	},
	join:    merge.OffsetEvents,
	compare: merge.CompareOffsetEvents,
	token:   func(e *api.OffsetEvent) string { return newToken(fmt.Sprintf("%d@%s", e.At, e.ID)) },
}

// offsetEvents serves /v1/offset-events: the rewinds, skips and removals of committed offsets, newest first.
func (s *Server) offsetEvents(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	p, err := parsePage(q)
	if err != nil {
		return err
	}
	since, err := parseSince(q)
	if err != nil {
		return err
	}
	atText, id, _ := strings.Cut(p.after, "@")
	at, err := strconv.ParseInt(atText, 10, 64)
	if p.hasAfter && (err != nil || id == "") {
		return fail(http.StatusBadRequest, codeBadRequest, "after: %v", errBadToken)
	}
	after := &api.OffsetEvent{At: api.Time(at), ID: id}
	selects := func(group string, e *groups.OffsetEvent) bool {
		return e.Last >= since && (!p.hasAfter || e.First <= at) &&
			(!q.Has("group") || group == q.Get("group")) && (!q.Has("topic") || e.Topic == q.Get("topic"))
	}
	list, next, has, err := offsetEventList.page(s, aboutSelectedGroup(r, q), q, p, func(v *pipeline.View) (out part[api.OffsetEvent], err error) {
		for _, e := range convert.OffsetEvents(v, selects) {
			if p.hasAfter && merge.CompareOffsetEvents(after, &e) >= 0 {
				continue
			}
			if out.isFull(p) {
				break
			}
			if err := out.add(e); err != nil {
				return out, err
			}
		}
		return out, nil
	})
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, api.OffsetEventList{OffsetEvents: merge.WithoutFragments(list), Next: next, Completeness: has})
	return nil
}
