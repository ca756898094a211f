// Package web implements the sidecar's HTTP server: liveness, readiness, metrics, the web UI, and the /v1 JSON API. The
// API covers either one sidecar or, by querying its peers, the whole cluster.
//
// Each request is served from a single pipeline.View, so the offsets in a response apply to all of it. A sidecar
// reports the groups that it is responsible for (View.Answers) and fetches the rest from its peers, concurrently, with
// a timeout, and over one hop at most (plus one for broker log events). Package authority decides whose part counts. A
// peer that the response depends on and that does not respond is listed as missing, never silently skipped. So
// is a peer with another protocol version.
//
// See Access for access control. Names that come from Kafka are untrusted. They are emitted only as JSON strings, and
// every API response declares its content type and disables MIME sniffing.
//
// # Which peers a response depends on
//
// A response depends on the sidecar with the freshest metadata, on the owners, and on the sidecars of partition leaders. For
// a response about one group, only that group's partition counts. Any other sidecar may be down or outdated without making
// the response incomplete, although its history is merged if it responds. Once a request to such a sidecar has timed out,
// responses wait only 50 ms for it, until it responds again.
//
// While its metadata is current, a sidecar sends three kinds of request to a few peers first (fan_out.go). It queries the
// others if the responses do not suffice, or take over 250 ms:
//
//   - A group's state goes to the coordinator's sidecar, which suffices if it confirms that it serves the partition.
//   - A group's rebalances go to the sidecars of the partition's replicas, which suffice if the owner responds and they have
//     the requested number without gaps.
//   - The question of who notifies about the cluster goes to the sidecar of the running broker with the next lower ID, which
//     suffices if it takes precedence.
//
// Alert claims come only from the coordinators' sidecars. All other queries go to every peer, even for one group, because a
// former replica retains the group's incidents and past lag. The timeline and the change history use epochs alone to discard
// a record that spans a rebalance that another sidecar saw. Advice and findings use only the owner's history.
//
// Metrics, topics, brokers, and the sidecar's own groups when requested by name come from its own view alone. Once its
// metadata is not current, the sidecar fetches its peers' headers, at most every 5 s. It then cedes the partitions that have
// moved, and forwards topic and broker requests to the freshest peer.
package web

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/serve/tokentls"
	"github.com/kraftside/kraftside/internal/serve/ui"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/web/api"
)

