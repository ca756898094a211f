// Package grouppoll is the source of group state for clusters whose __consumer_offsets cannot be read. It polls the
// coordinators, and converts the differences between polls to __consumer_offsets records, which then take the same path
// as the records of the real log.
//
//	source.go    the polling loop, and the partitions that the records are delivered to
//	round.go     one poll: which broker is queried about which group
//	coverage.go  which partitions the polls account for
//	requests.go  the requests, and the handling of old versions and refusals
//	apply.go     what the result for one group changes
//	preview.go   a preview of one group
//	records.go   the records of classic groups and committed offsets
//	modern.go    the records of consumer, share and streams groups
//
// The source keeps no copy of the groups. It compares each response with the state that the sink has built from the
// earlier records, so a restart is only a longer gap between two polls.
//
// It never sends FindCoordinator, which can make a broker create __consumer_offsets. A group's coordinator is the broker
// that lists it. A group that is no longer listed is deleted only after a broker has confirmed in two consecutive polls
// that it coordinates the group ID and has neither the group nor its offsets.
//
// A polled group's record holds the net effect of everything between two polls, so package rebalance derives likely causes
// from it, but no pauses or durations. Facts that no record can express arrive with the partition's progress (pollreport),
// and are not stored. store/FORMAT.md lists how polled records differ from real ones.
//
// No round waits for its slowest broker. A late response is applied in a later round, so commits count only up to when their
// partition was read. Followers also poll share group offsets, so that the next owner has the stall and the baseline.
package grouppoll

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/replay/loadorder"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// Config configures a Source.
type Config struct {
	// Client is a client for the cluster's brokers, and may be shared. It must use kgo.RequestRetries(0), because the
	// next poll is the retry.
	Client *kgo.Client
	// Metadata receives the Metadata requests. If it is nil, Client sends each to another broker.
	Metadata kmsg.Requestor
	// ClusterID is the expected cluster ID. If empty, any cluster is accepted.
	ClusterID string
	// Interval is the time between the starts of two polls. A broker that takes longer skips a poll.
	Interval time.Duration
	// Order may restrict the first polls to one partition. It may be nil.
	Order *loadorder.Order
	// Image returns the newest metadata image, which need not contain __consumer_offsets.
	Image func() *image.MetadataImage
	// ReadShard calls read with the state that the sink has built for a partition, unless it has none.
	ReadShard func(partition int32, read func(*groups.Shard))
	// Selection, if not nil, limits the polls to some groups, and replaces ReadShard.
	Selection Selection
}

// Selection is a set of groups that are polled while all others are read from the log. Its methods are safe for concurrent use.
type Selection interface {
	// UnreadableGroups returns the groups, sorted, by their partition.
	UnreadableGroups() map[int32][]string
	// ReadUnreadable calls read with the state that the sink has built for one of them.
	ReadUnreadable(partition int32, group string, read func(*groups.Shard))
	// Offsets returns a group's offsets from both the log and the polls.
	Offsets(group string) []groups.CommittedOffset
}

// Source polls the group coordinators and delivers the changes to an offsetslog.Sink.
type Source struct {
	config Config
	sink   offsetslog.Sink
	now    func() time.Time

	// partitions is empty until the first group is seen. Its length is the partition count of __consumer_offsets.
	partitions []*partition
	known      map[string]*group
	round      int
	// emptyAt is the start of the last poll that found no group in the cluster, in Unix milliseconds, or 0.
	emptyAt int64
	// postponed counts the polls that waited for __consumer_offsets to appear in the image.
	postponed int
	problem   *offsetslog.Problem // why the last poll could not start

	brokers   []kafka.NodeID      // running brokers, in ascending order
	noBrokers *offsetslog.Problem // why that list is empty
	patience  time.Duration       // how long a round waits for a broker
	requests  inflight.Set[kafka.NodeID]
	finished  []*brokerPoll // not applied yet
	latest    map[kafka.NodeID]*brokerPoll

	offsets []groups.CommittedOffset // scratch space
	encoded []byte
	decoder recordbatch.Decoder
}

