package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/store"
)

// load counts the records that have been read from still-loading partitions since rebalances were last published and
// stored. Publishing a rebalance with many members requires an expensive copy. Publishing after every batch is wasteful
// while more batches are waiting, because each published state would be superseded almost immediately.
type load struct {
	records   int  // number of group records
	continues bool // the latest batch belongs to the load, and more will follow
}

// These constants limit how many records and rebalance updates may accumulate, while partitions are loading, before
// their rebalances are published and stored.
const (
	maxLoadRecords = 16 << 10
	maxLoadStates  = 100
)

// endOfSlice ends the writer's current unit of work (a slice): it updates the hash verdicts and writes the slice's
// effects to the store. Nothing is committed before the first call to Tick, because the wall clock time is not known
// yet.
func (s *state) endOfSlice() {
	for _, topic := range s.followed.release() {
		s.verdicts.cache.Unsubscribe(topic)
	}
	s.verdicts.assess(s.followed.logs, s.now)
	changed := s.verdicts.cache.TakeUnsaved()
	s.verdicts.showTopics(changed, s.followed.loading)
	if s.Store != nil {
		for _, name := range changed {
			s.Store.Model(topicModel+name, s.verdicts.topicRow(name))
		}
	}
	// The store has the groups of this load but not yet their rebalances, and must not commit one without the other.
	if s.load.continues {
		s.load.continues = false
		return
	}
	s.load.records = 0
	s.notifier.endSlice()
	s.storeHorizons()
	defer s.notifier.publishDurable() // after the commit below, which may make more updates durable
	if s.Store == nil {
		return
	}
	if !s.now.IsZero() {
		s.storeWait = s.Store.MaybeCommit(s.now)
	}
	if s.Store.Recoverable() && !(s.unread && s.OnReadable != nil && s.OnReadable()) {
		s.rebuild()
	}
}

// rebuild writes the entire state to a store that had stopped persisting. If the write fails, the failure appears in
// the store's status and the rebuild is retried. Any data that was moved aside is reported once the store has
// recovered.
func (s *state) rebuild() {
	warning, err := s.rewrite()
	if warning != nil {
		s.setAside = warning
	}
	s.unread = s.unread && err != nil
	if err == nil && s.OnRebuilt != nil {
		s.OnRebuilt(s.setAside)
		s.setAside = nil
	}
}

func (s *state) rewrite() (*store.Warning, error) {
	var whole []int32 // other partitions may have stored rows that were never read
	for number, l := range s.followed.logs {
		if l.bumps.Whole() {
			whole = append(whole, number)
		}
	}
	return s.Store.Rebuild(store.State{
		Image: s.metadata.loader.Image(), Model: s.modelRows,
		Rebalances: s.explainer.AllRows(), ExportsOf: whole, Exports: s.outbox.rows,
		Changes: s.notifier.history.AllRows(),
	})
}

// setAsideStore moves a corrupt store aside, so that the next start finds a readable store. It returns the error to
// report.
func (s *state) setAsideStore(lost error) error {
	if !s.Store.Recoverable() { // the disk failed, and its contents may be intact
		return lost
	}
	if warning, _ := s.rewrite(); warning != nil { // an error appears in the status, as in rebuild
		return warning
	}
	return lost
}

// milliseconds converts a time to Unix milliseconds, mapping the zero time to 0.
func milliseconds(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