// Options configures a Server. Its functions are called per request and must be safe for concurrent use.
type Options struct {
	// View returns the latest state.
	View func() *pipeline.View
	// Version is the kraftside version.
	Version string
	// ClusterName is the configured cluster name, if any.
	ClusterName string
	// ClusterID returns the cluster ID, or "" while it is unknown. It may be nil.
	ClusterID func() string
	// MetadataSource returns "quorum" or "dir", or "" until the source is chosen. It may be nil.
	MetadataSource func() string
	// GroupsSource is "kafka" or "dir".
	GroupsSource string
	// BrokerApplied returns the metadata offset that the local broker has applied, or false if that is unknown. It may
	// be nil.
	BrokerApplied func() (kafka.Offset, bool)
	// AccessLevel, if not nil, returns what the cluster lets the sidecar read, or nil if that was not checked.
	AccessLevel func() *api.Access
	// Store returns the state of the store. It is nil if there is no store.
	Store func() store.Status
	// Reasons returns additional reasons for not being ready, such as a port in use. It may be nil.
	Reasons func() []api.Reason
	// Warnings returns additional problems that do not affect readiness. It may be nil.
	Warnings func() []api.Reason
	// Lag returns the consumer lag tracker. Both the function and its result may be nil.
	Lag func() *lag.Tracker
	// Commits returns a group's committed offsets. If it is nil, diagnoses report commits as unchecked.
	Commits diagnose.CommitsFunc
	// Traffic responds to a peer's request for the topics' high watermarks or baselines, in an internal format. It may be nil.
	Traffic func(ctx context.Context, request []byte) ([]byte, error)
	// TopicSizes measures some topics, sorted by name, on the leaders that this process is responsible for. It may be nil.
	TopicSizes func(context.Context, *pipeline.View, []image.Topic) api.LeaderSizes
	// AddNewest adds the times of some topics' newest messages to a result of TopicSizes. It may be nil.
	AddNewest func(context.Context, *pipeline.View, []image.Topic, api.LeaderSizes)
	// BrokerSizes measures all replicas of the brokers that this process is responsible for. It may be nil.
	BrokerSizes func(context.Context, *pipeline.View) map[kafka.NodeID]*api.TopicSize
	// TopicSettings asks a broker for the settings that a topic overrides. Both the function and its result may be nil.
	TopicSettings func(context.Context, image.Topic) map[string]string
	// PartitionSizes is like TopicSizes, for some partitions. It may be nil. problem says why some are missing, if that is known.
	PartitionSizes func(context.Context, *pipeline.View, []lag.Partition) (_ map[lag.Partition]int64, problem string)
	// Disks returns a recent reading of a broker's log directories. Both the function and its result may be nil.
	Disks func(context.Context, kafka.NodeID) *readings.Disks
	// EmptyPartitions is like TopicSizes, but counts the partitions that have no messages. It may be nil.
	EmptyPartitions func(context.Context, *pipeline.View, []image.Topic) map[string]int
	// SampleBatches reads the newest batch headers of a topic on the same leaders. It may be nil.
	SampleBatches func(context.Context, *pipeline.View, image.Topic) *api.BatchSample
	// TransactionalIDs names some producers of a topic. It may be nil.
	TransactionalIDs func(ctx context.Context, topic kafka.TopicID, producerIDs []int64) []string
	// SampleTraffic measures the traffic of some topics, sorted by name, in a process that does not watch it. Both the function
	// and its result may be nil.
	SampleTraffic func(context.Context, *pipeline.View, []image.Topic) []*api.TopicTraffic
	// GroupRules returns the rules in groups.rules. Both the function and its result may be nil.
	GroupRules func() *grouprules.List
	// Ends serves peers' requests about the partitions that the local broker leads. It may be nil.
	Ends lag.Source
	// Backfill is pipeline.Pipeline.ServeBackfill. It may be nil.
	Backfill func(broker kafka.NodeID, request []byte, now time.Time) ([]byte, error)
	// DialPeer opens a connection to a peer. If it is nil, the operating system's network is used.
	DialPeer func(ctx context.Context, network, address string) (net.Conn, error)
	// OnGroupQuery is called with the ID of each group that is requested by name. It may be nil.
	OnGroupQuery func(id string)
	// AlertClaims returns a JSON array that tells peers which alerts this sidecar may send. It may be nil.
	AlertClaims func() []byte
	// AlertRecords returns JSON that tells peers what has been sent. Both the function and its result may be nil.
	AlertRecords func() []byte
	// Notification returns the state of the notification for a group's critical finding of some kind. It may be nil.
	Notification func(group, kind string) *api.Notification
	// Tallies is pipeline.Pipeline.Tallies. If it is nil, timelines omit the rebalances that are retained only as
	// counts.
	Tallies func(since, until int64) iter.Seq2[*rebalance.Tally, error]
	// TraceURL is the URL template of a trace viewer, in which {traceId} expands to the trace ID. It may be empty.
	TraceURL string
	// Events is the source for /v1/events. If it is nil, no events are streamed.
	Events *Events
	// Notifies is true if the sidecar sends notifications. See Server.ReportsCluster.
	Notifies bool
	// NoReceiver is true if the sidecar would send notifications, but has no receiver.
	NoReceiver bool
	// Metrics serves /metrics. It is nil if there are no metrics.
	Metrics http.Handler

	Access Access
	Peers  Peers
	// Health is a cache shared with other components that check the same cluster. If it is nil, the server uses its
	// own.
	Health *health.Cache
	// Log receives connection errors, such as failed TLS handshakes. If it is nil, they are discarded.
	Log *slog.Logger
	// Guard records panics and reports quarantines, and is set by the sidecar. With nil, a panic reaches the caller of
	// ServeHTTP.
	Guard *fault.Guard
	// Now defaults to time.Now.
	Now func() time.Time
}

// Server is an http.Handler. It is safe for concurrent use.
type Server struct {
	o      Options
	guard  *guard
	peers  *client
	survey survey
	routes *http.ServeMux
	// outrankedAt is when a peer last fetched this sidecar's readings, which only a sidecar with metadata does.
	outrankedAt atomic.Pointer[time.Time]

	simulations   carry[simulation]
	topicListings carry[topicListing]
	sortedTopics  carry[sortedTopics]
	riskSurveys   riskSurveys
}

// maxRequests limits concurrent /v1 requests, because each may hold a response of maxPageBytes. Requests from peers
// have a separate limit of the same size, so that sidecars that query each other cannot starve each other.
const maxRequests = 16

// New returns a Server. It fails if a file in o.Access cannot be used or o.Peers is invalid.
func New(o Options) (*Server, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	newest := o.View
	o.View = func() *pipeline.View { return newest().Known() }
	g, err := newGuard(o.Access)
	if err != nil {
		return nil, err
	}
	c, err := newClient(o.Peers, o.ClusterID, o.Now, g)
	if err != nil {
		return nil, err
	}
	if o.DialPeer != nil {
		c.dial = o.DialPeer
	}
	if o.Health == nil {
		o.Health = new(health.Cache)
	}
	if o.Lag == nil {
		o.Lag = func() *lag.Tracker { return nil }
	}
	if o.GroupRules == nil {
		o.GroupRules = func() *grouprules.List { return nil }
	}
	if o.Events == nil {
		o.Events = NewEvents()
	}
	s := &Server{o: o, guard: g, peers: c}
	s.routes = s.newRoutes()
	return s, nil
}

