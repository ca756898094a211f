// Package backpressure slows down the requests to a broker whose responses are late, large or failed, so that kraftside never
// presses harder on a broker that is in trouble.
//
// Each such response earns the broker a rest from requests of the same API on the same client. All other requests to the
// broker pause for the first seconds of that rest, which outweighs the retries and reconnects that the response causes.
package backpressure

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// Late is the response time beyond which a broker counts as overloaded. It covers a long poll and a distant client.
	Late = time.Second
	// restPerLateness is the ratio of a rest to the time by which a response was late.
	restPerLateness = 3
	// largeBytes is the size beyond which a response earns a rest, of one second per bytesPerSecond of the excess. Optional
	// requests have a lower rate, because no outage is missed without them.
	largeBytes             = 1 << 20
	bytesPerSecond         = 256 << 10
	optionalBytesPerSecond = 16 << 10
	// transferRate is the slowest network, in bytes per second, whose transfer time is not blamed on the broker.
	transferRate = 1 << 20
	// firstFailureRest doubles with each consecutive failure.
	firstFailureRest = 3 * time.Second
	// maxRest limits the rest after a late or failed response, and with it the time until a recovery is noticed.
	maxRest = 10 * time.Second
	// maxPause limits how long a response to one API delays the others.
	maxPause = 3 * time.Second
)

// ProbeBytes is the size limit for a Fetch request after one whose response was lost. A broker responds with a single batch
// (KIP-74). Without it, each retry would make the broker send all the records that have accumulated since the first attempt.
const ProbeBytes = 1

// ErrResting is the result of an optional request that was not sent.
var ErrResting = errors.New("the request was skipped, because the broker's last response was late, large or failed")

// Brokers holds the pauses that all clients of a process observe. The zero value is ready, and safe for concurrent use.
type Brokers struct {
	mu          sync.Mutex // also guards the rests of every client
	pausedUntil map[kafka.NodeID]time.Time
}

// ClientOptions returns the options for one more client. Its requests through this package's Requestors are then paced.
func (b *Brokers) ClientOptions() []kgo.Opt {
	c := &client{Brokers: b, rests: make(map[target]*rest)}
	return []kgo.Opt{kgo.WithHooks(c), kgo.WithContext(context.WithValue(context.Background(), clientKey{}, c))}
}

type clientKey struct{}

// client holds the rests of one kgo.Client.
type client struct {
	*Brokers
	rests map[target]*rest
}

// target is an API of one broker, or of kafka.NoNode for the requests that the client sends to a broker of its choice.
type target struct {
	broker kafka.NodeID
	api    int16
	// namesTopics sets a Metadata request for some topics apart from a listing of all, which is always large in a large cluster.
	namesTopics bool
}

type rest struct {
	until time.Time
	// optionalUntil extends the rest for optional requests.
	optionalUntil time.Time
	failures      int // consecutive
	last          exchange
}

// exchange describes the last request of a target that was sent.
type exchange struct {
	broker kafka.NodeID  // negative for a bootstrap address
	bytes  int           // of the response
	took   time.Duration // from writing the request until reading its response
}

// restOf returns the state of a target. The caller must hold c.mu.
func (c *client) restOf(t target) *rest {
	if c.rests[t] == nil {
		c.rests[t] = &rest{last: exchange{broker: t.broker}}
	}
	return c.rests[t]
}

// hold starts a rest, unless a longer one is under way. The caller must hold c.mu.
func (c *client) hold(t target, d time.Duration) {
	if d <= 0 {
		return
	}
	now := time.Now()
	r := c.restOf(t)
	r.until = now.Add(max(d, r.until.Sub(now)))
	broker := r.last.broker
	if broker < 0 {
		return
	}
	if c.pausedUntil == nil {
		c.pausedUntil = make(map[kafka.NodeID]time.Time)
	}
	c.pausedUntil[broker] = now.Add(max(min(d, maxPause), c.pausedUntil[broker].Sub(now)))
}

// OnBrokerE2E implements kgo.HookBrokerE2E. Only a hook learns a response's size, and its latency without the time spent
// connecting and queuing. It also sees the requests that their callers gave up on.
func (c *client) OnBrokerE2E(broker kgo.BrokerMetadata, api int16, e kgo.BrokerE2E) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := exchange{kafka.NodeID(broker.NodeID), e.BytesRead, e.ReadWait + e.TimeToRead}
	lateness := e.TimeToRead - Late - timeFor(e.BytesRead, transferRate)
	for _, namesTopics := range []bool{false, true} { // a hook does not see the request
		c.restOf(target{kafka.NoNode, api, namesTopics}).last = last
		if t := (target{last.broker, api, namesTopics}); t.broker >= 0 {
			c.restOf(t).last = last
			c.hold(t, min(restPerLateness*lateness, maxRest))
		}
	}
}

