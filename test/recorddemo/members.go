//go:build unix

package main

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/groupmember"
	"github.com/kraftside/kraftside/test/realkafka"
)

// member is a group member backed by a kgo client.
type member struct {
	*groupmember.Member
	blocked map[string][]int32 // the partitions in which the handler has met a poison pill
	// work is the time that the handler takes per message, as a time.Duration.
	work atomic.Int64
}

// handle never gets past a poison pill, so the committed offset of that partition stays in front of it while the other
// partitions advance.
func (m *member) handle(_ context.Context, client *kgo.Client, r *kgo.Record) {
	if string(r.Value) == poisonPill {
		m.blocked[r.Topic] = append(m.blocked[r.Topic], r.Partition)
		client.PauseFetchPartitions(m.blocked)
	}
	if !slices.Contains(m.blocked[r.Topic], r.Partition) {
		<-time.After(time.Duration(m.work.Load()))
		client.MarkCommitRecords(r)
	}
}

// consumer returns the client options for a KIP-848 consumer group member.
func consumer(group string, topics ...string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...),
		kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()), kgo.AutoCommitMarks(),
		kgo.FetchMaxPartitionBytes(1), // one batch per fetch, so that a slow member advances in all of its partitions
	}
}

// classic returns the client options for a classic group member that rebalances eagerly.
func classic(group string, topics ...string) []kgo.Opt {
	return []kgo.Opt{kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...), kgo.Balancers(kgo.RangeBalancer())}
}

// metadataAge bounds how long a member takes to see a new topic. A regex subscriber does not join until it sees a
// match.
const metadataAge = time.Second

// consume starts a member, which polls until it leaves.
func (r *runner) consume(client string, opts ...kgo.Opt) error {
	m := &member{blocked: make(map[string][]int32)}
	started, err := groupmember.Start(m.handle, append(opts, kgo.SeedBrokers(r.cluster.Bootstrap()...), kgo.ClientID(client),
		kgo.MetadataMinAge(metadataAge/2), kgo.MetadataMaxAge(metadataAge))...)
	if err != nil {
		return err
	}
	m.Member, r.members[client] = started, m
	return nil
}

// consumeWithJava starts a KIP-848 member that uses the Java consumer. Unlike kgo, it follows a re-created topic, and
// commits offsets for partitions without messages. The member is killed when the cluster is closed.
func (r *runner) consumeWithJava(ctx context.Context, group, client string, topics ...string) error {
	p, err := r.cluster.StartMember(ctx, "GroupMember", group, client)
	if err != nil {
		return err
	}
	r.java[client] = p
	for _, command := range [][]string{
		{"set", "group.protocol", "consumer"}, {"set", "auto.offset.reset", "earliest"},
		{"set", "metadata.max.age.ms", fmt.Sprint(metadataAge.Milliseconds())}, append([]string{"start"}, topics...),
	} {
		if _, err := p.Ask(command...); err != nil {
			return err
		}
	}
	return nil
}

// leaveGroup closes a member, which makes it leave its group.
func (r *runner) leaveGroup(client string) {
	m := r.members[client]
	delete(r.members, client)
	m.Close()
}

// startStreams starts the Java member of the loyalty group and waits until its topology is set up. The member is killed
// when the cluster is closed.
func (r *runner) startStreams(ctx context.Context) error {
	m, err := r.cluster.NewStreamsMember(ctx, loyalty, "loyalty-1")
	if err != nil {
		return err
	}
	if err := m.Start(realkafka.Count, points, customers); err != nil {
		return err
	}
	var state string
	if poll := r.poll(ctx, "loyalty to run", func() bool {
		state, err = m.State()
		return err != nil || state == "RUNNING"
	}); poll != nil {
		return fmt.Errorf("%w: the state is %s", poll, state)
	}
	return err
}
