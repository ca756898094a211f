package web

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// relayRetry is the interval between attempts to reconnect to a peer's event stream.
	relayRetry = 5 * time.Second
	// relaySilence is how long a peer may send nothing, not even a keep-alive, before it is considered down.
	relaySilence = 2*eventBeat + relayRetry
	// relayMemory is the minimum number of changes and rebalances that a relay remembers for deduplication.
	relayMemory = 4096
)

// relay merges the events from all peers into one listener's stream. Every sidecar reports each metadata change, and
// every sidecar that reads a __consumer_offsets partition reports that partition's rebalances, at different times.
// Events that add nothing new are therefore dropped. A relay is owned by the request's goroutine.
type relay struct {
	client   *client
	incoming chan peerEvent
	readers  sync.WaitGroup
	reading  map[peer]bool
	failed   map[peer]error
	missing  []api.Missing // as last sent to the client
	// forwarded records the rank of each change or rebalance when it was last forwarded. When the map is full, it
	// replaces older and a new one is started.
	forwarded, older map[any]merge.Rank
}

// peerEvent is an event from a peer. A non-nil err marks the end of the peer's stream. If event and err are both nil,
// the stream has just started.
type peerEvent struct {
	peer  peer
	event any
	err   error
}

func newRelay(c *client) *relay {
	return &relay{
		client: c, incoming: make(chan peerEvent), reading: make(map[peer]bool), failed: make(map[peer]error),
		forwarded: make(map[any]merge.Rank),
	}
}

// connect subscribes to every peer that is not connected yet. The subscriptions last until ctx is done.
func (r *relay) connect(ctx context.Context, v *pipeline.View) {
	peers, _ := r.client.find(v)
	for _, p := range peers {
		if r.reading[p] {
			continue
		}
		r.reading[p] = true
		deliver := func(event any, err error) {
			select {
			case r.incoming <- peerEvent{p, event, err}:
			case <-ctx.Done():
			}
		}
		header := sentBy(v)
		r.readers.Go(func() { deliver(nil, r.client.events(ctx, p, header, func(event any) { deliver(event, nil) })) })
	}
}

// take forwards an event, or records that a peer's stream started or ended.
func (r *relay) take(h peerEvent, v *pipeline.View, out *eventWriter) {
	if h.event != nil {
		out.send(h.event)
		return
	}
	delete(r.failed, h.peer)
	if h.err != nil {
		r.failed[h.peer] = h.err
		delete(r.reading, h.peer)
	}
	r.reportMissing(v, out)
}

// reportMissing sends the list of peers whose events are unavailable, if it has changed.
func (r *relay) reportMissing(v *pipeline.View, out *eventWriter) {
	peers, missing := r.client.find(v)
	for _, p := range peers {
		if err := r.failed[p]; err != nil {
			missing = append(missing, api.Missing{Broker: p.broker, Host: p.host, Error: err.Error()})
		}
	}
	if !slices.EqualFunc(missing, r.missing, func(a, b api.Missing) bool { return a.Broker == b.Broker }) {
		r.missing = append([]api.Missing{}, missing...)
		out.event("missing", r.missing)
	}
}

// isNew reports whether event adds information to the events already forwarded, and if so records it.
func (r *relay) isNew(event any) bool {
	var key any
	var rank merge.Rank
	switch e := event.(type) {
	case *api.Change:
		key = api.ChangeID{Offset: e.Offset, Timestamp: e.Timestamp}
	case *api.Rebalance:
		key, rank = e.ID, merge.RankOf(e)
	}
	for _, seen := range []map[any]merge.Rank{r.forwarded, r.older} {
		if earlier, ok := seen[key]; ok && !rank.Above(earlier) {
			return false
		}
	}
	if len(r.forwarded) == relayMemory {
		r.forwarded, r.older = make(map[any]merge.Rank), r.forwarded
	}
	r.forwarded[key] = rank
	return true
}

var (
	errStreamEnded = errors.New("the peer closed its event stream")
	errSilent      = errors.New("the peer stopped sending events")
)

// events streams p's events to take, calling it with nil once the stream is open. It returns the reason that the stream
// ended.
func (c *client) events(ctx context.Context, p peer, header http.Header, take func(event any)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(c.Timeout, func() { cancel(errSilent) })
	defer silence.Stop()
	response, err := c.open(ctx, p, "/v1/events", header, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return &statusError{status: response.StatusCode}
	}
	take(nil)
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, maxPeerBytes)
	var event any
	for silence.Reset(relaySilence); lines.Scan(); silence.Reset(relaySilence) {
		if data, ok := bytes.CutPrefix(lines.Bytes(), []byte("data: ")); ok && event != nil {
			if err := json.Unmarshal(data, event); err != nil {
				return err
			}
			take(event)
		}
		event = announcedBy(lines.Bytes())
	}
	return cmp.Or(lines.Err(), errStreamEnded)
}

// announcedBy returns an empty event of the type that a server-sent event line declares, or nil if the line declares no
// known type.
func announcedBy(line []byte) any {
	switch string(line) {
	case "event: change":
		return new(api.Change)
	case "event: rebalance":
		return new(api.Rebalance)
	}
	return nil
}
