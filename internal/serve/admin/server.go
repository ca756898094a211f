package admin

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Options configures a Server. Its function fields are called concurrently, often at least once per request.
type Options struct {
	// View returns the latest state.
	View func() *pipeline.View
	// Offsets returns a group's committed offsets, in the same form as Shard.Offsets.
	Offsets func(group string) []groups.CommittedOffset
	// Broker returns the broker to forward ListOffsets to. Disk reads the log directories of broker View.NodeID, and is
	// the fallback if that broker does not respond. Either may be nil. If both are, ListOffsets is not served.
	Broker func(kafka.NodeID) kmsg.Requestor
	Disk   *logends.Dir
	// ClusterID returns the cluster ID, or "" while it is unknown.
	ClusterID func() string
	// Peer returns the address of a broker's sidecar, including for the local broker. If it is set, each sidecar
	// represents its own broker, and connections to this server represent View.NodeID. If it is nil, this server
	// represents every broker.
	Peer func(*image.Broker) (host string, port int32)
	// FirstPort, if nonzero, gives each broker a dedicated port, FirstPort plus the broker ID. A connection to that
	// port represents that broker. It is ignored if Peer is set.
	FirstPort int
	// OmitControllerListeners omits the voters' listeners from DescribeQuorum. Unlike broker addresses, they are not
	// replaced with sidecar addresses. Set it if View shows a recorded cluster, whose addresses other processes may now own.
	OmitControllerListeners bool
	// MaxStaleness is how far a response may lag behind the broker.
	MaxStaleness time.Duration
	// BrokerApplied returns the metadata offset that the local broker, or any broker, has applied, or false if it is
	// unknown. It may be nil, in which case requests fail once the quorum has been silent for MaxStaleness, even though
	// brokers keep serving.
	BrokerApplied func() (kafka.Offset, bool)
	// SyntheticConfigs adds kraftside's information about a group to the group's configs.
	SyntheticConfigs bool
	// Login configures authentication. If authentication is required, Authorizer decides what each client may see.
	// Otherwise every client may see everything.
	Login      Login
	Authorizer Authorizer
	// LocalOnly closes every connection that loopback.CheckClient rejects. It has no effect if Login requires
	// authentication.
	LocalOnly bool
	// OnRequest is called for every request with Kafka's name for the API, or "Unknown", and the result. It may be nil.
	OnRequest func(api, result string)
	// Log receives connection problems. It may be nil.
	Log *slog.Logger
	// Guard records the panics of requests, and is set by the sidecar. With nil they are only logged.
	Guard *fault.Guard
	// Now defaults to time.Now.
	Now func() time.Time
}

// These are the request results that are passed to Options.OnRequest.
const (
	Answered = "answered"
	Refused  = "refused" // the API is not served, and the client got an error response
	Ended    = "ended"   // the request caused the connection to be closed
)

// These constants limit client connections.
const (
	// maxConnections is the maximum number of concurrent connections. Additional connections are closed.
	maxConnections = 2048
	// maxRequestBytes limits the size of one request, and the total size of all requests in a lane. A request that
	// names 100,000 topics by ID is 1.8 MB.
	maxRequestBytes = 2 << 20
	// maxRelayed limits the number of requests that are waiting for brokers.
	maxRelayed = 64
	// maxPendingBytes limits the total size of the responses that are waiting for slow readers.
	maxPendingBytes = 256 << 20
	// idleTimeout is how long a connection may be idle (connections.max.idle.ms).
	idleTimeout = 10 * time.Minute
	// readTimeout limits reading one request, and writeTimeout limits writing one response.
	readTimeout  = 30 * time.Second
	writeTimeout = 30 * time.Second
)

// Server serves the Kafka protocol. It is safe for concurrent use.
type Server struct {
	o          Options
	served     map[int16]api
	auth       *authn.Authenticator
	main       int32 // the port of Serve's listener
	tracker    *tracker
	ports      ports
	authorizer *acl.Authorizer
	topics     listCache[topicsState]
	listed     listCache[pipeline.GroupsVersion]
	described  listCache[describedState]

	direct, relayed lane
	// pending limits the bytes of unsent responses.
	pending *semaphore.Weighted
	// buffers pools response buffers. Responses can be large, and zeroing a new buffer takes longer than filling it.
	buffers sync.Pool

	logLimiter logLimiter

	mu          sync.Mutex
	connections map[net.Conn]struct{}
	relays      map[kafka.NodeID]*relay
	running     sync.WaitGroup
}

