//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// randomPlan is a generated plan. carryOut applies the changes and returns Kafka's error if it rejects them. after, if
// not nil, restores the cluster for the next plan.
type randomPlan struct {
	changes  []whatif.Change
	carryOut func() error
	after    func()
}

// kinds returns the kinds of plans to run, in random order. A kind may appear more than once.
func (j *judge) kinds() []string {
	if *onlyOfKinds != "" {
		return strings.Split(*onlyOfKinds, ",")
	}
	quick := []string{
		"reassign", "reassign", "reassign", "within", "reassign-cordoned", "add", "add", "add",
		"delete", "create", "create-matched", "create-unread", "coordinator",
	}
	all := append([]string{"rack", "restart", "unregister", "unregister-stopped", "add-stopped"}, quick...)
	if *drawnSeeds > 0 {
		all = append(all, slices.Repeat(append(quick, "restart", "rolling-racks", "replace", "add-recreated"), 2)...)
	}
	j.random.Shuffle(len(all), func(a, b int) { all[a], all[b] = all[b], all[a] })
	// Moving a coordinator exposes the hashes that the unregistration left stale.
	all = slices.Insert(all, slices.Index(all, "unregister-stopped")+1, "coordinator-stale")
	if *drawnSeeds == 0 {
		return all[:12] // leave time for the other tests
	}
	return append(all, "upgrade", "rollback", "grow-application", "grow-application") // last, since the applications do not recover
}

// draw generates a random plan of the given kind, or returns nil if the Kafka version or the cluster does not support
// that kind.
func (j *judge) draw(kind string) *randomPlan {
	broker := j.brokers[j.random.IntN(len(j.brokers))]
	topic := j.topics[j.random.IntN(len(j.topics))]
	switch kind {
	case "reassign", "within":
		return j.drawMove(kind == "within")
	case "reassign-cordoned":
		return j.drawCordoned(broker)
	case "add":
		return j.grow(topic, len(j.details(topic).Partitions)+j.random.IntN(4)-1) // not always an increase
	case "add-stopped":
		j.takeDown(broker)
		d := j.grow(topic, len(j.details(topic).Partitions)+1)
		d.after = func() { j.startAgain(broker) }
		return d
	case "add-recreated":
		return j.drawGrownAgain()
	case "grow-application":
		return j.drawGrownApplication()
	case "delete":
		return j.drawDeleted(topic)
	case "create":
		return j.drawCreated()
	case "create-unread":
		return j.makeTopic(fmt.Sprint("unread-", j.number), 1)
	case "create-matched":
		return j.makeTopic(fmt.Sprint("t-1-", j.number), 2)
	case "restart":
		return j.drawRestarts(broker)
	case "rolling":
		return j.drawRestarts(j.shuffled()...)
	case "rack":
		return j.drawRacks(broker)
	case "rolling-racks":
		return j.drawRacks(j.shuffled()...)
	case "replace":
		return j.drawReplaced(broker)
	case "upgrade":
		return j.drawUpgrade()
	case "rollback":
		return j.drawRollback()
	case "unregister", "unregister-stopped":
		return j.drawUnregistered(kind, broker)
	case "coordinator", "coordinator-stale":
		return j.drawCoordinator()
	}
	j.t.Fatalf("unknown plan kind %q", kind)
	return nil
}

func (j *judge) grow(topic string, count int) *randomPlan {
	return &randomPlan{
		changes:  []whatif.Change{{Kind: whatif.AddPartitions, Topic: topic, Partitions: int32(count)}},
		carryOut: func() error { return j.tool("TopicCommand --alter --topic %s --partitions %d", topic, count) },
	}
}

