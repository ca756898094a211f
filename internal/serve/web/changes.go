package web

import (
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// changesQuery is a parsed request to /v1/changes.
type changesQuery struct {
	page
	last  api.Change // offset and log of the previous page's last change, if hasAfter is set
	since int64      // Unix milliseconds
	topic string     // empty matches any topic
}

func parseChangesQuery(q url.Values) (w changesQuery, err error) {
	w.topic = q.Get("topic")
	if w.page, err = parsePage(q); err != nil {
		return w, err
	}
	if w.since, err = parseSince(q); err != nil {
		return w, err
	}
	if w.hasAfter {
		offset, log, _ := strings.Cut(w.after, " of ")
		w.last.Offset, w.last.ReplacedLog = kafka.Offset(wholeNumber(offset)), wholeNumber(log)
		if w.last.ReplacedLog < 0 || w.last.Offset < 0 || nameOfChange(&w.last) != w.after {
			return w, fail(http.StatusBadRequest, codeBadRequest, "after: %v", errBadToken)
		}
	}
	return w, nil
}

func wholeNumber(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64) // the caller detects invalid input by formatting the result again
	return n
}

// nameOfChange returns a unique name for metadata change c. The name is the change's offset. If the metadata log that
// contained the change has since been replaced, the name also includes that log's number.
func nameOfChange(c *api.Change) string {
	name := strconv.FormatInt(int64(c.Polled.SortOffset(c.Offset)), 10)
	if c.ReplacedLog > 0 {
		name += " of " + strconv.FormatInt(c.ReplacedLog, 10)
	}
	return name
}

// newest returns the position in the change history at which the requested page starts. If there is no entry at that
// position, the page starts at the next older entry.
func (w *changesQuery) newest(log int64) kafka.Offset {
	if !w.hasAfter {
		return math.MaxInt64
	}
	return history.PlaceOf(log-w.last.ReplacedLog, w.last.Offset) - 1
}

// own returns as many of this sidecar's changes as fit on the page.
func (w *changesQuery) own(v *pipeline.View) (out part[api.Change], err error) {
	setOffs, about, log := convert.NewSetOffs(v, nil), w.about(v), v.MetadataLog()
	for e := range v.Changes(w.newest(log)) {
		if e.Time < w.since {
			continue // not break: controller clocks differ, so timestamps need not be monotonic
		}
		if !about(e) && !setOffs.Topic(e, w.topic) {
			continue
		}
		if out.isFull(w.page) {
			break
		}
		c := convert.Change(e)
		c.Rebalances, c.ReplacedLog = setOffs.By(e), log-e.Log
		if err := out.add(c); err != nil {
			return out, err
		}
	}
	return out, nil
}

// about returns a predicate that reports whether a history entry concerns the requested topic. An entry does if it
// names the topic or a broker that hosts one of the topic's replicas.
func (w *changesQuery) about(v *pipeline.View) func(*history.Entry) bool {
	if w.topic == "" {
		return func(*history.Entry) bool { return true }
	}
	brokers := make(map[kafka.NodeID]bool)
	if t, ok := v.Image.Topics().ByName(w.topic); ok {
		for _, p := range t.Partitions() {
			for _, id := range p.Replicas {
				brokers[id] = true
			}
		}
	}
	return func(e *history.Entry) bool {
		return slices.ContainsFunc(e.Changes, func(c delta.Change) bool {
			return c.Topic == w.topic || c.OfBroker() && brokers[c.Broker]
		})
	}
}

// changeList implements paging for /v1/changes.
var changeList = newestFirst[api.Change]{
	parse: func(body []byte) ([]api.Change, string, api.Completeness, error) {
		var l api.ChangeList
		err := json.Unmarshal(body, &l)
		return l.Changes, l.Next, l.Completeness, err
	},
	join:    merge.Changes,
	compare: merge.CompareChanges,
	token:   func(c *api.Change) string { return newToken(nameOfChange(c)) },
}

// changes serves /v1/changes.
func (s *Server) changes(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	which, err := parseChangesQuery(q)
	if err != nil {
		return err
	}
	list, next, has, err := changeList.page(s, r, q, which.page, which.own)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, api.ChangeList{Changes: list, Next: next, Completeness: has})
	return nil
}
