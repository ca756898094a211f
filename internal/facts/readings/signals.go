package readings

import (
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/kafka"
)

// Signals returns the current signals of a broker, from the readings that have reached this process.
func (r *Registry) Signals(id kafka.NodeID, now int64) []signals.Status {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.signals.Of(id, now)
}

// NearestLimit is signals.Board.NearestLimit.
func (r *Registry) NearestLimit(id kafka.NodeID, now int64) signals.Kind {
	if r == nil {
		return ""
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.signals.NearestLimit(id, now)
}
