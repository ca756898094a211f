package logends

import (
	"maps"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deniedFor is how long to wait before retrying a request that failed authorization. The broker logs a line for every
// denial.
const deniedFor = 5 * time.Minute

// denials holds the requests that must not be sent for now, by API and topic or group name.
type denials struct {
	mu       sync.Mutex
	all      map[request]denial
	prunedAt time.Time
}

type request struct {
	api  kmsg.Key
	name string
}

type denial struct {
	why   error
	until time.Time
}

// add records an authorization failure and returns its error.
func (d *denials) add(api kmsg.Key, name string, why error) error {
	d.addFor(deniedFor, api, name, why)
	return why
}

// addFor withholds a request for at least the given time.
func (d *denials) addFor(duration time.Duration, api kmsg.Key, name string, why error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if d.all == nil {
		d.all = make(map[request]denial)
	}
	if now.Sub(d.prunedAt) > deniedFor { // this drops the entries of deleted topics
		maps.DeleteFunc(d.all, func(_ request, old denial) bool { return now.After(old.until) })
		d.prunedAt = now
	}
	if key, until := (request{api, name}), now.Add(duration); until.After(d.all[key].until) {
		d.all[key] = denial{why, until}
	}
}

// of returns why a request is withheld, or nil if it may be sent.
func (d *denials) of(api kmsg.Key, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if found, exists := d.all[request{api, name}]; exists && !time.Now().After(found.until) {
		return found.why
	}
	return nil
}
