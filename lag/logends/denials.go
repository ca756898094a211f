package logends

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deniedFor is how long something is not asked again that was denied. A broker writes a line into its log
// for each denial.
const deniedFor = 5 * time.Minute

// denials are the topics or groups about which a broker has refused a kind of request.
type denials struct {
	mu    sync.Mutex
	why   map[denial]error
	until time.Time // all are forgotten at once, so that those of deleted topics go, too
}

type denial struct {
	api  kmsg.Key
	name string
}

// add notes a denial, and returns its error.
func (d *denials) add(api kmsg.Key, name string, why error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.why == nil {
		d.why, d.until = make(map[denial]error), time.Now().Add(deniedFor)
	}
	d.why[denial{api, name}] = why
	return why
}

// of is why not to ask, or nil.
func (d *denials) of(api kmsg.Key, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.why != nil && time.Now().After(d.until) {
		d.why = nil
	}
	return d.why[denial{api, name}]
}
