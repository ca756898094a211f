package readings

import (
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

// Publish adds a reading of a broker's signals.
func (r *Registry) Publish(id kafka.NodeID, reading signals.Reading) {
	r.Update(id, func(n *Node) {
		n.Signals = signals.Append(n.Signals, reading)
		r.signals.Add(id, []signals.Reading{reading}, reading.At)
	})
}

// WithSignals passes the series of all readings that have reached this process to use, which must not block or keep them. It does nothing
// if r is nil.
func (r *Registry) WithSignals(use func(*signals.Board)) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	use(&r.signals)
}

// Signals returns the current signals of a broker or a topic.
func (r *Registry) Signals(id subject.ID, now int64) (all signals.Statuses) {
	r.WithSignals(func(b *signals.Board) { all = b.Of(id, now) })
	return all
}

// NearestLimit is signals.Board.NearestLimit.
func (r *Registry) NearestLimit(id kafka.NodeID, now int64) (nearest signals.Kind) {
	r.WithSignals(func(b *signals.Board) { nearest = b.NearestLimit(id, now) })
	return nearest
}

// Abnormal is signals.Board.Abnormal.
func (r *Registry) Abnormal(kind signals.Kind, now int64) (brokers []kafka.NodeID, topics []string) {
	r.WithSignals(func(b *signals.Board) { brokers, topics = b.Abnormal(kind, now) })
	return brokers, topics
}
