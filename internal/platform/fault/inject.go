package fault

import (
	"slices"
	"sync/atomic"
)

// injected is the value of a panic injected by a test.
type injected string

// injection is a test's request that matching calls to Point panic.
type injection struct {
	point, subject string
	remaining      atomic.Int64 // panics left to raise; negative for no limit
}

// injections holds the active panic injections. The list is replaced rather than modified, and is nil in production.
var injections atomic.Pointer[[]*injection]

// Always is the count to pass to Inject for a panic that recurs on every call.
const Always = -1

// Inject makes calls to Point with the given point and subject panic, up to count times or until the returned function
// is called. It affects the whole process, and is only for tests.
func Inject(point, subject string, count int) (remove func()) {
	i := &injection{point: point, subject: subject}
	i.remaining.Store(int64(count))
	update(func(list []*injection) []*injection { return append(list, i) })
	return func() {
		update(func(list []*injection) []*injection {
			return slices.DeleteFunc(list, func(other *injection) bool { return other == i })
		})
	}
}

func update(change func([]*injection) []*injection) {
	for {
		var list []*injection
		old := injections.Load()
		if old != nil {
			list = slices.Clone(*old)
		}
		if list = change(list); injections.CompareAndSwap(old, &list) {
			return
		}
	}
}

// Point marks a place where tests can inject a panic. The subject is usually a group id, and may be empty.
func Point(point, subject string) {
	list := injections.Load()
	if list == nil {
		return
	}
	for _, i := range *list {
		if i.point == point && i.subject == subject && i.remaining.Load() != 0 {
			i.remaining.Add(-1)
			panic(injected("injected at " + point))
		}
	}
}
