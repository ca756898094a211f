package metadatalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftside/kraftside/internal/requests/backpressure"
)

// requestTimeout is the time allowed for a controller to accept a connection, or to respond once the long-poll wait has
// elapsed.
const requestTimeout = 5 * time.Second

// maxResponseBytes limits the size of a response. Metadata log batches are at most 8 MiB, and Kafka 4.2 and earlier
// read up to 8 MiB regardless of the requested size.
const maxResponseBytes = 32 << 20

// errHandshake means that the connection was closed during the handshake. It is returned when kgo reacts by dialing a
// second time for the same request.
var errHandshake = errors.New("the connection was closed during the handshake")

// controller is a client for one controller address. kgo handles framing, version negotiation, TLS and SASL, but not
// scheduling or retries. Its retries are disabled, it may send only the APIs that the apis function lists, and it may
// dial only on behalf of a kraftside request. Otherwise kgo would send a Metadata request every hour, which makes a
// controller log an error and close the connection.
type controller struct {
	client *kgo.Client
	broker *kgo.Broker
	dial   DialFunc
	limit  *dialLimit
	// connected is true if the last request got a response, in which case the next request needs no new connection.
	connected bool
	// hasFailed is true if the last request got no response.
	hasFailed bool
	// lastBytes is the size of the last response, and rest the delay that this size calls for.
	lastBytes atomic.Int64
	rest      time.Duration
}

// apis returns the APIs that may be sent to a controller, with the maximum version of each. kgo uses ApiVersions and
// the SASL APIs to set up a connection.
func apis() *kversion.Versions {
	v := new(kversion.Versions)
	v.SetMaxKeyVersion(int16(kmsg.Fetch), 18)
	v.SetMaxKeyVersion(int16(kmsg.FetchSnapshot), 1)
	v.SetMaxKeyVersion(int16(kmsg.ApiVersions), 4)
	v.SetMaxKeyVersion(int16(kmsg.SASLHandshake), 1)
	v.SetMaxKeyVersion(int16(kmsg.SASLAuthenticate), 2)
	return v
}

func newController(address string, dial DialFunc, limit *dialLimit, client []kgo.Opt) (*controller, error) {
	c := &controller{dial: dial, limit: limit}
	opts := append([]kgo.Opt{
		kgo.ClientID("kraftside"),
		kgo.SoftwareNameAndVersion("kraftside", "1"),
	}, client...)
	opts = append(opts,
		kgo.SeedBrokers(address),
		kgo.Dialer(c.connect),
		kgo.MaxVersions(apis()),
		kgo.WithHooks(c),
		kgo.RequestRetries(0),
		kgo.RequestTimeoutOverhead(requestTimeout),
		kgo.MetadataMinAge(time.Hour), kgo.MetadataMaxAge(time.Hour),
		kgo.DisableClientMetrics(),
		kgo.BrokerMaxReadBytes(maxResponseBytes), kgo.FetchMaxBytes(maxFetchBytes),
	)
	var err error
	if c.client, err = kgo.NewClient(opts...); err != nil {
		return nil, fmt.Errorf("create client for controller %s: %w", address, err)
	}
	c.broker = c.client.SeedBrokers()[0]
	return c, nil
}

// attempt tracks the single dial that one request is allowed. It is stored in the request's context, which kgo passes
// to the dialer.
type attempt struct {
	dialed atomic.Bool
	err    error // result of the dial
}

type attemptKey struct{}

// connect is kgo's dialer. If connections fail or close during the handshake, kgo would dial up to six times per
// request. connect allows one dial, so that a struggling controller gets no additional load (invariant 8).
func (c *controller) connect(ctx context.Context, network, address string) (net.Conn, error) {
	a, ours := ctx.Value(attemptKey{}).(*attempt)
	if !ours {
		return nil, errors.New("unsupported request type for a quorum observer")
	}
	if a.dialed.Swap(true) {
		return nil, cmp.Or(a.err, errHandshake)
	}
	var conn net.Conn
	if a.err = c.limit.wait(ctx); a.err == nil {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		conn, a.err = c.dial(ctx, network, address)
	}
	return conn, a.err
}

// request sends one request and waits for the response.
func (c *controller) request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	// A hung connection hits its own timeouts. This deadline covers a handshake that is slow at every step.
	ctx, cancel := context.WithTimeout(ctx, paceWindow+4*requestTimeout)
	defer cancel()
	resp, err := c.broker.Request(context.WithValue(ctx, attemptKey{}, new(attempt)), req)
	c.connected, c.hasFailed = err == nil, err != nil
	c.rest = backpressure.RestFor(resp, int(c.lastBytes.Swap(0)))
	return resp, err
}

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (c *controller) OnBrokerE2E(_ kgo.BrokerMetadata, _ int16, e kgo.BrokerE2E) {
	if e.Err() == nil {
		c.lastBytes.Store(int64(e.BytesRead))
	}
}

func (c *controller) close() { c.client.Close() }
