//go:build unix

package scenarios

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"time"
)

// database is the HTTP server that a service calls for each message.
type database struct {
	url string

	mu sync.Mutex
	behavior
	// stored counts the requests for each message, if the service sends its offset.
	stored map[storedMessage]int
}

type storedMessage struct {
	partition string
	offset    int
}

// behavior is how a database responds. The zero value is healthy.
type behavior struct {
	// isDown closes every connection for a message, and ratesFail every other one.
	isDown, ratesFail bool
	// delay applies to each message, and footerDelay to each request for /footer.
	delay, footerDelay time.Duration
	// response applies to all partitions, or only to onlyPartition if that is set.
	response, onlyPartition string
}

func newDatabase(t *testing.T) *database {
	d := &database{stored: make(map[storedMessage]int)}
	server := httptest.NewServer(d)
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	d.url = server.URL
	return d
}

func (d *database) set(b behavior) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.behavior = b
}

// tally counts the messages that were skipped before a later one was stored, and those that were stored more than once.
func (d *database) tally() (skipped, repeated int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	ends := make(map[string]int)
	for m, count := range d.stored {
		ends[m.partition] = max(ends[m.partition], m.offset+1)
		repeated += min(count-1, 1)
	}
	for _, end := range ends {
		skipped += end
	}
	return skipped - len(d.stored), repeated
}

// ServeHTTP implements http.Handler.
func (d *database) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d.mu.Lock()
	b := d.behavior
	if offset, err := strconv.Atoi(r.FormValue("offset")); err == nil {
		d.stored[storedMessage{r.FormValue("partition"), offset}]++
	}
	d.mu.Unlock()
	isMessage := r.URL.Path == "/store"
	if isMessage && b.isDown || !isMessage && b.ratesFail {
		panic(http.ErrAbortHandler)
	}
	if r.URL.Path == "/footer" {
		b.delay = b.footerDelay
	} else if !isMessage {
		return
	}
	select {
	case <-time.After(b.delay):
	case <-r.Context().Done():
	}
	if b.onlyPartition == "" || b.onlyPartition == r.FormValue("partition") {
		fmt.Fprint(w, b.response)
	}
}