func (s *Server) newRoutes() *http.ServeMux {
	mux := http.NewServeMux()
	for pattern, h := range s.handlers() {
		mux.Handle(pattern, h)
	}
	mux.Handle("/", handler(notFound))
	return mux
}

// handlers returns the handler of each route, by http.ServeMux pattern. Every route must be in the OpenAPI document;
// see web/api/openapi_routes_test.go.
func (s *Server) handlers() map[string]http.Handler {
	all, limits := ui.Routes(), newLimiter()
	open := func(path string, h handler) { all[path] = h }
	inV1 := func(h handler) handler { return s.inV1(limits, h) }
	v1 := func(path string, h handler) { all[path] = inV1(h) }

	open("/healthz", s.healthz)
	open("/readyz", s.readyz)
	if s.o.Metrics != nil {
		open("/metrics", s.metrics)
	}
	v1("/v1/status", s.status)
	v1("/v1/groups", s.groups)
	all["/v1/groups/{group}"] = groupHandler(inV1(withPostedEvidence(s.announcing(s.group))))
	all["/v1/groups/{group}/rebalances"] = groupHandler(inV1(withPostedEvidence(s.announcing(s.rebalances))))
	v1("/v1/explanation", s.explanation)
	v1("/v1/diagnosis", s.fromFreshest(s.diagnosis))
	v1("/v1/lag", s.lagHistory)
	v1("/v1/evidence", serialized(s.evidence))
	v1("/v1/risks", s.fromFreshest(serialized(s.risks)))
	v1("/v1/report", serialized(s.report))
	v1("/v1/summaries", s.summaries)
	v1("/v1/timeline", serialized(s.timeline))
	v1("/v1/brokers", s.fromFreshest(s.brokers))
	v1("/v1/rebalances", s.allRebalances)
	v1("/v1/offset-events", s.offsetEvents)
	v1("/v1/incidents", s.incidents)
	v1("/v1/advice", s.advice)
	v1("/v1/changes", s.changes)
	v1("/v1/coverage", s.coverage)
	v1("/v1/topics", s.fromFreshest(s.topics))
	v1("/v1/topics/{topic}", s.fromFreshest(s.topic))
	v1("/v1/subscriptions", s.subscriptions)
	v1("/v1/verify", s.verify)
	v1("/v1/openapi.json", openAPI)
	all["/v1/events"] = s.protect(s.withIdentity(s.events)) // long-lived, so exempt from the limiter
	all["/v1/whatif"] = poster(inV1(s.whatif))
	all[snapshotPath] = s.snapshotRoute(limits)
	all["/v1/backfill"] = poster(s.protect(limits.limit(s.withIdentity(s.backfill))))
	// This route has its own limiter, because all peers poll it constantly and its requests block while the broker hangs.
	all["/v1/ends"] = poster(s.protect(newLimiter().limit(s.withIdentity(s.ends))))
	// This one too, because the requests that cause it may occupy all slots for peers.
	all["/v1/broker-log"] = poster(s.protect(newLimiter().limit(s.withIdentity(s.brokerLog))))
	return all
}

// protect checks the caller's access and protocol version before h runs.
func (s *Server) protect(h handler) handler { return s.guard.protect(sameVersionOnly(h)) }

// inV1 adds what all routes of the JSON API share. Inlining it into each route would add 20 kB to the sidecar's binary.
//
//go:noinline
func (s *Server) inV1(limits limiter, h handler) handler {
	return s.protect(limits.limit(s.withIdentity(s.withView(h))))
}

// These constants limit HTTP client connections. The header limit is large because a group ID can be 32 KiB long, or
// three times that when percent-encoded, and a page token is a third longer than the ID that it contains.
const (
	maxHeaderBytes    = 160 << 10
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 15 * time.Second
	writeTimeout      = 60 * time.Second
	idleTimeout       = 2 * time.Minute
	stopTimeout       = 5 * time.Second
)

// Serve serves on l until ctx is done. It uses TLS if Access configures it, and for clients of package tokentls.
// It then gives open requests a few seconds to finish and returns nil. If the listener fails, Serve returns that error.
// It always closes l.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	h := &http.Server{
		Handler:           s,
		TLSConfig:         s.guard.serverTLS(),
		MaxHeaderBytes:    maxHeaderBytes,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          slog.NewLogLogger(s.o.Log.Handler(), slog.LevelWarn),
	}
	h.RegisterOnShutdown(s.o.Events.close)
	stopped := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		if h.Shutdown(grace) != nil {
			_ = h.Close() // the error concerns connections that are being dropped anyway
		}
	})
	var err error
	if h.TLSConfig != nil {
		err = h.ServeTLS(l, "", "")
	} else {
		err = tokentls.Serve(h, l, s.guard.keys)
	}
	if !stop() {
		<-stopped
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
