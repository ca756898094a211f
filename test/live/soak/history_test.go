//go:build e2e && linux

package soak

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// maxRebalances is the limit that testdata/overlay.go sets.
	maxRebalances = 1000
	// convergence is how long the sidecars may take to reach the same history: three rounds of backfill.
	convergence = 100 * time.Second
)

// ledger holds what the sidecars reported and exported earlier in the run. It is safe for concurrent use.
type ledger struct {
	mu         sync.Mutex
	seen       map[string]api.Rebalance // by ID, without members
	beforeWipe map[string]bool          // IDs that a sidecar reported just before its store was wiped
	exported   map[string]time.Time     // when each ID was first exported as ended
	exports    int
	excused    atomic.Int64 // exports repeated after a wipe that the sidecar could not know about
}

// rebalances returns all rebalances that a sidecar reports, by ID, and adds them to the ledger.
func (s *soak) rebalances(c *sidecar, local bool) (all map[string]api.Rebalance, complete bool, err error) {
	all, complete = map[string]api.Rebalance{}, true
	for query := (url.Values{"local": {fmt.Sprint(local)}, "limit": {"1000"}}); ; {
		page, err := fetch[api.RebalanceList](c, "/v1/rebalances?"+query.Encode(), "")
		if err != nil {
			return nil, false, err
		}
		complete = complete && qualified(page.Completeness, nil) == nil
		for _, r := range page.Rebalances {
			r.Members = nil
			all[r.ID] = r
		}
		if query.Set("after", page.Next); page.Next == "" {
			break
		}
	}
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	maps.Copy(s.history.seen, all)
	return all, complete, nil
}

// retained returns the rebalances in the ledger that are well within the history limits, newest first. The margin is
// for rebalances that the ledger has not seen.
func (l *ledger) retained() (list []api.Rebalance) {
	l.mu.Lock()
	defer l.mu.Unlock()
	perGroup := map[string]int{}
	all := slices.SortedFunc(maps.Values(l.seen), func(a, b api.Rebalance) int { return merge.NewestFirst(&a, &b) })
	for _, r := range all[:min(len(all), maxRebalances*4/5)] {
		if perGroup[r.Group]++; perGroup[r.Group] <= rebalance.DefaultLimits.PerGroup*4/5 {
			list = append(list, r)
		}
	}
	return list
}

// rememberHistory records the rebalances of a sidecar whose store is about to be wiped. It skips those that are too
// recent for the peers to have copied, since the sidecar may be the only one that saw them.
func (s *soak) rememberHistory(c *sidecar) {
	all, _, err := s.rebalances(c, true)
	assert.NoError(s.t, err)
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	for id, r := range all {
		if time.Since(time.UnixMilli(int64(r.StartedAt))) > convergence {
			s.history.beforeWipe[id] = true
		}
	}
}

// auditHistory checks that a complete response still has the rebalances that were reported before a wipe.
func (s *soak) auditHistory() {
	all, complete, err := s.rebalances(s.sidecars[survivor], false)
	if err != nil || !complete {
		return
	}
	retained := s.history.retained()
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	for _, r := range retained {
		if _, known := all[r.ID]; !known && s.history.beforeWipe[r.ID] {
			s.violation(time.Now(), "%s was reported before a wipe, and is now lost", title(&r))
			delete(s.history.beforeWipe, r.ID)
		}
	}
}

// compareHistories checks that the merged and local histories of all sidecars converge.
func (s *soak) compareHistories() {
	began := time.Now()
	differences, compared := s.differences()
	for ; len(differences) > 0 && time.Since(began) < convergence; differences, compared = s.differences() {
		time.Sleep(2 * time.Second)
	}
	for _, d := range differences {
		s.violation(time.Now(), "%s", d)
	}
	s.auditHistory()
	types, causes := map[string]int{}, map[string]int{}
	for _, r := range compared {
		types[r.Type]++
		for _, c := range r.Causes[:min(1, len(r.Causes))] {
			if causes[c.Kind]++; c.Trigger != nil {
				causes["trigger "+c.Trigger.Kind]++
			}
		}
	}
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	s.logf("compared %d of %d rebalances after %s, and %d differ: %v %v", len(compared), len(s.history.seen),
		time.Since(began).Round(time.Second), len(differences), types, causes)
	s.logf("%d rebalances were remembered across wipes", len(s.history.beforeWipe))
	s.logf("%d rebalances were exported in %d exports, of which %d were permitted repeats after a wipe",
		len(s.history.exported), s.history.exports, s.history.excused.Load())
	assert.Len(s.t, types, 4, "group types with rebalances")
	assert.NotEmpty(s.t, s.history.exported, "exported rebalances")
}

// differences describes the retained rebalances on which the sidecars disagree.
func (s *soak) differences() (differences []string, compared []api.Rebalance) {
	lists := map[string]map[string]api.Rebalance{}
	for id, c := range s.sidecars {
		for name, local := range map[string]bool{"merged": false, "local": true} {
			all, _, err := s.rebalances(c, local)
			if err != nil {
				return []string{err.Error()}, nil
			}
			lists[fmt.Sprint(name, " ", id)] = all
		}
	}
	compared = s.history.retained()
	for _, r := range compared {
		versions := map[string][]string{}
		for _, name := range slices.Sorted(maps.Keys(lists)) {
			text := "absent"
			if one, ok := lists[name][r.ID]; ok {
				text = explanation(&one)
			}
			versions[text] = append(versions[text], name)
		}
		if len(versions) > 1 {
			text := "the sidecars disagree on " + title(&r)
			for version, names := range versions {
				text += fmt.Sprintf("\n%s: %s", strings.Join(names, ", "), version)
			}
			differences = append(differences, text)
		}
	}
	return differences, compared
}

func title(r *api.Rebalance) string {
	return fmt.Sprintf("epoch %d of %s at %s (%s)", r.Epoch, r.Group, clock(time.UnixMilli(int64(r.StartedAt))), r.ID)
}

// explanation returns the parts of a rebalance that all sidecars must agree on.
func explanation(r *api.Rebalance) string {
	text := fmt.Sprintf("after epoch %d", r.PreviousEpoch)
	for _, c := range r.Causes {
		if text += fmt.Sprintf("; %s (%s): %s", c.Kind, c.Confidence, c.Summary); c.Trigger != nil {
			text += ", triggered by " + c.Trigger.Summary
		}
	}
	return text
}
