package web

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/serve/web/internal/timeline"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// maxTimelineBytes is the size limit for a /v1/timeline response. It is enough for the rebalances and rebalance counts
// of 10,000 groups.
const maxTimelineBytes = 2 * maxPageBytes

// timeline builds the response of /v1/timeline.
func (s *Server) timeline(r *http.Request) (*api.Timeline, error) {
	q, err := query(r)
	if err != nil {
		return nil, err
	}
	return s.findTimeline(r, q)
}

func (s *Server) findTimeline(r *http.Request, q url.Values) (*api.Timeline, error) {
	now := s.o.Now()
	which, bytes, err := parseTimeline(q, now)
	if err != nil {
		return nil, err
	}
	v := viewOf(r)
	if words := strings.Fields(strings.ToLower(q.Get("search"))); len(words) > 0 {
		selects, isFound := which.Selects, s.searching(v, words)
		which.Selects = func(group string) bool { return selects(group) && isFound(group) }
	}
	asked := s.peers.get(aboutSelectedGroup(r, q), v, "/v1/timeline", q, bytes)
	parts := []*api.Timeline{timeline.New(v, s.o.Tallies, which)}
	parts[0].Completeness = convert.Completeness(v, now)
	roles := asked.parsed(parts[0].OffsetsPartitions, func(a answer) ([]int32, error) {
		part := new(api.Timeline)
		err := json.Unmarshal(a.body, part)
		if err == nil {
			parts = append(parts, part)
		}
		return part.OffsetsPartitions, err
	})
	out := timeline.Join(parts, bytes)
	out.Since, out.Until, out.Now = api.Time(which.Since), api.Time(which.Until), api.Time(now.UnixMilli())
	roles.complete(&out.Completeness)
	return out, nil
}

// searching returns a function that reports whether a group has each of some words, in lowercase, in its ID or its keywords.
func (s *Server) searching(v *pipeline.View, words []string) func(group string) bool {
	users, results := s.topicUsers(v), make(map[string]bool)
	return func(id string) bool {
		if _, isKnown := results[id]; !isKnown {
			names := []string{id}
			if g, exists := v.Group(id); exists {
				names = append(names, users.Keywords(g)...)
			}
			text := strings.ToLower(strings.Join(names, " "))
			results[id] = !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
		}
		return results[id]
	}
}

func parseTimeline(q url.Values, now time.Time) (which timeline.Question, bytes int, err error) {
	// If a coordinator's clock is ahead, the records it has just written appear to be in the future.
	if which.Until, err = parseTime(q, "until", now.Add(time.Minute).UnixMilli()); err != nil {
		return which, 0, err
	}
	last, err := humanize.ParseDuration(cmp.Or(q.Get("last"), "1h"))
	if err != nil {
		return which, 0, fail(http.StatusBadRequest, codeBadRequest, "last: %v", err)
	}
	if which.Since, err = parseTime(q, "since", min(which.Until, now.UnixMilli())-last.Milliseconds()); err != nil {
		return which, 0, err
	}
	if which.Since > which.Until {
		return which, 0, fail(http.StatusBadRequest, codeBadRequest, "since must not be later than until")
	}
	matches, err := parseMatch(q)
	if err != nil {
		return which, 0, err
	}
	which.Now = now.UnixMilli()
	only, one := q.Get("group"), q.Has("group")
	which.Selects = func(group string) bool { return (!one || group == only) && matches(group) }
	bytes, err = positive(q, "bytes", maxTimelineBytes, maxTimelineBytes)
	return which, bytes, err
}

// serialized returns a handler that runs build for at most one client and one peer at a time, and makes other requests
// wait. Every open web UI refreshes on the same event, and building a response can take tens of megabytes. The response
// is written after the lock is released, so that a slow client does not block other clients.
func serialized[T any](build func(*http.Request) (*T, error)) handler {
	turns := map[bool]*sync.Mutex{false: {}, true: {}}
	alone := func(r *http.Request) (*T, error) {
		turn := turns[isLocal(r)]
		turn.Lock()
		defer turn.Unlock()
		if err := r.Context().Err(); err != nil {
			return nil, err
		}
		return build(r)
	}
	return func(w http.ResponseWriter, r *http.Request) error {
		t, err := alone(r)
		if err == nil {
			writeJSON(w, http.StatusOK, t)
		}
		return err
	}
}
