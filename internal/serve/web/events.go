package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// maxListeners and maxQueuedEvents bound the memory used for listeners.
	maxListeners    = 32
	maxQueuedEvents = 1024

	eventBeat    = 15 * time.Second // interval between keep-alive comments
	eventTimeout = 30 * time.Second // write timeout for one event
)

// Events broadcasts changes and rebalances to listeners once they are durable. It is safe for concurrent use and never
// blocks on a listener.
type Events struct {
	mu        sync.Mutex
	listeners map[*listener]struct{}
	closed    bool
}

// NewEvents returns an Events with no listeners.
func NewEvents() *Events { return &Events{listeners: make(map[*listener]struct{})} }

// listener is one subscriber to the event stream. Its queue is closed when it falls behind or the server stops.
type listener struct {
	queue chan queuedEvent
	lost  bool // the listener fell behind; read only after queue is closed
}

// queuedEvent holds either a change or a rebalance.
type queuedEvent struct {
	change    *history.Entry
	rebalance *rebalance.Rebalance
}

// OnChange broadcasts a metadata change. It is intended for use as pipeline.Options.OnChange.
func (e *Events) OnChange(c *history.Entry) { e.broadcast(queuedEvent{change: c}) }

// OnRebalance broadcasts a rebalance. It is intended for use as pipeline.Options.OnRebalance.
func (e *Events) OnRebalance(r *rebalance.Rebalance) { e.broadcast(queuedEvent{rebalance: r}) }

func (e *Events) broadcast(n queuedEvent) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for l := range e.listeners {
		select {
		case l.queue <- n:
		default:
			// A slow client must not stall the log readers. Drop it, so that it has to reconnect.
			l.lost = true
			e.end(l)
		}
	}
}

// end removes l and closes its queue. e.mu must be held.
func (e *Events) end(l *listener) {
	if _, there := e.listeners[l]; there {
		delete(e.listeners, l)
		close(l.queue)
	}
}

// listen registers a listener. It returns nil if there are too many listeners or the server is stopping.
func (e *Events) listen() *listener {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed || len(e.listeners) == maxListeners {
		return nil
	}
	l := &listener{queue: make(chan queuedEvent, maxQueuedEvents)}
	e.listeners[l] = struct{}{}
	return l
}

func (e *Events) leave(l *listener) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.end(l)
}

// close disconnects all listeners and rejects new ones.
func (e *Events) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	for l := range e.listeners {
		e.end(l)
	}
}

// events serves /v1/events: server-sent events from this sidecar or from the whole cluster, until the client
// disconnects.
func (s *Server) events(w http.ResponseWriter, r *http.Request) error {
	l := s.o.Events.listen()
	if l == nil {
		w.Header().Set("Retry-After", "5")
		return fail(http.StatusServiceUnavailable, codeBusy,
			"%d event streams are already open, or kraftside is shutting down; try again later", maxListeners)
	}
	defer s.o.Events.leave(l)
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // otherwise nginx holds events back until its buffer is full
	w.WriteHeader(http.StatusOK)
	if r.Method == http.MethodHead {
		return nil
	}
	out := &eventWriter{w: w, control: http.NewResponseController(w)}
	// Clear the read deadline. The client sends nothing more, so the deadline would end the stream.
	out.err = out.control.SetReadDeadline(time.Time{})
	out.write(": listening\n\n")
	s.stream(r.Context(), l, out, r.URL.Query().Get("scope") == "cluster" && !isLocal(r))
	return nil
}

// stream writes l's events to out until ctx is done, l is closed, or a write fails.
func (s *Server) stream(ctx context.Context, l *listener, out *eventWriter, withPeers bool) {
	ctx, cancel := context.WithCancel(ctx)
	peers := newRelay(s.peers)
	defer peers.readers.Wait()
	defer cancel()
	var retry <-chan time.Time
	if withPeers {
		retry, out.wants = time.Tick(relayRetry), peers.isNew
		peers.connect(ctx, s.o.View())
	}
	for beat := time.Tick(eventBeat); out.err == nil; {
		select {
		case <-ctx.Done():
			return
		case <-beat:
			out.write(": still here\n\n")
		case <-retry:
			peers.connect(ctx, s.o.View())
			peers.reportMissing(s.o.View(), out)
		case h := <-peers.incoming:
			peers.take(h, s.o.View(), out)
		case n, more := <-l.queue:
			if !more {
				if l.lost {
					out.event("lost", struct{}{})
				}
				return
			}
			out.send(s.describe(n))
		}
	}
}

func (s *Server) describe(n queuedEvent) any {
	if n.change != nil {
		return new(convert.Change(n.change))
	}
	return new(convert.Rebalance(s.o.View(), n.rebalance))
}

// eventWriter writes and flushes one complete event at a time. After an error it writes nothing more.
type eventWriter struct {
	w       http.ResponseWriter
	control *http.ResponseController
	wants   func(event any) bool // nil accepts every event
	err     error
}

// send writes an *api.Change or an *api.Rebalance.
func (o *eventWriter) send(v any) {
	kind := "rebalance"
	if _, is := v.(*api.Change); is {
		kind = "change"
	}
	if o.wants == nil || o.wants(v) {
		o.event(kind, v)
	}
}

func (o *eventWriter) event(kind string, v any) {
	data, err := json.Marshal(v) // never contains a newline
	if err != nil {
		o.err = err
		return
	}
	o.write(fmt.Sprintf("event: %s\ndata: %s\n\n", kind, data))
}

func (o *eventWriter) write(text string) {
	if o.err != nil {
		return
	}
	if o.err = o.control.SetWriteDeadline(time.Now().Add(eventTimeout)); o.err != nil {
		return
	}
	if _, o.err = fmt.Fprint(o.w, text); o.err == nil {
		o.err = o.control.Flush()
	}
}