// New returns a Server. If a file named in o.Login is unusable, the error identifies it.
func New(o Options) (*Server, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.OnRequest == nil {
		o.OnRequest = func(string, string) {}
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Guard == nil {
		o.Guard = fault.NewGuard(o.Log)
	}
	auth, err := authn.New(o.Login.config())
	if err != nil {
		return nil, err
	}
	served := newAPIs()
	if o.Broker == nil && o.Disk == nil {
		delete(served, kmsg.ListOffsets.Int16())
	}
	s := &Server{
		o:           o,
		auth:        auth,
		served:      served,
		tracker:     newTracker(o.MaxStaleness, o.BrokerApplied),
		direct:      newLane(max(4, 2*runtime.GOMAXPROCS(0))),
		relayed:     newLane(maxRelayed),
		pending:     semaphore.NewWeighted(maxPendingBytes),
		buffers:     sync.Pool{New: func() any { return new([]byte) }},
		connections: map[net.Conn]struct{}{},
		relays:      map[kafka.NodeID]*relay{},
	}
	s.authorizer = s.newAuthorizer()
	return s, nil
}

// Serve accepts connections on l, using TLS if Login configures it, until ctx is done. It then closes the listener and
// all connections, and returns nil. If the listener fails, Serve returns that error.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	if tcp, ok := l.Addr().(*net.TCPAddr); ok {
		s.main = int32(tcp.Port)
	}
	inner, stop := context.WithCancel(ctx)
	// Deferred calls run in reverse order, so everything is stopped before the wait.
	defer s.running.Wait()
	defer s.closeAll()
	defer stop()
	s.running.Go(func() { s.watch(inner) })
	if s.o.FirstPort != 0 && s.o.Peer == nil {
		s.running.Go(func() { s.listenForBrokers(inner, l.Addr()) })
	}
	return s.accept(inner, l, kafka.NoNode)
}

// accept accepts connections on l. Each connection represents the given broker, which may be kafka.NoNode. The caller
// must wait on s.running.
func (s *Server) accept(ctx context.Context, l net.Listener, broker kafka.NodeID) error {
	stop := context.AfterFunc(ctx, func() { _ = l.Close() }) // Accept returns the relevant error
	defer stop()
	for {
		nc, err := l.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = nc.Close() // never used
			}
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		case err != nil: // for example, too many open files
			s.o.Log.Warn("Admin API endpoint: cannot accept a connection", "error", err)
			if pause.For(ctx, acceptPause) != nil {
				return nil
			}
		case !s.register(nc):
			_ = nc.Close() // never used
			s.warnLimited("too many connections", "limit", maxConnections, "remote", nc.RemoteAddr().String())
		default:
			s.running.Go(func() {
				defer s.forget(nc)
				s.serveConn(ctx, nc, broker)
			})
		}
	}
}

// acceptPause is the delay after a failed Accept.
const acceptPause = 100 * time.Millisecond

// Connections returns the number of open client connections.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.connections)
}

func (s *Server) register(nc net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.connections) >= maxConnections {
		return false
	}
	s.connections[nc] = struct{}{}
	return true
}

func (s *Server) forget(nc net.Conn) {
	_ = nc.Close() // any error has already been logged
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.connections, nc)
}

func (s *Server) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for nc := range s.connections {
		_ = nc.Close() // unblocks the connection's goroutine
	}
}

// watch polls the pipeline's view until ctx is done, so that the view's staleness is known when a request arrives. It
// also evicts unused response lists from the caches.
func (s *Server) watch(ctx context.Context) {
	for {
		s.tracker.observe(s.o.View, s.o.Now())
		s.topics.forget(s.o.Now())
		s.listed.forget(s.o.Now())
		s.described.forget(s.o.Now())
		if pause.About(ctx, max(s.o.MaxStaleness/5, 10*time.Millisecond)) != nil {
			return
		}
	}
}
