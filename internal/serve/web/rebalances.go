package web

import (
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

const (
	defaultLast = 10
	maxLast     = 1000
)

// rebalancesQuery is a parsed request that selects some of one group's rebalances.
type rebalancesQuery struct {
	last  int
	since int64  // Unix milliseconds
	epoch int32  // -1 matches any epoch
	id    string // empty matches any ID
	bytes int
}

func parseRebalancesQuery(q url.Values) (w rebalancesQuery, err error) {
	w.epoch, w.id = -1, q.Get("id")
	if w.last, err = positive(q, "last", defaultLast, maxLast); err != nil {
		return w, err
	}
	if w.bytes, err = positive(q, "bytes", maxPageBytes, maxPageBytes); err != nil {
		return w, err
	}
	if q.Get("since") != "" {
		if w.since, err = parseSince(q); err != nil {
			return w, err
		}
		w.last = maxLast
	}
	if text := q.Get("epoch"); text != "" {
		n, err := strconv.ParseUint(text, 10, 31)
		if err != nil || n > math.MaxInt32 {
			return w, fail(http.StatusBadRequest, codeBadRequest, "epoch: %.40q is not a valid epoch", text)
		}
		w.epoch = int32(n)
	}
	return w, nil
}

// parseSince parses the "since" query parameter and returns it in Unix milliseconds. The default is 0.
func parseSince(q url.Values) (ms int64, err error) { return parseTime(q, "since", 0) }

// parseTime parses the named RFC 3339 parameter and returns it in Unix milliseconds.
func parseTime(q url.Values, name string, fallback int64) (ms int64, err error) {
	text := q.Get(name)
	if text == "" {
		return fallback, nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, fail(http.StatusBadRequest, codeBadRequest,
			"%s: %.40q is not an RFC 3339 time such as 2006-01-02T15:04:05Z", name, text)
	}
	return at.UnixMilli(), nil
}

func (w *rebalancesQuery) has(r *rebalance.Rebalance) bool {
	return r.StartedAt >= w.since && (w.epoch < 0 || w.epoch == r.Epoch) && (w.id == "" || w.id == r.ID.String())
}

// own returns this sidecar's matching rebalances, newest first, up to the count and size limits. The first match is
// returned even if it exceeds the size limit.
func (w *rebalancesQuery) own(v *pipeline.View, group string) ([]api.Rebalance, error) {
	list, bytes := []api.Rebalance{}, 0
	for _, r := range v.LoggedRebalances(group) {
		if !w.has(r) {
			continue
		}
		if len(list) == w.last {
			break
		}
		one := convert.Rebalance(v, r)
		encoded, err := json.Marshal(one)
		if err != nil {
			return nil, err
		}
		bytes += len(encoded)
		if len(list) > 0 && bytes > w.bytes {
			break
		}
		list = append(list, one)
	}
	return list, nil
}

// unobservedEpoch returns this sidecar's part of api.Rebalances.UnobservedEpoch. A sidecar that loads a compacted log learns
// a group's epoch, but not the rebalance that began it.
func (w *rebalancesQuery) unobservedEpoch(v *pipeline.View, group string) int32 {
	g, exists := v.Group(group)
	if isSelection := w.epoch >= 0 || w.id != ""; isSelection || !exists || !v.Answers(g) || v.Assignment.Polled {
		return 0
	}
	// A conversion to another group type is not a rebalance.
	if known := v.Rebalances(group); len(known) > 0 && (known[0].Epoch >= g.Epoch || known[0].Type != g.Type) {
		return 0
	}
	return max(g.Epoch, 0)
}

// pick returns the requested rebalances from the merged list.
func (w *rebalancesQuery) pick(list []api.Rebalance) []api.Rebalance {
	list = slices.DeleteFunc(list, func(r api.Rebalance) bool { return w.id != "" && r.ID != w.id })
	return list[:min(len(list), w.last)]
}

// isSatisfiedBy reports whether a merged response leaves no room for further rebalances.
func (w *rebalancesQuery) isSatisfiedBy(found *api.Rebalances) bool {
	return len(found.Rebalances) == w.last && len(found.Gaps) == 0
}

// rebalances serves /v1/groups/{group}/rebalances.
func (s *Server) rebalances(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	out, err := s.findRebalances(r, r.PathValue("group"), q)
	if err == nil {
		writeJSON(w, http.StatusOK, out)
	}
	return err
}

// findRebalances returns a group's rebalances, merged from the sidecars that follow its __consumer_offsets partition.
// If those have fewer than requested, it queries all peers, because a former replica may have retained more.
func (s *Server) findRebalances(r *http.Request, id string, q url.Values) (*api.Rebalances, error) {
	which, err := parseRebalancesQuery(q)
	if err != nil {
		return nil, err
	}
	v, r := viewOf(r), aboutGroup(r, id)
	asked := s.peers.forward(r, v, peerRequest{
		path: groupPath(id) + "/rebalances", query: q, body: postedEvidence(r), bytes: which.bytes, first: replicasOf(r),
	})
	own, err := which.own(v, id)
	if err != nil {
		return nil, err
	}
	_, exists := v.Group(id)
	parts := []*api.Rebalances{{
		Exists: exists, Rebalances: own, Episodes: convert.GroupEpisodes(v, id),
		UnobservedEpoch: which.unobservedEpoch(v, id), BrokerLog: convert.BrokerLog(v, id),
	}}
	covered := convert.Completeness(v, s.o.Now())
	covered.NotCurrent = convert.GroupNotCurrent(v, id, s.o.Now())
	asked.suffices = func() bool {
		isUnmoved := asked.freshest.MayLead(groupPartition(v, id).Coordinator, asked.partition)
		return isUnmoved && slices.Contains(covered.OffsetsPartitions, asked.partition) &&
			which.isSatisfiedBy(merge.Histories(id, parts, which.pick))
	}
	asked.parsed(covered.OffsetsPartitions, func(a answer) ([]int32, error) {
		part := new(api.Rebalances)
		if err := json.Unmarshal(a.body, part); err != nil {
			return nil, err
		}
		parts = append(parts, part)
		merge.Completeness(&covered, part.Completeness)
		return part.OffsetsPartitions, nil
	}).complete(&covered)
	if g, found := v.Group(id); found { // other partitions cannot hold its rebalances
		covered.Loading = slices.DeleteFunc(covered.Loading, func(l api.Loading) bool { return l.Partition != g.Partition })
	}
	out := merge.Histories(id, parts, which.pick)
	out.Completeness = covered
	if !isLocal(r) && !out.Exists && len(out.Rebalances) == 0 {
		return nil, unknownGroup(v, out)
	}
	return out, nil
}

// unknownGroup returns the error for a group that no sidecar reported. A sidecar that did not respond may still have
// it.
func unknownGroup(v *pipeline.View, a *api.Rebalances) error {
	if len(a.NotCurrent) > 0 {
		return groupUndecided(a.NotCurrent, a.Group, a.Missing)
	}
	if len(a.Missing)+len(a.Loading) == 0 {
		f := noGroup(v, a.Group)
		f.details = append(describe.Refusals(a.BrokerLog), f.details...)
		return f
	}
	f := fail(http.StatusServiceUnavailable, codeIncomplete,
		"group %.300q was not found, but the search was incomplete (sidecars not responding: %d, partitions still loading: %d)",
		a.Group, len(a.Missing), len(a.Loading))
	f.missing = a.Missing
	return f
}
