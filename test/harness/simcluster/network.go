package simcluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// Controller is the address of the only controller in a recording without readings.
const Controller = "controller:9093"

// controllerID is the node ID that test/harness/realkafka gives the first controller.
const controllerID = 3001

// Network is an in-memory network on which a recorded cluster runs, as of the current time. Use it in a testing/synctest
// bubble whose clock has been advanced to the recording.
type Network struct {
	kfake.VirtualNetwork // for the caller's own servers

	recording *Recording
	latency   time.Duration
	serving   sync.WaitGroup

	mu     sync.Mutex
	dialed map[int32]time.Time // when each broker was last dialed
}

// NewNetwork returns a network on which each request to the cluster takes latency. With latency, each client needs
// its own network; see transmit.
func NewNetwork(r *Recording, latency time.Duration) *Network {
	return &Network{recording: r, latency: latency, dialed: make(map[int32]time.Time)}
}

// Bootstrap returns the addresses of the brokers.
func (n *Network) Bootstrap() []string { return slices.Sorted(maps.Keys(n.recording.brokers)) }

// Wait waits until all connections to the cluster have been closed.
func (n *Network) Wait() { n.serving.Wait() }

// DialContext connects to a broker, to the controller, or to a listener of the caller.
func (n *Network) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	id, isRecorded := n.recording.serverAt(address)
	if !isRecorded {
		conn, err := n.VirtualNetwork.DialContext(ctx, network, address)
		if err != nil && ctx.Err() == nil {
			err = fmt.Errorf("%w: %w", err, syscall.ECONNREFUSED)
		}
		return conn, err
	}
	n.mu.Lock()
	n.dialed[id] = time.Now()
	n.mu.Unlock()
	if err := pause.For(ctx, n.latency); err != nil {
		return nil, err
	}
	listener := n.broker(id).listener(address)
	if listener.Reaction == Drops {
		var err error
		if listener, err = n.retransmit(ctx, id, address); err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
	}
	if listener.Reaction == Refuses {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	client, server := net.Pipe()
	if listener.Reaction == Closes {
		return client, server.Close()
	}
	if !listener.NotAfter.IsZero() {
		server = n.secure(id, address, server)
	}
	requests, inTransit := make(chan request, 64), make(chan response, 64) // they stand for the socket buffers
	n.serving.Go(func() {
		defer close(requests)
		for r, err := readRequest(server); err == nil; r, err = readRequest(server) {
			requests <- r
		}
	})
	n.serving.Go(func() {
		defer close(inTransit)
		for r := range requests { // a broker handles the requests of one connection in order
			if resp := n.respond(id, address, &r); resp == nil {
				server.Close()
			} else {
				inTransit <- response{r.frame(resp), time.Now().Add(n.latency / 2)}
			}
		}
	})
	n.serving.Go(func() {
		for r := range inTransit {
			<-time.After(time.Until(r.due))
			if _, err := server.Write(r.frame); err != nil {
				server.Close()
			}
		}
	})
	return client, nil
}

func (n *Network) broker(id int32) *broker {
	return &broker{Recording: n.recording, id: id, now: time.Now().UnixMilli()}
}

// transmit waits until a request has reached a broker.
//
// franz-go has one queue per broker, which stops for two round trips while it opens another connection. If a request and a dial
// are queued together, the Go scheduler decides which comes first. To make replays repeatable, the request always comes second.
func (n *Network) transmit(id int32, sent time.Time) {
	for n.latency > 0 {
		<-time.After(time.Until(sent.Add(n.latency / 2)))
		n.mu.Lock()
		dialed := n.dialed[id]
		n.mu.Unlock()
		if dialed.Sub(sent).Abs() >= time.Millisecond {
			return
		}
		sent = dialed.Add(2 * n.latency)
	}
}

// retransmit repeats a dial every second until the listener no longer drops it, or until ctx or the operating system times out.
func (n *Network) retransmit(ctx context.Context, id int32, address string) (Listener, error) {
	const attempts = 127 // the seconds that Linux takes by default
	for range attempts {
		if err := pause.For(ctx, time.Second); err != nil {
			return Listener{}, err
		}
		if listener := n.broker(id).listener(address); listener.Reaction != Drops {
			return listener, nil
		}
	}
	return Listener{}, syscall.ETIMEDOUT
}

// awaitReaction waits while a listener hangs, and returns its state afterward.
func (n *Network) awaitReaction(id int32, address string) Listener {
	for {
		b := n.broker(id)
		listener := b.listener(address)
		if !listener.Reaction.Hangs() {
			return listener
		}
		next, changes := b.nextChange(Listeners, address)
		if !changes { // the recording has ended
			return Listener{Reaction: Closes}
		}
		<-time.After(next)
	}
}

// awaitController waits until a broker can forward a request to the active controller, or until the broker gives up.
func (n *Network) awaitController(id int32) {
	const forwardingTimeout = time.Minute // NodeToControllerChannelManagerImpl's retry timeout in BrokerServer
	for deadline := time.Now().Add(forwardingTimeout); !n.broker(id).canForward() && time.Now().Before(deadline); {
		<-time.After(time.Second)
	}
}

// respond returns the response to r, or nil if the connection is closed instead.
func (n *Network) respond(id int32, address string, r *request) kmsg.Response {
	n.transmit(id, r.sent)
	switch q := r.Request.(type) {
	case *kmsg.FetchRequest:
		<-time.After(n.broker(id).fetchDelay(q))
	case *kmsg.DescribeQuorumRequest, *kmsg.ListPartitionReassignmentsRequest:
		n.awaitController(id)
	}
	if n.awaitReaction(id, address).Reaction != Responds {
		return nil
	}
	b := n.broker(id)
	resp := b.respond(r.Request)
	resp.SetVersion(r.GetVersion())
	// Responses that are due at the same instant would arrive in random order.
	<-time.After(time.Duration(r.Key())*time.Microsecond + time.Duration(id%10)*100*time.Nanosecond)
	return resp
}

type response struct {
	frame []byte
	due   time.Time
}

type request struct {
	kmsg.Request
	correlation int32
	sent        time.Time
}

func readRequest(conn io.Reader) (r request, err error) {
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return r, err
	}
	content := make([]byte, size)
	if _, err := io.ReadFull(conn, content); err != nil {
		return r, err
	}
	header := wire.NewReader(content)
	r.Request, r.sent = kmsg.RequestForKey(header.Int16()), time.Now()
	r.SetVersion(header.Int16())
	r.correlation = header.Int32()
	header.Raw(max(0, header.ShortLen())) // the client ID
	if r.IsFlexible() {
		header.Uvarint() // no tags
	}
	if err := r.ReadFrom(header.Rest()); err != nil {
		panic(fmt.Sprintf("invalid %s request: %v", kmsg.Key(r.Key()).Name(), err))
	}
	return r, nil
}

func (r *request) frame(resp kmsg.Response) []byte {
	b := wire.AppendInt32(make([]byte, 4), r.correlation)
	if resp.IsFlexible() && kmsg.Key(r.Key()) != kmsg.ApiVersions {
		b = wire.AppendUvarint(b, 0)
	}
	b = resp.AppendTo(b)
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}