// drawGrownAgain creates, deletes and re-creates a topic with fewer partitions, and returns a plan that adds the
// missing partition again. In the deleted topic, that partition had a higher leader epoch.
func (j *judge) drawGrownAgain() *randomPlan {
	topic := fmt.Sprint("t-1-", j.number)
	do := func(d *randomPlan) {
		require.NoError(j.t, d.carryOut())
		j.quiet()
	}
	do(j.makeTopic(topic, 2))
	do(j.moveTo(topic, 1, without(j.brokers, []int32{j.details(topic).Partitions[1].Leader})))
	do(j.deleteTopic(topic))
	j.rest = usualRest
	do(j.makeTopic(topic, 1))
	d := j.grow(topic, 2)
	d.after = func() { do(j.deleteTopic(topic)); j.rest = usualRest } // or later predictions for its consumers are uncertain
	return d
}

// drawGrownApplication returns a plan that adds a partition to a Kafka Streams application's source topic, which
// crashes the application.
func (j *judge) drawGrownApplication() *randomPlan {
	at := slices.IndexFunc(j.groups, func(g *judged) bool { return g.app != nil })
	if at < 0 {
		return nil
	}
	d := j.grow(j.groups[at].topics[0], 3)
	d.after = func() { j.groups = slices.Delete(j.groups, at, at+1) }
	return d
}

func (j *judge) makeTopic(topic string, count int) *randomPlan {
	return &randomPlan{
		changes: []whatif.Change{{Kind: whatif.CreateTopic, Topic: topic, Partitions: int32(count)}},
		carryOut: func() error {
			return j.tool("TopicCommand --create --topic %s --partitions %d --replication-factor 2", topic, count)
		},
	}
}

// drawCreated returns a plan that creates either a topic that groups already subscribe to, or a topic that already
// exists.
func (j *judge) drawCreated() *randomPlan {
	if j.random.IntN(4) == 0 || len(j.waited) == 0 {
		return j.makeTopic(j.topics[0], 2)
	}
	topic := j.waited[0]
	j.waited, j.topics = j.waited[1:], append(j.topics, topic)
	return j.makeTopic(topic, 2)
}

func (j *judge) drawDeleted(topic string) *randomPlan {
	j.topics = slices.DeleteFunc(j.topics, func(t string) bool { return t == topic })
	j.waited = append(j.waited, topic)
	return j.deleteTopic(topic)
}

func (j *judge) deleteTopic(topic string) *randomPlan {
	// Clients retry commits to the deleted topic for one interval before they rejoin: first the leader, and then the other
	// members. The third interval leaves time for the rebalance itself.
	j.rest = 3 * pollingInterval
	return &randomPlan{
		changes:  []whatif.Change{{Kind: whatif.DeleteTopic, Topic: topic}},
		carryOut: func() error { return j.tool("TopicCommand --delete --topic %s", topic) },
	}
}

// drawMove returns a plan that moves one replica of a partition to the broker that has no replica of that partition. If
// within is true, the replica stays in the same rack.
func (j *judge) drawMove(within bool) *randomPlan {
	racks := j.racksNow()
	names := slices.Clone(j.topics)
	j.random.Shuffle(len(names), func(a, b int) { names[a], names[b] = names[b], names[a] })
	for _, topic := range names {
		for _, p := range j.details(topic).Partitions.Sorted() {
			other := without(j.brokers, p.Replicas)
			for at := range p.Replicas {
				if len(other) > 0 && (racks[p.Replicas[at]] == racks[other[0]]) == within {
					replicas := slices.Clone(p.Replicas)
					replicas[at] = other[0]
					return j.moveTo(topic, p.Partition, replicas)
				}
			}
		}
	}
	return nil
}

func (j *judge) moveTo(topic string, partition int32, replicas []int32) *randomPlan {
	return j.moveAll(newReplicas{topic, partition, replicas})
}

// newReplicas is one partition entry in a kafka-reassign-partitions plan file.
type newReplicas struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
}

func (j *judge) moveAll(moves ...newReplicas) *randomPlan {
	plan, err := json.Marshal(map[string]any{"version": 1, "partitions": moves})
	require.NoError(j.t, err)
	return &randomPlan{
		changes:  []whatif.Change{{Kind: whatif.Reassign, Plan: plan}},
		carryOut: func() error { return j.execute(plan, moves) },
	}
}