// partition is the state of one __consumer_offsets partition, or of its stand-in if the topic is not visible.
type partition struct {
	number int32
	next   kafka.Offset
	// from and until are the start and end of the last poll that covered the whole partition, in Unix milliseconds.
	// from is 0 if there has been none. until is 0 if there has been none since the source started.
	from, until int64
	problem     *offsetslog.Problem
}

// group is what the source remembers about a group, in addition to the sink's state. Times are Unix milliseconds.
type group struct {
	partition *partition
	// describedAt and fetchedAt are the starts of the polls that last updated the members and the committed offsets.
	// They are 0 if there is no earlier state to compare with.
	describedAt, fetchedAt int64
	round                  int          // the last poll in which a coordinator responded for the group
	broker                 kafka.NodeID // the broker that responded; kafka.NoNode if it is not known, or anyBroker
	// absences and refusals count the consecutive polls in which the coordinator did not have the group, or refused to
	// describe it.
	absences, refusals int
	// digest identifies the records last delivered for a consumer, share or streams group.
	digest uint64
	report *pollreport.Group // nil if no coordinator responded in the last poll
}

// anyBroker is the broker of a group that its coordinator's last poll missed.
const anyBroker = kafka.NoNode - 1

// defaultPartitions is Kafka's default for offsets.topic.num.partitions, which is assumed if the topic is not visible.
const defaultPartitions = 50

// New returns a Source. It sends no requests until Run is called.
func New(c Config) *Source {
	if c.Metadata == nil {
		c.Metadata = backpressure.AnyBroker(c.Client)
	}
	return &Source{
		config: c, now: time.Now, known: make(map[string]*group), patience: c.Interval, latest: make(map[kafka.NodeID]*brokerPoll),
	}
}

