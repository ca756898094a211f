package web

import (
	"sync"

	"github.com/kraftside/kraftside/internal/platform/fault"
)

// tasks runs the parts of a response concurrently, so that a dead peer delays it only once. The zero value is ready.
type tasks struct {
	running sync.WaitGroup
	panics  fault.Relay
}

func (t *tasks) start(task func()) {
	t.running.Go(func() {
		defer t.panics.Recover()
		task()
	})
}

// wait returns when all tasks have ended, and repeats the panic of any.
func (t *tasks) wait() {
	t.running.Wait()
	t.panics.Repanic()
}