// execute runs a reassignment and waits until it completes.
func (j *judge) execute(plan []byte, moves []newReplicas) error {
	file := filepath.Join(j.t.TempDir(), "plan.json")
	require.NoError(j.t, os.WriteFile(file, plan, 0o600))
	if err := j.tool("reassign.ReassignPartitionsCommand --execute --reassignment-json-file %s", file); err != nil {
		return err
	}
	var set kadm.TopicsSet
	for _, m := range moves {
		set.Add(m.Topic, m.Partition)
	}
	eventually(j.t, "the partitions have moved", func() error {
		running, err := j.admin.ListPartitionReassignments(within(j.t), set)
		if err == nil && len(running) > 0 {
			err = fmt.Errorf("%v", running)
		}
		return err
	})
	j.awaitLeaders()
	return nil
}

// drawCordoned returns a plan that moves a replica to a broker whose log directories are cordoned (KIP-1066, Kafka 4.3
// and later).
func (j *judge) drawCordoned(broker int32) *randomPlan {
	if j.Version() < "4.3" {
		return nil
	}
	for _, topic := range j.topics {
		for _, p := range j.details(topic).Partitions.Sorted() {
			if !slices.Contains(p.Replicas, broker) {
				j.cordon(broker, "*")
				d := j.moveTo(topic, p.Partition, append(slices.Clone(p.Replicas), broker))
				d.after = func() { j.cordon(broker, "") }
				return d
			}
		}
	}
	return nil
}

// cordon sets a broker's cordoned.log.dirs to directories, which may be empty. It waits until the broker has reported
// the change to the controller and the sidecar has seen it.
//
// cordon also sets an unrelated dynamic config, log.cleaner.backoff.ms, to work around Kafka's startup behavior. A
// starting broker loads its dynamic configs from its last snapshot, and refreshes them from the metadata log only if it
// still has at least one dynamic config there. Without the extra config, a snapshot taken while the broker was cordoned
// would cordon it again after every restart.
func (j *judge) cordon(broker int32, directories string) {
	j.alterConfig(j.t, kmsg.ConfigResourceTypeBroker, fmt.Sprint(broker), map[string]string{"cordoned.log.dirs": directories, "log.cleaner.backoff.ms": "15000"})
	eventually(j.t, "the controller knows the cordoned directories", func() error {
		if b, _ := j.all.View().Image.Cluster().Broker(kafka.NodeID(broker)); (len(b.CordonedLogDirs) > 0) != (directories != "") {
			return fmt.Errorf("cordoned directories: %v", b.CordonedLogDirs)
		}
		return nil
	})
}

// drawCoordinator returns a plan that moves the leadership of one __consumer_offsets partition to another broker.
func (j *judge) drawCoordinator() *randomPlan {
	partition := j.random.Int32N(offsetsPartitions)
	p := j.details(kafka.OffsetsTopic).Partitions[partition]
	broker := without(p.ISR, []int32{p.Leader})[0]
	id := kafka.NodeID(broker)
	d := &randomPlan{
		changes:  []whatif.Change{{Kind: whatif.MoveCoordinator, Partition: &partition, Broker: &id}},
		carryOut: func() error { j.coordinateAt(j.t, partition, broker, p.ISR); return nil },
	}
	if away := j.away; away != 0 {
		j.away = 0
		d.after = func() {
			j.startAgain(away)
			// The move dropped this broker's replica. With only two left, the next broker to stop could block all
			// writes.
			replicas := append([]int32{broker}, without(j.brokers, []int32{broker})...)
			require.NoError(j.t, j.moveTo(kafka.OffsetsTopic, partition, replicas).carryOut())
		}
	}
	return d
}

func (j *judge) racksNow() map[int32]string {
	racks, err := j.racks(within(j.t))
	require.NoError(j.t, err)
	out := map[int32]string{}
	for id, rack := range racks {
		if rack != nil {
			out[id] = *rack
		}
	}
	return out
}

func (j *judge) details(topic string) kadm.TopicDetail {
	topics, err := j.admin.ListTopics(within(j.t), topic)
	require.NoError(j.t, err)
	require.NoError(j.t, topics[topic].Err, topic)
	return topics[topic]
}
