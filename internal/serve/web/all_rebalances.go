package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// cursor is a position in the list of all rebalances, which is ordered newest first.
type cursor struct {
	startedAt int64
	epoch     int32
	id        string
}

// compare orders two cursors. It returns a negative number if p comes before o in the list of rebalances.
func (p cursor) compare(o cursor) int {
	return cmp.Or(cmp.Compare(o.startedAt, p.startedAt), cmp.Compare(o.epoch, p.epoch), cmp.Compare(o.id, p.id))
}

func cursorOf(r *api.Rebalance) cursor { return cursor{int64(r.StartedAt), r.Epoch, r.ID} }

// String returns the cursor in the form used in page tokens.
func (p cursor) String() string { return fmt.Sprintf("%d/%d/%s", p.startedAt, p.epoch, p.id) }

func parseCursor(text string) (p cursor, err error) {
	parts := strings.SplitN(text, "/", 3)
	if len(parts) != 3 {
		return p, errBadToken
	}
	startedAt, timeErr := strconv.ParseInt(parts[0], 10, 64)
	epoch, epochErr := strconv.ParseInt(parts[1], 10, 32)
	p = cursor{startedAt, int32(epoch), parts[2]}
	if timeErr != nil || epochErr != nil || p.String() != text {
		return p, errBadToken
	}
	return p, nil
}

// rebalanceListQuery is a parsed request to /v1/rebalances.
type rebalanceListQuery struct {
	page
	from  cursor // exclusive start of the page, if hasAfter is set
	since int64  // Unix milliseconds
}

func parseRebalanceListQuery(q url.Values) (p rebalanceListQuery, err error) {
	if p.page, err = parsePage(q); err != nil {
		return p, err
	}
	if p.since, err = parseSince(q); err != nil {
		return p, err
	}
	if p.hasAfter {
		if p.from, err = parseCursor(p.after); err != nil {
			return p, fail(http.StatusBadRequest, codeBadRequest, "after: %v", err)
		}
	}
	return p, nil
}

// own returns as many of this sidecar's rebalances as fit on the page.
func (p *rebalanceListQuery) own(v *pipeline.View) (out part[api.Rebalance], err error) {
	// Sort before encoding, since a page needs only a hundred of what may be many thousands.
	var held []*rebalance.Rebalance
	for newest := range v.NewestRebalances() {
		for _, r := range v.LoggedRebalances(newest.Group) {
			if r.StartedAt >= p.since && (!p.hasAfter || r.StartedAt <= p.from.startedAt) {
				held = append(held, r)
			}
		}
	}
	sorting.Func(held, func(a, b *rebalance.Rebalance) int {
		if order := cmp.Or(cmp.Compare(b.StartedAt, a.StartedAt), cmp.Compare(b.Epoch, a.Epoch)); order != 0 {
			return order // formatting the IDs would take most of the time
		}
		return cmp.Compare(b.ID.String(), a.ID.String())
	})
	for _, r := range held {
		one := convert.Rebalance(v, r)
		if p.hasAfter && p.from.compare(cursorOf(&one)) >= 0 {
			continue
		}
		if out.isFull(p.page) {
			break
		}
		if err := out.add(one); err != nil {
			return out, err
		}
	}
	return out, nil
}

// rebalanceList implements paging for /v1/rebalances.
var rebalanceList = newestFirst[api.Rebalance]{
	parse: func(body []byte) ([]api.Rebalance, string, api.Completeness, error) {
		var l api.RebalanceList
		err := json.Unmarshal(body, &l)
		return l.Rebalances, l.Next, l.Completeness, err
	},
	join:    merge.Rebalances,
	compare: merge.NewestFirst,
	token:   func(r *api.Rebalance) string { return newToken(cursorOf(r).String()) },
}

// allRebalances serves /v1/rebalances: the rebalances of all groups, newest first.
func (s *Server) allRebalances(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	which, err := parseRebalanceListQuery(q)
	if err != nil {
		return err
	}
	list, next, has, err := rebalanceList.page(s, r, q, which.page, which.own)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, api.RebalanceList{Rebalances: list, Next: next, Completeness: has})
	return nil
}
