// Package metadatapoll is a metadata source for clusters whose metadata log cannot be read. It polls the brokers, and
// converts the difference between the responses and the current image to metadata records.
//
// Only the Metadata request is required. A cluster that refuses any other request lacks only the data from that request.
//
// A polled change happened at an unknown time between two polls. The image's append time is the earliest possible time,
// so that the change can explain a rebalance that was recorded before the poll, and its offset encodes the latest
// (kafka.PolledOffset).
package metadatapoll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
)

// Config configures a Source.
type Config struct {
	// Client sends the Metadata requests, and Optional all others, which may hang. Both must not retry.
	Client, Optional *kgo.Client
	// ClusterID is the expected cluster ID. If empty, any cluster is accepted.
	ClusterID string
	// Interval is the minimum time between the starts of two polls.
	Interval time.Duration
	// Unlisted returns the topics that groups use, and for which listed returns false.
	Unlisted func(listed func(name string) bool) []string
	// Advice suggests a fix for a connection error, or returns "".
	Advice func(error) string
	// Hurry is set if a user is waiting for the first poll.
	Hurry *Hurry
	// Registered holds images whose brokers may have the listeners from the metadata log, newest first. A poll shows only one
	// listener and not its name, but a sidecar may need another to find its peers.
	Registered []*image.MetadataImage
}

// Hurry shortens the first poll, whose optional requests are then sent concurrently.
type Hurry struct {
	// Broker is the broker to poll, to which the client is already connected.
	Broker kafka.NodeID
	// Group, if not empty, limits the brokers that are asked for their versions to Broker and the group's coordinator.
	Group string
}

const (
	requestTimeout = 10 * time.Second
	maxBackoff     = 15 * time.Second
	// partitionSpacing is the minimum interval per partition. A broker builds every response from scratch.
	partitionSpacing = time.Second / 2500
	// maxGap is the longest time without a poll, beyond the interval, across which changes still explain rebalances.
	maxGap = time.Minute
	// checkInterval is how often another broker confirms that the polled broker is part of the cluster. A broker that
	// is cut off from the controller keeps serving its last metadata.
	checkInterval = 10 * time.Second
	// maxOutdated is the number of consecutive responses that are discarded for being older than the image. If they
	// persist, the cluster itself has gone back, for example by re-creating a topic that has no ID.
	maxOutdated = 2
)

// Source polls the metadata of a cluster.
type Source struct {
	config  Config
	details *details
	// broker is the broker that is polled, or kafka.NoNode if any will do. Brokers apply changes at different times, so
	// a change would seem to come and go if consecutive polls went to different brokers.
	broker    kafka.NodeID
	standIn   kafka.NodeID // takes over if that broker hangs or stops
	checked   time.Time    // when another broker last confirmed the polled broker
	lastStart time.Time    // start of the last poll that was applied
	outdated  int          // consecutive responses that were older than the image
}

// New returns a Source. It sends no requests until Run is called.
func New(c Config) *Source {
	s := &Source{config: c, details: newDetails(c.Optional), broker: kafka.NoNode}
	if h := c.Hurry; h != nil {
		s.broker, s.standIn, s.checked = h.Broker, h.Broker, time.Now()
		s.details.isConcurrent, s.details.group = true, h.Group
	}
	return s
}

// Run polls until ctx is done or the sink fails. Other failures are reported as problems and retried.
func (s *Source) Run(ctx context.Context, sink pipeline.PollSink) error {
	progress := metadatalog.Progress{Leader: kafka.NoNode, HighWatermark: kafka.UnknownOffset}
	for failures := 0; ; {
		start, base := time.Now(), sink.Image()
		c, err := s.poll(ctx, base)
		interval := s.interval(base)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			s.broker, failures = kafka.NoNode, failures+1
			progress.Problem = s.problem(err, start, progress.Problem)
			interval = max(interval, pause.Backoff(failures, time.Second, maxBackoff, rand.Float64))
		default:
			at := s.provenance(base, start, c.replaces)
			if err := sink.Polled(c.records(base), c.replaces, at); err != nil {
				return err
			}
			s.lastStart, failures, progress.Problem = start, 0, nil
			progress.TopicsHidden, progress.Unlisted = s.details.unlisted.hidesTopics(), s.details.unlisted.topics
			progress.HighWatermark, progress.Delivered.Offset, progress.EndOffset = at.Offset+1, at.Offset+1, at.Offset+1
		}
		if err := sink.Progress(progress); err != nil {
			return err
		}
		if err := pause.For(ctx, max(interval-time.Since(start), interval/4)); err != nil {
			return err
		}
	}
}