// Run polls the coordinators and delivers the changes to sink, until ctx is done or the sink fails. Every other failure
// is reported as an offsetslog.Problem. Run must be called at most once.
func (s *Source) Run(ctx context.Context, sink offsetslog.Sink) error {
	ctx, cancel := context.WithCancel(ctx)
	defer s.requests.Finish()
	defer cancel()
	s.sink = sink
	s.requestBrokers(ctx) // the first poll then needs no round trip for them
	if err := s.awaitImage(ctx); err != nil {
		return err
	}
	for widened := s.config.Order.Widened(); ; {
		started := time.Now()
		if err := s.poll(ctx); err != nil {
			return err
		}
		// A slow poll is followed by a pause too, which leaves a share of the request budget to the other components.
		select {
		case <-time.After(max(s.config.Interval-time.Since(started), s.config.Interval/4)):
		case <-widened:
			widened = nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// awaitImage waits briefly for the first metadata image, which determines the partition count.
func (s *Source) awaitImage(ctx context.Context) error {
	const limit, step = 10 * time.Second, 20 * time.Millisecond
	for start := time.Now(); s.config.Image().Provenance().Offset < 0 && time.Since(start) < limit; {
		if err := pause.For(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

// readGroup calls read with the sink's shard that has a group, if any. It is safe to call from any goroutine.
func (s *Source) readGroup(partition int32, id string, read func(*groups.Shard)) {
	if s.config.Selection != nil {
		s.config.Selection.ReadUnreadable(partition, id, read)
	} else {
		s.config.ReadShard(partition, read)
	}
}

// knownCount returns the number of partitions to deliver to, or 0 if it is not known.
func (s *Source) knownCount() int32 {
	if topic, ok := s.config.Image().Topics().ByName(kafka.OffsetsTopic); ok && topic.NumPartitions() > 0 {
		return int32(topic.NumPartitions())
	}
	if len(s.partitions) == 0 && s.round == 1 {
		return storedCount(s.sink.Resume(0))
	}
	return int32(len(s.partitions))
}

// firstCount returns the number of partitions for the first groups that are seen, or 0 to wait for another poll.
func (s *Source) firstCount() int32 {
	const maxPostponed = 2
	switch count := s.knownCount(); {
	case count > 0:
		return count
	case s.emptyAt > 0 && s.postponed < maxPostponed: // the cluster's first group has just created the topic
		s.postponed++
		return 0
	}
	return defaultPartitions
}

// storedCount returns the partition count with which a position was written, or 0 if it is not a polled position.
// Polled batches have no leader, so their leader epoch holds the count.
func storedCount(at offsetslog.Position) int32 {
	if at.TopicID != pollreport.TopicID || !kafka.IsPolled(at.Offset) {
		return 0
	}
	return max(0, int32(at.Epoch))
}

// resize starts count partitions, unless there are that many already.
// A partition resumes from the sink's state if that was polled with the same count.
func (s *Source) resize(count int32) error {
	if int(count) == len(s.partitions) {
		return nil
	}
	maps.DeleteFunc(s.latest, func(_ kafka.NodeID, b *brokerPoll) bool { return b.hasGroups }) // those must be delivered again
	s.partitions = make([]*partition, count)
	clear(s.known)
	for number := range count {
		s.partitions[number] = &partition{number: number, from: s.emptyAt}
	}
	s.emptyAt = 0
	if err := s.assign(nil); err != nil {
		return err
	}
	for _, p := range s.partitions {
		now := s.now()
		at := s.sink.Resume(p.number)
		p.next = max(kafka.PolledOffset(now.UnixMilli()), at.Offset)
		start := offsetslog.Start{
			Partition: p.number, TopicID: pollreport.TopicID, Offset: p.next, Reason: offsetslog.Recreated,
		}
		if storedCount(at) == count {
			start.Reason = offsetslog.Resumed
			s.resume(p, now.Add(-at.Age).UnixMilli())
		}
		if err := s.sink.Start(start); err != nil {
			return err
		}
	}
	return nil
}

// resume adopts the sink's groups in p, which were last polled at the given time, in Unix milliseconds.
func (s *Source) resume(p *partition, polledAt int64) {
	p.from = polledAt
	coordinator := groups.Coordinator(s.config.Image(), p.number)
	s.config.ReadShard(p.number, func(shard *groups.Shard) {
		for _, id := range shard.GroupIDs() {
			s.known[id] = &group{partition: p, broker: coordinator, describedAt: polledAt, fetchedAt: polledAt}
		}
	})
}

func (s *Source) assign(problem *offsetslog.Problem) error {
	s.problem = continued(s.problem, problem, s.now())
	a := offsetslog.Assignment{Known: len(s.partitions) > 0 || problem == nil, Problem: s.problem, Polled: true}
	for _, p := range s.partitions {
		a.Partitions = append(a.Partitions, p.number)
	}
	return s.sink.Assigned(a)
}

// deliver appends the records to p as one batch. They describe changes between from and until, in Unix milliseconds.
// from is 0 if they describe a state that has no predecessor.
func (s *Source) deliver(p *partition, records []recordbatch.Record, from, until int64) error {
	for i := range records {
		records[i].Offset, records[i].Timestamp = p.next+kafka.Offset(i), until
	}
	var err error
	s.encoded, err = recordbatch.Append(s.encoded[:0], recordbatch.Header{
		BaseOffset: p.next, LeaderEpoch: kafka.Epoch(len(s.partitions)), LastOffsetDelta: int32(max(len(records)-1, 0)),
		BaseTimestamp: until, MaxTimestamp: until, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}, records)
	if err != nil {
		return err
	}
	encoded, _, err := recordbatch.Split(s.encoded)
	if err != nil {
		return err
	}
	b := offsetslog.NewBatch(p.number, &encoded, &s.decoder)
	b.PolledFrom, p.next = min(from, until), b.Next // the clock may have been set back
	return s.sink.Append(b)
}

// report ends the round that began at started, in Unix milliseconds.
func (s *Source) report(c *coverage, started int64) error {
	reports := make([]map[string]*pollreport.Group, len(s.partitions))
	for id, g := range s.known {
		if reports[g.partition.number] == nil {
			reports[g.partition.number] = make(map[string]*pollreport.Group)
		}
		reports[g.partition.number][id] = g.report
	}
	now := s.now().UnixMilli()
	for _, p := range s.partitions {
		p.problem = continued(p.problem, c.problems[p.number], time.UnixMilli(started))
		if from := c.from[p.number]; p.problem == nil && from > 0 && (from != p.from || p.until == 0) {
			// The first batch stores the partition count, which makes the position resumable.
			if p.until == 0 {
				if err := s.deliver(p, nil, 0, now); err != nil {
					return err
				}
			}
			p.from, p.until = from, now
		}
		polled := &pollreport.Partition{Groups: reports[p.number]}
		if p.until > 0 {
			polled.From, polled.Until = p.from, p.until
		}
		if err := s.sink.Progress(offsetslog.Progress{
			Partition: p.number, Leader: kafka.NoNode, LeaderEpoch: kafka.UnknownEpoch, Next: p.next, End: p.next,
			Epoch: kafka.UnknownEpoch, Loading: p.until == 0, Problem: p.problem, Replica: kafka.NoNode, Polled: polled,
		}); err != nil {
			return err
		}
	}
	return nil
}

// continued returns a copy of problem that continues the outage that old belongs to. Either may be nil. began is
// when the outage began if it is new, unless problem says so itself.
func continued(old, problem *offsetslog.Problem, began time.Time) *offsetslog.Problem {
	if problem == nil {
		return nil
	}
	next := *problem
	if next.Attempts = 1; next.Since.IsZero() {
		next.Since = began
	}
	if old != nil {
		next.Since, next.Attempts = old.Since, old.Attempts+1
	}
	return &next
}

var (
	errWrongCluster  = errors.New("the brokers belong to a different cluster")
	errNoCoordinator = errors.New("no broker responded as the group coordinator")
	errNoResult      = errors.New("the response has no result for the group")
)

// problemOf converts a request error to a Problem, with advice on what an operator can change.
func problemOf(node kafka.NodeID, err error) *offsetslog.Problem {
	p := &offsetslog.Problem{Kind: offsetslog.BadAnswer, Node: node, Err: err}
	var code *kerr.Error
	switch {
	case errors.Is(err, errWrongCluster):
		p.Kind, p.Advice = offsetslog.WrongCluster, "set kafka.bootstrap to brokers in this cluster"
	case errors.Is(err, errNoCoordinator), isMoving(err):
		p.Kind = offsetslog.NoLeader
	case !errors.As(err, &code):
		p.Kind, p.Advice = offsetslog.Unreachable, refusal.CheckConnection
	case refusal.IsLogin(err):
		p.Kind, p.Advice = offsetslog.NotAuthorized, refusal.CheckLogin
	case code == kerr.ClusterAuthorizationFailed, code == kerr.GroupAuthorizationFailed:
		p.Kind, p.Advice = offsetslog.NotAuthorized, "grant the principal DESCRIBE on all groups"
	default:
		p.Advice = "if this persists, check the broker's log"
	}
	return p
}

// problemText returns the reason why one group could not be polled, or "" if err is nil.
func problemText(request string, err error) string {
	if err == nil {
		return ""
	}
	advice := ""
	switch {
	case errors.Is(err, kerr.GroupAuthorizationFailed):
		advice = "; grant the principal DESCRIBE on the group"
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		advice = "; grant the principal DESCRIBE on the group's topics"
	}
	return request + " failed: " + refusal.Short(err).Error() + advice
}
