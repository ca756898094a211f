//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"slices"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// drawRestarts returns a plan that restarts the given brokers one at a time.
func (j *judge) drawRestarts(brokers ...int32) *randomPlan {
	var changes []whatif.Change
	for _, broker := range brokers {
		changes = append(changes, whatif.Change{Kind: whatif.RestartBroker, Broker: new(kafka.NodeID(broker))})
	}
	return j.restarts(changes)
}

// drawRacks returns a plan that restarts the given brokers one at a time, each in a different rack than before.
func (j *judge) drawRacks(brokers ...int32) *randomPlan {
	var changes []whatif.Change
	for _, broker := range brokers {
		rack := j.rackBut(j.racksNow()[broker])
		changes = append(changes, whatif.Change{Kind: whatif.Rack, Broker: new(kafka.NodeID(broker)), Rack: &rack})
	}
	return j.restarts(changes)
}

// rackBut returns a random rack other than the given racks. There are few racks, so that brokers and clients often
// share a rack.
func (j *judge) rackBut(not ...string) string {
	racks := without([]string{"rack-1", "rack-2", "rack-3"}, not)
	return racks[j.random.IntN(len(racks))]
}

func (j *judge) restarts(changes []whatif.Change) *randomPlan {
	return &randomPlan{changes: changes, carryOut: func() error {
		for _, c := range changes {
			var options []realkafka.StartOption
			if c.Rack != nil {
				options = append(options, realkafka.WithRack(*c.Rack))
			}
			require.NoError(j.t, j.StopBroker(int32(*c.Broker)))
			j.startAgain(int32(*c.Broker), options...)
		}
		return nil
	}}
}

// drawUpgrade returns a plan for a rolling upgrade of the brokers to the newest Kafka version. From 4.2 on, such an
// upgrade is an ordinary rolling restart.
func (j *judge) drawUpgrade() *randomPlan {
	if j.release == jvm.Newest {
		return nil
	}
	d := j.rollTo(jvm.Newest)
	for _, from := range []string{"4.0", "4.1"} {
		if j.is(from) {
			d.changes = []whatif.Change{{Kind: whatif.Upgrade, From: from}}
		}
	}
	return d
}

// drawRollback returns a plan that rolls back an upgrade from Kafka 4.0.
func (j *judge) drawRollback() *randomPlan {
	if !j.is("4.0") || j.release != jvm.Newest {
		return nil
	}
	d := j.rollTo(j.Version())
	d.changes = []whatif.Change{{Kind: whatif.Downgrade, To: "4.0"}}
	return d
}

func (j *judge) rollTo(release string) *randomPlan {
	j.release = release
	for _, broker := range j.brokers {
		require.NoError(j.t, j.Release(broker, release))
	}
	return j.drawRestarts(j.shuffled()...)
}

// drawReplaced starts a new broker, and returns a plan that moves all replicas from broker old to the new broker and
// then unregisters old.
func (j *judge) drawReplaced(old int32) *randomPlan {
	added, err := j.AddBroker(realkafka.WithRack(j.rackBut()))
	require.NoError(j.t, err)
	j.brokers[slices.Index(j.brokers, old)] = added
	j.quiet()
	topics, err := j.admin.ListTopicsWithInternal(within(j.t))
	require.NoError(j.t, err)
	var moves []newReplicas
	for _, topic := range topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			if at := slices.Index(p.Replicas, old); at >= 0 {
				moves = append(moves, newReplicas{p.Topic, p.Partition, slices.Replace(slices.Clone(p.Replicas), at, at+1, added)})
			}
		}
	}
	move, unregister := j.moveAll(moves...), j.drawUnregistered("unregister", old)
	return &randomPlan{
		changes:  slices.Concat(move.changes, unregister.changes),
		carryOut: func() error { return errors.Join(move.carryOut(), unregister.carryOut()) },
	}
}

// drawUnregistered returns a plan that unregisters a broker. If kind is "unregister-stopped", the broker is stopped
// beforehand. Otherwise it is stopped as part of the plan.
func (j *judge) drawUnregistered(kind string, broker int32) *randomPlan {
	id := kafka.NodeID(broker)
	d := &randomPlan{changes: []whatif.Change{{Kind: whatif.UnregisterBroker, Broker: &id}}}
	if kind == "unregister-stopped" {
		j.takeDown(broker)
		j.away = broker
	} else {
		d.after = func() { j.startAgain(broker) }
	}
	d.carryOut = func() error {
		if kind != "unregister-stopped" {
			require.NoError(j.t, j.StopBroker(broker))
		}
		return j.tool("ClusterTool unregister --id %d", broker)
	}
	return d
}

// takeDown stops or kills a broker ahead of a plan, and waits until it is fenced.
func (j *judge) takeDown(broker int32) {
	end := []func(int32) error{j.StopBroker, j.KillBroker}[j.random.IntN(2)]
	require.NoError(j.t, end(broker))
	eventually(j.t, "the broker is fenced", func() error {
		if b, _ := j.all.View().Image.Cluster().Broker(kafka.NodeID(broker)); !b.Fenced {
			return errors.New("not yet")
		}
		return nil
	})
	j.quiet()
}

// startAgain restarts a broker and waits until it has regained its partitions.
func (j *judge) startAgain(broker int32, options ...realkafka.StartOption) {
	require.NoError(j.t, j.StartBroker(broker, options...))
	j.awaitLeaders()
}

// awaitLeaders waits until all replicas are in sync and, if automatic leader rebalancing is on, the preferred replicas
// lead.
func (j *judge) awaitLeaders() {
	eventually(j.t, "the cluster is back in its original state", func() error {
		topics, err := j.admin.ListTopicsWithInternal(within(j.t))
		if err != nil {
			return err
		}
		for name, topic := range topics {
			for _, p := range topic.Partitions {
				if len(p.ISR) < len(p.Replicas) || j.leadersReturn && p.Leader != p.Replicas[0] {
					err = errors.Join(err, fmt.Errorf("%s-%d: leader %d, %v of %v", name, p.Partition, p.Leader, p.ISR, p.Replicas))
				}
			}
		}
		return err
	})
}