func (s *Source) interval(m *image.MetadataImage) time.Duration {
	return max(s.config.Interval, time.Duration(m.Topics().NumPartitions())*partitionSpacing)
}

// provenance returns the position of the image that results from a poll that began at start and has just ended.
func (s *Source) provenance(base *image.MetadataImage, start time.Time, snapshot bool) image.Provenance {
	was := base.Provenance()
	at := image.Provenance{Offset: max(kafka.PolledOffset(time.Now().UnixMilli()), was.Offset+1), Epoch: kafka.UnknownEpoch}
	switch {
	case snapshot:
		at.AppendTime = start.UnixMilli()
	case s.lastStart.IsZero(): // the image is from the store
		at.AppendTime = was.AppendTime
	default:
		at.AppendTime = s.lastStart.UnixMilli()
	}
	return at
}

var (
	errWrongCluster = errors.New("the brokers belong to a different cluster")
	errOutdated     = errors.New("the response is older than an earlier one")
)

// poll returns the current state of the cluster. base is the image that resulted from the previous poll.
func (s *Source) poll(ctx context.Context, base *image.MetadataImage) (*cluster, error) {
	switched, err := s.chooseBroker(ctx)
	if err != nil {
		return nil, err
	}
	listed, err := s.listWithStandIn(ctx, base, switched)
	if err != nil {
		return nil, err
	}
	if listed.broker != s.broker {
		s.broker, s.standIn, switched = listed.broker, s.broker, true
	}
	at := base.Provenance()
	polled := at.Polled()
	c := newCluster(listed.MetadataResponse, base)
	c.replaces = !polled || time.Since(time.UnixMilli(kafka.PollTime(at.Offset))) > s.interval(base)+maxGap
	switch older := polled && c.isOlderThan(base, switched && !s.lastStart.IsZero()); {
	case older && s.outdated < maxOutdated:
		s.outdated++
		return nil, fmt.Errorf("broker %d: %w", s.broker, errOutdated)
	case older:
		c.replaces = c.replaces || c.isOlderThan(base, false)
	}
	s.outdated = 0
	s.details.add(ctx, c, base, s.broker, s.config.Unlisted(func(name string) bool { return c.topic(name) != nil }))
	s.restoreListeners(c)
	return c, nil
}

func (s *Source) restoreListeners(c *cluster) {
	for _, m := range slices.Backward(s.config.Registered) {
		for old := range m.Cluster().Brokers() {
			b, listeners := c.brokers[old.ID], image.BrokerRecord(old).EndPoints
			isPolled := func(e record.BrokerEndpoint) bool { return e.Name != "" && e.Host == b.EndPoints[0].Host }
			// Unless the broker is down, the poll shows whether it has moved.
			if b != nil && (len(b.EndPoints) == 0 || slices.ContainsFunc(listeners, isPolled)) {
				b.EndPoints = listeners
			}
		}
	}
}

// listing is a broker's list of all topics.
type listing struct {
	*kmsg.MetadataResponse
	broker kafka.NodeID
}

// listWithStandIn requests the listing from the polled broker, and from the stand-in if that broker hangs or has stopped. A
// listing is expensive, so no broker is asked twice.
func (s *Source) listWithStandIn(ctx context.Context, base *image.MetadataImage, switched bool) (listing, error) {
	if s.standIn == s.broker {
		return s.listTopics(s.broker)(ctx)
	}
	asked := time.Now()
	listed, err := inflight.Hedge(ctx, max(inflight.HedgeAfter, s.interval(base)), s.listTopics(s.broker), s.listTopics(s.standIn))
	if hasStopped := err != nil && time.Since(asked) < inflight.HedgeAfter; hasStopped && !switched {
		return s.listTopics(s.standIn)(ctx)
	}
	return listed, err
}

