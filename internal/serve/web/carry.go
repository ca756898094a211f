package web

import (
	"sync/atomic"
	"time"
)

// carryTime is how long a client has to request the next page before what was kept for it is released.
const carryTime = 5 * time.Second

// carry passes what one page of a list has computed about the whole cluster to the next page. Computing it for every page would
// make the list quadratic. It holds one value, which the next page must validate, because it may be from another list.
type carry[T any] struct{ kept atomic.Pointer[T] }

// take removes and returns the value, or the zero value if there is none. The caller then owns it.
func (c *carry[T]) take() (value T) {
	if kept := c.kept.Swap(nil); kept != nil {
		value, *kept = *kept, value // the timer must not retain it
	}
	return value
}

func (c *carry[T]) keep(value T) {
	c.kept.Store(&value)
	time.AfterFunc(carryTime, func() { c.kept.CompareAndSwap(&value, nil) })
}
