package pipeline

import (
	"iter"
	"time"

	"github.com/kraftside/kraftside/rebalance"
)

const (
	// tallyAge is how long the tallies of dropped rebalances are retained.
	tallyAge = 7 * 24 * time.Hour
	// tallyExpiry is how often expired tallies are deleted.
	tallyExpiry = 10 * time.Minute
	// talliesPerRead is the number of tallies read at a time. Each read blocks the writer for a few milliseconds.
	talliesPerRead = 4096
)

// oldestTally returns the start of the tally retention period, in Unix milliseconds.
func (s *state) oldestTally() int64 {
	age := tallyAge
	if s.MaxAge > 0 {
		age = min(age, s.MaxAge)
	}
	return max(0, s.now.Add(-age).UnixMilli())
}

func (s *state) onTally(t *rebalance.Tally) {
	if s.Store != nil && t.At >= s.oldestTally() {
		s.Store.Tally(t)
	}
}

func (s *state) expireTallies() {
	if s.expired.IsZero() ||
		s.Store != nil && s.now.Sub(s.expired) >= tallyExpiry && s.Store.ExpireTallies(s.oldestTally()) {
		s.expired = s.now
	}
}

// Tallies yields the per-minute summaries of rebalances that have been dropped from views, newest first. It covers the
// minutes that start in [since, until), where both bounds are in Unix milliseconds. Tallies are read from the store, so
// a pipeline without a store yields nothing. An error ends the sequence.
func (p *Pipeline) Tallies(since, until int64) iter.Seq2[*rebalance.Tally, error] {
	return func(yield func(*rebalance.Tally, error) bool) {
		list, err := p.loadTallies(since, rebalance.Tally{At: until})
		for ; len(list) > 0; list, err = p.loadTallies(since, list[len(list)-1]) {
			for i := range list {
				if !yield(&list[i], nil) {
					return
				}
			}
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

func (p *Pipeline) loadTallies(since int64, behind rebalance.Tally) ([]rebalance.Tally, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state.Store == nil {
		return nil, nil
	}
	return p.state.Store.LoadTallies(max(since, p.state.oldestTally()), behind, talliesPerRead)
}
