package web

import (
	"cmp"
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/web/api"
)

// lagHistory serves /v1/lag.
func (s *Server) lagHistory(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	if !q.Has("group") {
		return fail(http.StatusBadRequest, codeBadRequest, "the group parameter is required")
	}
	history, err := s.findLag(r, q)
	if err == nil {
		writeJSON(w, http.StatusOK, history)
	}
	return err
}

// findLag merges a group's lag from all sidecars. It prefers the coordinator's, which looks up timestamps. What only a failing
// peer knows remains a gap.
func (s *Server) findLag(r *http.Request, q url.Values) (out api.LagHistory, _ error) {
	since, err := parseSince(q)
	if err != nil {
		return out, err
	}
	until, err := parseTime(q, "until", math.MaxInt64)
	if err != nil {
		return out, err
	}
	v, group := viewOf(r), q.Get("group")
	asked := s.peers.get(aboutSelectedGroup(r, q), v, "/v1/lag", q, maxPageBytes)
	own := lagarchive.Fill(s.o.Lag().AppendSpans(nil, group), v.LagArchive.Of(group))
	lists := [][]api.LagSpan{nil, merge.LagSpansToAPI(own)}
	coordinator := groupPartition(v, group).Coordinator
	if q.Get("detail") == "true" {
		out.Detail = convert.LagDetail(s.o.Lag().Detail(group))
	}
	asked.each(func(a answer) (bool, error) {
		var part api.LagHistory
		switch {
		case a.err != nil || json.Unmarshal(a.body, &part) != nil:
		case a.peer.broker == coordinator:
			lists[0], out.Detail = part.Spans, cmp.Or(part.Detail, out.Detail)
		default:
			lists, out.Detail = append(lists, part.Spans), cmp.Or(out.Detail, part.Detail)
		}
		return true, nil
	})
	out.Spans = slices.DeleteFunc(merge.LagSpans(lists...), func(s api.LagSpan) bool { return int64(s.Until) < since || int64(s.From) > until })
	return out, nil
}

// periodQuery returns the parameters that select a period and, unless it is nil, a group.
func periodQuery(since, until api.Time, group []string) url.Values {
	format := func(at api.Time) []string { return []string{time.UnixMilli(int64(at)).UTC().Format(time.RFC3339Nano)} }
	q := url.Values{"since": format(since), "until": format(until)}
	if group != nil {
		q["group"] = group
	}
	return q
}
