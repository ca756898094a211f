// Package loadorder tells the sources of group state which partitions of __consumer_offsets a user is waiting for.
package loadorder

import "sync/atomic"

// Order is safe for concurrent use. A nil Order treats all partitions alike.
type Order struct {
	only    func(count int32) int32
	widened chan struct{}
	first   atomic.Int32 // a partition, or -1
}

// New returns an Order. Unless only is nil, it defers all partitions until Widen is called, except the one that only returns for
// the partition count.
func New(only func(count int32) int32) *Order {
	o := &Order{only: only, widened: make(chan struct{})}
	o.first.Store(-1)
	return o
}

// Widen ends the restriction to one partition. It must be called at most once.
func (o *Order) Widen() { close(o.widened) }

// Widened returns a channel that Widen closes.
func (o *Order) Widened() <-chan struct{} {
	if o == nil {
		return nil
	}
	return o.widened
}

// Only returns the only partition to read for now, out of count partitions. It returns false if all may be read.
func (o *Order) Only(count int32) (partition int32, isRestricted bool) {
	select {
	case <-o.Widened():
	default:
		if o != nil && o.only != nil && count > 0 {
			return o.only(count), true
		}
	}
	return -1, false
}

// Prefer makes a partition load before the others, in place of the previous choice.
func (o *Order) Prefer(partition int32) { o.first.Store(partition) }

// First returns the preferred partition, or -1.
func (o *Order) First() int32 {
	if o == nil {
		return -1
	}
	return o.first.Load()
}
