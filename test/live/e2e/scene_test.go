//go:build e2e && unix

package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// stage is the Kafka cluster that all scenes (sequences of test scenarios) share, with a sidecar that explains their
// rebalances.
type stage struct {
	*world

	mu  sync.Mutex      // Cluster is not safe for concurrent use
	ids map[string]bool // group IDs of all scenes
}

func newStage(w *world) *stage {
	eventually(w.t, "the HTTP server is listening", w.all.listens)
	s := &stage{world: w, ids: map[string]bool{}}
	s.awaitCoordinators()
	return s
}

// awaitCoordinators makes Kafka create __consumer_offsets, and waits until the sidecar has loaded every partition.
func (s *stage) awaitCoordinators() {
	t := s.world.t
	eventually(t, "coordinators are available", func() error {
		for p := range int32(offsetsPartitions) {
			if r := s.admin.FindGroupCoordinators(within(t), idIn(p, "anybody")); r.Error() != nil {
				return r.Error()
			}
			if p, read := s.all.View().Partition(p); !read || p.Loading || p.Hidden {
				return errors.New("not all partitions have been read")
			}
		}
		return s.all.caughtUp()
	})
}

// scene is a sequence of scenarios with its own groups and topics. Each scene runs in one goroutine, concurrently with
// other scenes.
type scene struct {
	*stage
	t        *testing.T
	name     string
	group    string // group ID
	kind     groups.Type
	part     string // name of the current scenario
	groupIDs []string
	// open is set if the scenario's last rebalance is expected to stay incomplete.
	open   bool
	before map[string]int // each group's rebalance count when the scenario began
}

// longSession is a session timeout that outlasts a scene, so that a member is removed only when the test intends it.
const longSession = 40 * time.Second

func (s *stage) scene(t *testing.T, name string, kind groups.Type) *scene {
	c := &scene{stage: s, t: t, name: name, group: name, kind: kind}
	if kind != groups.Classic {
		c.configure(map[string]string{"session.timeout.ms": fmt.Sprint(longSession.Milliseconds())})
		pause(t, 3*time.Second) // a departure is explained with the config from three seconds earlier
	}
	return c
}

// configure sets group configs. The keys are prefixed with the group type.
func (s *scene) configure(values map[string]string) {
	s.t.Helper()
	all := map[string]string{s.kind.String() + ".heartbeat.interval.ms": fmt.Sprint(heartbeat.Milliseconds())}
	for key, value := range values {
		all[s.kind.String()+"."+key] = value
	}
	s.alterConfig(s.t, kmsg.ConfigResourceTypeGroupConfig, s.group, all)
	s.awaitApplied(s.t)
}

// topic returns the topic name prefixed with the scene's name.
func (s *scene) topic(name string) string { return s.name + "-" + name }

// create creates a topic for the scene, with two replicas per partition if there are enough brokers.
func (s *scene) create(name string, partitions int) {
	s.t.Helper()
	var replicas [][]int32
	for p := range partitions {
		replicas = append(replicas, s.replicas(p))
	}
	s.world.create(s.t, s.topic(name), replicas...)
	s.awaitApplied(s.t)
}

func (s *scene) remove(name string) {
	s.t.Helper()
	s.delete(s.t, s.topic(name))
	s.awaitApplied(s.t)
}

// awaitApplied waits until all coordinators have applied the current metadata, so that the next heartbeat sees it. It
// skips the brokers in away.
func (w *world) awaitApplied(t testing.TB, away ...int32) {
	t.Helper()
	end := w.metadataEnd(t)
	for _, id := range w.BrokerIDs() {
		if slices.Contains(away, id) {
			continue
		}
		first := kafka.UnknownOffset
		bound := &metadatalog.AppliedBound{Client: w.client, Node: kafka.NodeID(id)}
		eventually(t, fmt.Sprintf("broker %d has applied the metadata", id), func() error {
			at, err := bound.CommittedEnd(within(t))
			if err == nil && at >= end && first < 0 {
				first = at
			}
			// A broker reports an image before its coordinators have it, but hands each image to them before it reports
			// the next one.
			if err == nil && (first < 0 || at == first) {
				err = fmt.Errorf("at offset %d, but the log ends at %d", at, end)
			}
			return err
		})
	}
}

// metadataEnd returns the high watermark of the metadata log.
func (w *world) metadataEnd(t testing.TB) kafka.Offset {
	t.Helper()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = []kmsg.DescribeQuorumRequestTopicPartition{kmsg.NewDescribeQuorumRequestTopicPartition()}
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(within(t), w.client)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(resp.ErrorCode))
	return kafka.Offset(resp.Topics[0].Partitions[0].HighWatermark)
}

func (s *scene) replicas(partition int) []int32 {
	ids := s.BrokerIDs()
	if len(ids) == 1 {
		return ids
	}
	return []int32{ids[partition%len(ids)], ids[(partition+1)%len(ids)]}
}

// grow adds one partition to one of the scene's topics.
func (s *scene) grow(name string) {
	s.t.Helper()
	s.addPartition(s.t, s.topic(name), s.replicas(0)...)
	s.awaitApplied(s.t)
}