// listTopics returns a function that requests a broker's listing.
func (s *Source) listTopics(id kafka.NodeID) func(context.Context) (listing, error) {
	return func(ctx context.Context) (listing, error) {
		resp, err := s.metadata(ctx, backpressure.Broker(s.config.Client, id), nil)
		if err != nil {
			err = fmt.Errorf("broker %d: %w", id, err)
		}
		return listing{resp, id}, err
	}
}

// chooseBroker sets s.broker and s.standIn, and reports whether it had to choose again. The request that it sends through the client
// also updates the client's broker addresses.
func (s *Source) chooseBroker(ctx context.Context) (switched bool, err error) {
	if s.broker != kafka.NoNode && time.Since(s.checked) < checkInterval {
		return false, nil
	}
	s.checked = time.Now()
	askAny := func(ctx context.Context) (*kmsg.MetadataResponse, error) {
		return s.metadata(ctx, backpressure.AnyBroker(s.config.Client), []kmsg.MetadataRequestTopic{})
	}
	resp, err := inflight.Hedge(ctx, inflight.HedgeAfter, askAny, askAny)
	if err != nil && s.broker != kafka.NoNode && !errors.Is(err, errWrongCluster) {
		return false, nil // another broker is down
	}
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(resp.Brokers, func(b kmsg.MetadataResponseBroker) bool { return kafka.NodeID(b.NodeID) == s.broker })
	if switched = i < 0; switched {
		i = rand.IntN(len(resp.Brokers))
	}
	s.broker, s.standIn = kafka.NodeID(resp.Brokers[i].NodeID), kafka.NodeID(resp.Brokers[(i+1)%len(resp.Brokers)].NodeID)
	return switched, nil
}

var errNoBrokers = errors.New("the response lists no brokers")

// metadata sends a Metadata request for all topics if topics is nil, and for none if it is empty. It never names a
// topic, which a broker might create.
func (s *Source) metadata(
	ctx context.Context, to kmsg.Requestor, topics []kmsg.MetadataRequestTopic,
) (*kmsg.MetadataResponse, error) {
	ctx, cancel := inflight.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = topics
	resp, err := req.RequestWith(ctx, to)
	switch want := s.config.ClusterID; {
	case err != nil:
		return nil, err
	case resp.ErrorCode != 0:
		return nil, refusal.ForCode(resp.ErrorCode)
	case want != "" && resp.ClusterID != nil && *resp.ClusterID != want:
		return nil, fmt.Errorf("%w: found %.100q, expected %s", errWrongCluster, *resp.ClusterID, want)
	case len(resp.Brokers) == 0:
		return nil, errNoBrokers
	}
	return resp, nil
}

// problem describes the failure of a poll that began at start. old is the problem of the previous poll, or nil.
func (s *Source) problem(err error, start time.Time, old *metadatalog.Problem) *metadatalog.Problem {
	p := &metadatalog.Problem{
		Kind: metadatalog.Unreachable, Node: kafka.NoNode, Err: fmt.Errorf("poll the metadata: %w", refusal.Short(err)),
		Advice: refusal.CheckConnection, Since: start, Attempts: 1,
	}
	switch advice := s.config.Advice(err); {
	case errors.Is(err, errWrongCluster):
		p.Kind, p.Advice = metadatalog.WrongCluster, "set kafka.bootstrap to brokers in this cluster"
	case refusal.IsLogin(err):
		p.Kind, p.Advice = metadatalog.NotAuthorized, cmp.Or(advice, refusal.CheckLogin)
	case errors.Is(err, errOutdated), errors.Is(err, errNoBrokers), errors.As(err, new(*kerr.Error)):
		p.Kind, p.Advice = metadatalog.BadAnswer, "if this persists, check the broker's log"
	case advice != "":
		p.Advice = advice
	}
	if old != nil {
		p.Since, p.Attempts = old.Since, old.Attempts+1
	}
	return p
}
