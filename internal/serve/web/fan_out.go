package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// recoveryGrace is how much longer than for the other peers a response waits for an unresponsive peer that it does not
// depend on, in case that peer has recovered.
const recoveryGrace = 50 * time.Millisecond

// peerRequest describes a request to several peers.
type peerRequest struct {
	path  string
	query url.Values
	body  []byte // makes the request a POST, unless it is nil
	bytes int    // the size budget that the responses share; the default is maxPageBytes
	// first lists the brokers whose sidecars usually suffice. The other peers are queried only if those are slow, or
	// their responses do not end the fan-out. If it is nil, all peers are queried immediately.
	first []kafka.NodeID
	// only, if not nil, lists the only brokers whose sidecars are queried.
	only []kafka.NodeID
	// omitsMetadata saves the metadata header in both directions.
	omitsMetadata bool
}

// fanOut is a peerRequest in flight.
type fanOut struct {
	client  *client
	view    *pipeline.View
	own     *authority.Metadata // summarizes view
	local   bool                // no peer was contacted, because the request is local-only
	missing []api.Missing       // peers whose address is unknown
	// partition is the __consumer_offsets partition that the request is about, or authority.AllPartitions.
	partition int32
	// forClient is set if a client waits for the result. Other requests always wait for unresponsive peers.
	forClient bool
	// suffices, if not nil, reports whether the responses of peerRequest.first make further requests unnecessary.
	suffices func() bool

	start    func(peer)          // sends the request
	pending  map[peer]bool       // queried, but yet to respond
	reserve  []peer              // not queried yet
	freshest *authority.Metadata // among own and the responses so far
	answers  chan answer
	cancel   context.CancelFunc
}

// get sends a GET request for a /v1 path to every peer. See forward and peerRequest.
func (c *client) get(r *http.Request, v *pipeline.View, path string, q url.Values, bytes int) *fanOut {
	return c.forward(r, v, peerRequest{path: path, query: q, bytes: bytes})
}

// forward sends a request to the peers in order to serve r. If r is a local-only request, no peer is contacted.
func (c *client) forward(r *http.Request, v *pipeline.View, request peerRequest) *fanOut {
	if isLocal(r) {
		return &fanOut{client: c, own: summarize(v, c.now()), local: true, partition: authority.AllPartitions, cancel: func() {}}
	}
	a := c.send(r.Context(), v, request)
	a.partition, a.forClient = partitionOf(r), true
	return a
}

// send sends a request to the peers in v concurrently. All of them share one Peers.Timeout.
func (c *client) send(ctx context.Context, v *pipeline.View, request peerRequest) *fanOut {
	own, header := summarize(v, c.now()), sentBy(v)
	if !request.omitsMetadata {
		writeMetadata(header, own)
	}
	if !own.Current { // the brokers were selected from outdated metadata
		request.first, request.only = nil, nil
	}
	peers, missing := c.find(v)
	peers = slices.DeleteFunc(peers, func(p peer) bool { return request.only != nil && !slices.Contains(request.only, p.broker) })
	a := &fanOut{
		client: c, view: v, own: own, freshest: own, missing: missing, partition: authority.AllPartitions,
		pending: make(map[peer]bool), answers: make(chan answer, len(peers)),
	}
	ctx, a.cancel = context.WithTimeout(ctx, c.Timeout)
	// Limit concurrency. A cluster may have a thousand brokers, and each response occupies memory until it is merged.
	slots := make(chan struct{}, maxPeerRequests)
	a.start = func(p peer) {
		sharers := len(peers)
		if slices.Contains(request.first, p.broker) {
			sharers = min(sharers, len(request.first))
		}
		target := request.path + "?" + peerQuery(request.query, cmp.Or(request.bytes, maxPageBytes)/sharers).Encode()
		a.pending[p] = true
		go func() {
			ctx, cancel := c.contextFor(ctx, p)
			defer cancel()
			select {
			case slots <- struct{}{}:
				a.answers <- c.request(ctx, p, target, header, request.body)
				<-slots
			case <-ctx.Done():
				a.answers <- answer{peer: p, err: c.explain(p, ctx.Err())}
			}
		}()
	}
	for _, p := range peers {
		if request.first == nil || slices.Contains(request.first, p.broker) {
			a.start(p)
		} else {
			a.reserve = append(a.reserve, p)
		}
	}
	return a
}

