package metadatapoll

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

const (
	// detailTimeout limits how long an optional request can delay a poll.
	detailTimeout = 3 * time.Second
	// refreshInterval is how often data that rarely changes is fetched again.
	refreshInterval = time.Minute
	// failedInterval is the delay after a failure, and refusedInterval after a refusal, which brokers may log.
	failedInterval  = 15 * time.Second
	refusedInterval = 5 * time.Minute
)

// details adds the results of the optional requests to a poll.
type details struct {
	client *kgo.Client
	group  string // see Hurry.Group
	// isConcurrent is set for one poll at most, because a request that hangs would fail the others on its connection in every poll.
	isConcurrent bool
	// mu guards the other fields and the poll's cluster. A step of the poll holds it, except while it waits for a broker.
	mu sync.Mutex
	// blocked holds the requests that have failed, by key.
	blocked map[kmsg.Key]failure
	// versions holds the features that each running broker supports.
	versions        map[kafka.NodeID]versions
	versionRequests inflight.Set[kafka.NodeID]
	// described holds when the settings of each topic are due again, and groupsDue the same for all groups.
	described map[kafka.TopicID]time.Time
	groupsDue time.Time
	unlisted  unlisted
}

type failure struct {
	until   time.Time
	refused bool
}

func newDetails(client *kgo.Client) *details {
	return &details{client: client, blocked: make(map[kmsg.Key]failure), versions: make(map[kafka.NodeID]versions)}
}

// add completes c, which the given broker reported. base is the previous image, and missing holds the topics that
// groups use but c lacks.
func (d *details) add(ctx context.Context, c *cluster, base *image.MetadataImage, via kafka.NodeID, missing []string) {
	broker := unlocking{backpressure.Broker(d.client, via), &d.mu}
	var running inflight.Set[int]
	for i, step := range []func(){
		func() {
			listed := d.addFencedBrokers(ctx, c, broker)
			c.addAbsentBrokers(base, !listed && !d.blocked[kmsg.DescribeCluster].refused)
			d.addFeatures(ctx, c, base, via)
		},
		func() { d.addReassignments(ctx, c, base, broker) },
		func() { d.addEligibleLeaders(ctx, c, broker) },
		func() { d.addTopicConfigs(ctx, c, broker) },
		func() { d.addGroupConfigs(ctx, c, base, broker) },
		func() { d.lookUpUnlisted(ctx, broker, missing, c) },
	} {
		running.Start(i, func() func() {
			d.mu.Lock()
			defer d.mu.Unlock()
			step()
			return func() {}
		})
		if !d.isConcurrent {
			running.Finish()
		}
	}
	running.Finish()
	d.isConcurrent = false
}

// unlocking releases a lock during each request.
type unlocking struct {
	to kmsg.Requestor
	mu *sync.Mutex
}

func (u unlocking) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	u.mu.Unlock()
	defer u.mu.Lock()
	return u.to.Request(ctx, req)
}

// try calls send, which sends a request with the given key, unless that request has failed recently. It reports whether
// send succeeded.
func (d *details) try(ctx context.Context, key kmsg.Key, send func(context.Context) error) bool {
	if time.Now().Before(d.blocked[key].until) {
		return false
	}
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), detailTimeout)
	defer cancel()
	switch err := send(ctx); {
	case err == nil:
		delete(d.blocked, key)
		return true
	case refusal.IsPermanent(err):
		d.blocked[key] = failure{time.Now().Add(refusedInterval), true}
	default:
		d.blocked[key] = failure{time.Now().Add(failedInterval), false}
	}
	return false
}