func timeFor(bytes, perSecond int) time.Duration {
	return time.Duration(bytes) * time.Second / time.Duration(perSecond)
}

// delay returns how long a request must wait.
func (c *client) delay(t target, isOptional bool) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, r := time.Now(), c.restOf(t)
	d := max(0, r.until.Sub(now), c.pausedUntil[t.broker].Sub(now))
	if isOptional {
		return max(d, r.optionalUntil.Sub(now))
	}
	return d
}

// settle starts the rest that the result of a request has earned.
func (c *client) settle(t target, resp kmsg.Response, hasFailed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.restOf(t)
	if resp != nil {
		excess := excessBytes(resp, r.last.bytes)
		c.hold(t, timeFor(excess, bytesPerSecond))
		if excess > 0 {
			r.optionalUntil = time.Now().Add(timeFor(excess, optionalBytesPerSecond))
		}
	}
	switch {
	case hasFailed:
		c.hold(t, min(firstFailureRest<<min(r.failures, 8), maxRest))
		r.failures++
	case resp != nil:
		r.failures = 0
	}
}

// RestFor returns the rest that a response of the given size earns, for a caller that paces its own requests.
func RestFor(resp kmsg.Response, bytes int) time.Duration {
	return timeFor(excessBytes(resp, bytes), bytesPerSecond)
}

// Broker returns a Requestor for one broker. A request waits until the broker has rested, which inflight.WithTimeout does not
// count. It never waits if the client was created without ClientOptions.
func Broker(c *kgo.Client, id kafka.NodeID) kmsg.Requestor {
	return requestor{c, c.Broker(int(id)), id}
}

// AnyBroker is like Broker, for requests that the client sends to a broker of its choice. A late response does not delay the
// next request, because that goes to another broker.
func AnyBroker(c *kgo.Client) kmsg.Requestor { return requestor{c, c, kafka.NoNode} }

// Unidentified is like AnyBroker, for one of the client's brokers whose ID the caller does not know.
func Unidentified(c *kgo.Client, b *kgo.Broker) kmsg.Requestor { return requestor{c, b, kafka.NoNode} }

type optionalKey struct{}

// Optional returns a context whose requests fail with ErrResting instead of waiting for longer than a pause.
func Optional(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, true)
}

func isOptional(ctx context.Context) bool { return ctx.Value(optionalKey{}) != nil }

type timedKey struct{}

// Timed returns a context whose successful request sets took to the broker's response time. That omits the time for resting, connecting
// and authenticating, but includes the wait behind this client's earlier requests. Such a request waits for a late broker, but fails
// with ErrResting after a large response.
func Timed(ctx context.Context, took *time.Duration) context.Context {
	return context.WithValue(ctx, timedKey{}, took)
}

func (c *client) responseTime(t target) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.restOf(t).last.took
}

func (c *client) wasLarge(t target) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.restOf(t).optionalUntil)
}

type requestor struct {
	client *kgo.Client
	to     kmsg.Requestor
	broker kafka.NodeID
}

// Request implements kmsg.Requestor.
func (r requestor) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	c, isPaced := r.client.Context().Value(clientKey{}).(*client)
	if !isPaced {
		return r.to.Request(ctx, req)
	}
	metadata, isMetadata := req.(*kmsg.MetadataRequest)
	t := target{r.broker, req.Key(), isMetadata && metadata.Topics != nil}
	took, isTimed := ctx.Value(timedKey{}).(*time.Duration)
	if isTimed && c.wasLarge(t) {
		return nil, ErrResting
	}
	if err := r.wait(ctx, c.delay(t, isOptional(ctx))); err != nil {
		return nil, err
	}
	resp, err := r.to.Request(ctx, req)
	if err != nil {
		c.settle(t, nil, ctx.Err() == nil && HasReachedBroker(err))
		return nil, err
	}
	if isTimed {
		*took = c.responseTime(t)
	}
	c.settle(t, resp, reportsTrouble(resp, isOptional(ctx)))
	return resp, nil
}

func (r requestor) wait(ctx context.Context, d time.Duration) error {
	if d == 0 {
		return nil
	}
	if d > maxPause && isOptional(ctx) {
		return ErrResting
	}
	defer inflight.StopClocks(ctx)()
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-r.client.Context().Done():
		return kgo.ErrClientClosed
	}
}