// contextFor returns the context of one request in a fan-out. A request to an unresponsive peer runs until its deadline
// even if the fan-out ends, because only its result shows whether the peer has recovered.
func (c *client) contextFor(ctx context.Context, p peer) (context.Context, context.CancelFunc) {
	deadline, _ := ctx.Deadline()
	if c.timeouts.isUnresponsive(p.broker) {
		ctx = context.WithoutCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline)
}

// peerQuery returns q with added parameters that keep each peer from querying other sidecars, and that limit the size
// of each peer's response.
func peerQuery(q url.Values, bytes int) url.Values {
	out := url.Values{"local": {"true"}, "bytes": {strconv.Itoa(max(bytes, minPageBytes))}}
	for name, values := range q {
		if _, ours := out[name]; !ours {
			out[name] = values
		}
	}
	return out
}

// each passes the peers' responses to take as they arrive, until take returns false. If take returns an error, that
// peer is reported as missing, with the error as the reason. The result lists the missing peers, sorted by broker ID.
func (a *fanOut) each(take func(answer) (more bool, err error)) []api.Missing {
	defer a.cancel()
	missing := append([]api.Missing{}, a.missing...)
	for got := range a.responses {
		more, err := take(got)
		if err != nil {
			missing = append(missing, got.peer.missing(err))
		}
		if !more {
			break
		}
	}
	sorting.Func(missing, func(a, b api.Missing) int { return cmp.Compare(a.Broker, b.Broker) })
	return missing
}

// responses yields one answer for each peer that is queried.
func (a *fanOut) responses(yield func(answer) bool) {
	slow := time.After(a.client.Timeout / 8) // leaves most of the timeout for the reserve
	for {
		if len(a.reserve) > 0 && !a.mustWait() && (a.suffices == nil || !a.suffices()) {
			a.startReserve()
		}
		if len(a.pending) == 0 {
			return
		}
		var graceEnd <-chan time.Time
		if !a.mustWait() {
			graceEnd = time.After(recoveryGrace)
		}
		select {
		case got := <-a.answers: // every peer sends exactly one, even on timeout
			delete(a.pending, got.peer)
			if got.metadata != nil && got.metadata.Fresher(a.freshest) {
				a.freshest = got.metadata
			}
			if !yield(got) {
				return
			}
		case <-slow:
			a.startReserve()
		case <-graceEnd:
			if a.mustWait() { // a peer has begun to respond
				continue
			}
			for p := range a.pending {
				if !yield(answer{peer: p, err: a.client.explain(p, context.DeadlineExceeded)}) {
					break
				}
			}
			return
		}
	}
}

func (a *fanOut) startReserve() {
	for _, p := range a.reserve {
		a.start(p)
	}
	a.reserve = nil
}

// mustWait reports whether any pending peer is likely to respond, or may be needed for a complete response.
func (a *fanOut) mustWait() bool {
	for p := range a.pending {
		isDispensable := a.forClient && a.freshest.Current && !a.freshest.MayLead(p.broker, a.partition)
		if !isDispensable || !a.client.timeouts.isUnresponsive(p.broker) {
			return true
		}
	}
	return false
}

// parsed passes each successful response to take, and then decides which sidecar is authoritative for what. claims are
// the __consumer_offsets partitions that this sidecar's part of the response covers, and take returns the
// peer's claims.
func (a *fanOut) parsed(claims []int32, take func(answer) ([]int32, error)) *outcome {
	sidecars := []authority.Sidecar{{Metadata: *a.own, Claims: slices.Clone(claims)}}
	missing := a.each(func(got answer) (bool, error) {
		if got.err != nil {
			return true, got.err
		}
		claims, err := take(got)
		if err == nil {
			sidecars = append(sidecars, authority.Sidecar{Metadata: *got.metadata, Claims: claims})
		}
		return true, err
	})
	return &outcome{Roles: authority.Decide(sidecars).About(a.partition), fanOut: a, missing: missing}
}
