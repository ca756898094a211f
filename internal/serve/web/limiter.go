package web

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"
)

// slowTransfer is how long a request may wait for its client before another request can take its slot.
const slowTransfer = 250 * time.Millisecond

// maxSlotWait limits the wait for the slot of a slow client.
const maxSlotWait = 4 * slowTransfer

// limiter bounds the number of concurrent /v1 requests, separately for clients and for peers.
//
// A request keeps its slot while it receives its body and sends its response, because it holds their memory. If no slot is
// free, a new request disconnects the client that has been transferring the longest, so slow clients cannot block others.
type limiter struct{ clients, peers *slots }

func newLimiter() limiter { return limiter{clients: newSlots(), peers: newSlots()} }

func (p limiter) limit(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		s := p.clients
		if isLocal(r) {
			s = p.peers
		}
		if !s.acquire(r.Context()) {
			w.Header().Set("Retry-After", "1")
			return fail(http.StatusServiceUnavailable, codeBusy,
				"%d requests are already in progress; try again in a second", maxRequests)
		}
		t := &transfer{ResponseWriter: w, body: r.Body, slots: s}
		defer s.release(t)
		r = r.WithContext(r.Context())
		r.Body = t
		return h(t, r)
	}
}

// slots is a semaphore for requests. It is safe for concurrent use.
type slots struct {
	taken chan struct{}

	mu sync.Mutex
	// transferring holds the time at which each request began to receive its body or to send its response. It omits the
	// requests that are computing a response or waiting for peers.
	transferring map[*transfer]time.Time
}

func newSlots() *slots {
	return &slots{taken: make(chan struct{}, maxRequests), transferring: make(map[*transfer]time.Time)}
}

// acquire takes a slot. It fails immediately if all slots are taken by requests that do not depend on their clients.
func (s *slots) acquire(ctx context.Context) bool {
	select {
	case s.taken <- struct{}{}:
		return true
	default:
	}
	for deadline := time.Now().Add(maxSlotWait); time.Now().Before(deadline) && s.disconnectSlowest(); {
		select {
		case s.taken <- struct{}{}:
			return true
		case <-time.After(slowTransfer / 5):
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// disconnectSlowest aborts the oldest transfer if it is slow. It reports whether there was any transfer.
func (s *slots) disconnectSlowest() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	var slowest *transfer
	for t, since := range s.transferring {
		if slowest == nil || since.Before(s.transferring[slowest]) {
			slowest = t
		}
	}
	if slowest != nil && time.Since(s.transferring[slowest]) >= slowTransfer {
		delete(s.transferring, slowest)
		slowest.abort() // under the lock, because the connection may serve another request after release
	}
	return slowest != nil
}

func (s *slots) release(t *transfer) {
	s.endTransfer(t)
	<-s.taken
}

func (s *slots) beginTransfer(t *transfer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, hasBegun := s.transferring[t]; !hasBegun {
		s.transferring[t] = time.Now()
	}
}

func (s *slots) endTransfer(t *transfer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.transferring, t)
}

// transfer replaces a request's body and its http.ResponseWriter, to record when the request depends on its client.
type transfer struct {
	http.ResponseWriter
	body  io.ReadCloser
	slots *slots
}

// Read implements io.Reader.
func (t *transfer) Read(b []byte) (int, error) {
	t.slots.beginTransfer(t)
	n, err := t.body.Read(b)
	if err != nil {
		t.slots.endTransfer(t)
	}
	return n, err
}

// Close implements io.Closer.
func (t *transfer) Close() error { return t.body.Close() }

// Write implements http.ResponseWriter.
func (t *transfer) Write(b []byte) (int, error) {
	t.slots.beginTransfer(t)
	return t.ResponseWriter.Write(b)
}

// abort makes pending and future reads and writes fail.
func (t *transfer) abort() {
	// A connection that has no deadlines or is already closed blocks nobody.
	control, past := http.NewResponseController(t.ResponseWriter), time.Unix(1, 0)
	_ = control.SetReadDeadline(past)
	_ = control.SetWriteDeadline(past)
}