// client starts a real client in the scene's group.
func (s *scene) client(id string, topics []string, options ...kgo.Opt) *group {
	s.t.Helper()
	var names []string
	for _, name := range topics {
		names = append(names, s.topic(name))
	}
	all := []kgo.Opt{kgo.ClientID(id), kgo.ConsumeTopics(names...)}
	switch s.kind {
	case groups.Share:
		all = append(all, kgo.ShareGroup(s.group))
	case groups.Consumer:
		all = append(all, kgo.ConsumerGroup(s.group), kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer()))
	default:
		all = append(all, kgo.ConsumerGroup(s.group), kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(heartbeat))
	}
	return s.connect(s.t, s.kind, s.group, names, append(all, options...))
}

// program starts a member of the scene's streams group.
func (s *scene) program(id string) *realkafka.StreamsMember {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	m, err := s.NewStreamsMember(context.WithoutCancel(s.t.Context()), s.group, s.name+"-"+id)
	require.NoError(s.t, err)
	s.t.Cleanup(func() { require.NoError(s.t, m.Kill()) })
	return m
}

// begin ends the current scenario, if any, and starts the next. The scenario covers the given groups, or the scene's
// group by default.
func (s *scene) begin(part string, groupIDs ...string) {
	s.t.Helper()
	s.end()
	if groupIDs == nil {
		groupIDs = []string{s.group}
	}
	s.part, s.groupIDs, s.before = part, groupIDs, map[string]int{}
	for _, id := range groupIDs {
		s.before[id] = len(s.settled(id))
	}
}

// end ends the current scenario. It waits for any late rebalances and then checks the transcript.
func (s *scene) end() {
	s.t.Helper()
	if s.part == "" {
		return
	}
	pause(s.t, 6*heartbeat)
	c := &transcriptCheck{Scenario: s.part, Scene: sceneName(s.name)}
	for _, id := range s.groupIDs {
		if !s.open {
			s.awaitCompleted(id)
		}
		c.Groups = append(c.Groups, groupSince{id, s.before[id]})
		if all := s.settled(id)[s.before[id]:]; len(all) > 0 {
			s.requireExplainOutput(id, all[len(all)-1])
		}
	}
	s.awaitCheck(s.t, "the transcript of "+s.part, check{Transcript: c})
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range s.groupIDs {
		s.ids[id] = true
	}
	s.part, s.open = "", false
}

// awaitCompleted waits until all of a group's rebalances are completed or superseded.
func (s *scene) awaitCompleted(id string) {
	s.t.Helper()
	eventually(s.t, s.part+": rebalances of group "+id+" are completed", func() error {
		all := s.rebalances(id)
		if slices.ContainsFunc(all, func(r api.Rebalance) bool { return r.CompletedAt == nil && r.SupersededBy == nil }) {
			return errors.New(s.transcript(all))
		}
		return nil
	})
}

// await waits until the scenario has caused n rebalances in each of its groups and their causes are known.
func (s *scene) await(n int) {
	s.t.Helper()
	for _, id := range s.groupIDs {
		eventually(s.t, fmt.Sprintf("%s: %d rebalances of group %s are explained", s.part, n, id), func() error {
			all := s.rebalances(id)
			if all = all[min(s.before[id], len(all)):]; len(all) < n || !settled(all) {
				return fmt.Errorf("got %d:\n%s", len(all), s.transcript(all))
			}
			return nil
		})
	}
}

// after waits until the scene's group has had the n rebalances that are part of its setup. Call it before the first
// scenario.
func (s *scene) after(n int) {
	s.t.Helper()
	s.groupIDs = []string{s.group}
	s.await(n)
}

// settled returns all of a group's rebalances, once their causes are known and the sidecar has seen the latest stored
// epoch.
func (s *scene) settled(id string) (all []api.Rebalance) {
	s.t.Helper()
	eventually(s.t, "the rebalances of group "+id+" are explained", func() error {
		all = s.rebalances(id)
		stored, ok := s.log.newest(id)
		switch {
		case !settled(all):
			return errors.New("not all rebalances are settled")
		case ok && (len(all) == 0 || all[len(all)-1].Epoch < stored.Epoch):
			return fmt.Errorf("the broker stored %s", stored)
		}
		return nil
	})
	return all
}

func (s *scene) transcript(all []api.Rebalance) string { return sceneName(s.name).transcript(all) }

// rebalances returns a group's rebalances, oldest first.
func (s *scene) rebalances(id string) []api.Rebalance {
	return rebalances(s.t, s.all.Address(), id)
}

// requireExplainOutput checks that the explain command prints something for one rebalance.
func (s *scene) requireExplainOutput(id string, r api.Rebalance) {
	// The exit code does not matter here: it is not 0 while a broker of the scene is down.
	out, err := build(s.t).try(s.t, "explain", id, "--epoch", fmt.Sprint(r.Epoch), "--utc", "--server", s.all.Address())
	require.NotEmpty(s.t, out, "%v", err)
}