// addFencedBrokers adds the brokers that Metadata omits (KIP-1073), and reports whether the cluster listed them.
func (d *details) addFencedBrokers(ctx context.Context, c *cluster, via kmsg.Requestor) bool {
	return d.try(ctx, kmsg.DescribeCluster, func(ctx context.Context) error {
		req := kmsg.NewPtrDescribeClusterRequest()
		req.IncludeFencedBrokers = true
		resp, err := req.RequestWith(ctx, via)
		switch {
		case err != nil:
			return err
		case resp.ErrorCode != 0:
			return refusal.ForCode(resp.ErrorCode)
		case resp.Version < 2:
			return kerr.UnsupportedVersion
		}
		for _, b := range resp.Brokers {
			if id := kafka.NodeID(b.NodeID); c.brokers[id] == nil {
				c.brokers[id] = newBroker(b.NodeID, b.Host, b.Port, b.Rack)
				c.brokers[id].Fenced = true // when the Metadata response was built
			}
		}
		return nil
	})
}

// topicsWith returns the topics that have a partition for which match returns true.
func (c *cluster) topicsWith(match func(*record.PartitionRecord) bool) (names []string) {
	for i := range c.topics {
		for j := range c.topics[i].partitions {
			if match(&c.topics[i].partitions[j]) {
				names = append(names, c.topics[i].name)
				break
			}
		}
	}
	return names
}

// addReassignments marks the replicas that are being added or removed. A reassignment lasts until its new replicas are
// in sync, so the request is only needed while some replica is not.
func (d *details) addReassignments(ctx context.Context, c *cluster, base *image.MetadataImage, via kmsg.Requestor) {
	names := c.topicsWith(func(p *record.PartitionRecord) bool { return len(p.Isr) < len(p.Replicas) })
	if len(names) == 0 {
		return
	}
	mark := func(name string, number int32, replicas, adding, removing []int32) {
		if p := c.partition(name, number); p != nil && slices.Equal(p.Replicas, replicas) {
			p.AddingReplicas, p.RemovingReplicas = adding, removing
		}
	}
	fetched := d.try(ctx, kmsg.ListPartitionReassignments, func(ctx context.Context) error {
		// A ZooKeeper cluster accepts the request only at its controller, which the client looks up.
		req := kmsg.NewPtrListPartitionReassignmentsRequest()
		resp, err := req.RequestWith(ctx, via)
		if err == nil && resp.ErrorCode == kerr.NotController.Code {
			resp, err = req.RequestWith(ctx, unlocking{d.client, &d.mu})
		}
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				mark(t.Topic, p.Partition, p.Replicas, p.AddingReplicas, p.RemovingReplicas)
			}
		}
		return refusal.ForCode(resp.ErrorCode)
	})
	if fetched {
		return
	}
	for _, name := range names {
		if old, ok := base.Topics().ByName(name); ok {
			for number, p := range old.Partitions() {
				mark(name, number, numbers(p.Replicas), numbers(p.AddingReplicas), numbers(p.RemovingReplicas))
			}
		}
	}
}

// maxLeaderlessTopics limits the topics whose eligible leader replicas are requested in one poll.
const maxLeaderlessTopics = 100

// addEligibleLeaders adds the replicas that can bring offline partitions back (KIP-966).
func (d *details) addEligibleLeaders(ctx context.Context, c *cluster, via kmsg.Requestor) {
	names := c.topicsWith(func(p *record.PartitionRecord) bool { return p.Leader < 0 })
	if len(names) == 0 {
		return
	}
	d.try(ctx, kmsg.DescribeTopicPartitions, func(ctx context.Context) error {
		req := kmsg.NewPtrDescribeTopicPartitionsRequest()
		for _, name := range names[:min(len(names), maxLeaderlessTopics)] {
			req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
		}
		resp, err := req.RequestWith(ctx, via)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			if t.Topic == nil {
				return errors.New("the response has a topic without a name")
			}
			for _, from := range t.Partitions {
				if p := c.partition(*t.Topic, from.Partition); p != nil && p.Leader < 0 && from.LeaderID < 0 {
					p.EligibleLeaderReplicas, p.LastKnownElr = from.EligibleLeaderReplicas, from.LastKnownELR
				}
			}
		}
		return nil
	})
}
