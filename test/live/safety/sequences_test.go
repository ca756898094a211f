//go:build e2e && linux

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftside/kraftside/test/harness/await"
)

// This file has the plans of several steps, and those that repair or retire a broker.

// robustShape tolerates the restart of any one broker.
var robustShape = []shape{{3, 2}}

// restartInTurn restarts two brokers. In between, it gives the first the time that catching up usually needs.
func (tr *trial) restartInTurn(p *plan, first, second int32, topics ...string) {
	const catchUpTime = 20 * time.Second
	p.flags = []string{"--restart-broker", fmt.Sprint(first), "--restart-broker", fmt.Sprint(second)}
	p.apply = func() {
		tr.restart(first)
		waitFor(catchUpTime, func() bool {
			return !slices.ContainsFunc(append(topics, p.topic.name, steadyTopic.name, offsetsTopic), tr.isUnderReplicated)
		})
		tr.restart(second)
	}
}

func (tr *trial) drawRestartTwo(p *plan) {
	tr.drawApplication(p, robustShape, tr.registered())
	brokers := tr.sample(tr.running(), 2)
	tr.restartInTurn(p, brokers[0], brokers[1])
}

// drawRestartThrottled first restarts the follower that a throttle holds back, and then one of its partition's in-sync replicas.
func (tr *trial) drawRestartThrottled(p *plan) {
	tr.drawApplication(p, robustShape, tr.registered())
	tr.restartInTurn(p, tr.lagging, tr.pick(tr.partitions(laggingTopic)[0].ISR), laggingTopic)
}

func (tr *trial) drawRetire(p *plan)      { tr.drawRetirement(p, plainBroker) }
func (tr *trial) drawRetireVoter(p *plan) { tr.drawRetirement(p, tr.pick(voters)) }

// drawRetirement moves all replicas off a broker, stops it and unregisters it. It then restarts a voter, as the next routine maintenance
// would, and finally restores the cluster.
func (tr *trial) drawRetirement(p *plan, broker int32) {
	others := without(tr.BrokerIDs(), broker)
	tr.drawApplication(p, robustShape, tr.registered())
	topics, err := tr.admin.ListTopicsWithInternal(tr.ctx())
	tr.must(err)
	original, targets := make(map[string][][]int32), make(map[string][][]int32)
	for _, name := range topics.Names() {
		for _, partition := range tr.partitions(name) {
			original[name], targets[name] = append(original[name], partition.Replicas), append(targets[name], others)
		}
	}
	p.flags = []string{"--reassign", tr.writePlan(targets), "--unregister-broker", fmt.Sprint(broker)}
	p.details = fmt.Sprint(" of everything, and --unregister-broker ", broker)
	p.apply = func() {
		tr.reassignAll(targets)
		tr.must(tr.StopBroker(broker))
		tr.must(tr.UnregisterBroker(tr.ctx(), broker))
		tr.restart(tr.pick(without(voters, broker)))
		tr.must(tr.StartBroker(broker))
		tr.reassignAll(original)
	}
}

func (tr *trial) reassignAll(targets map[string][][]int32) {
	for topic, replicas := range targets {
		tr.reassign(topic, replicas)
	}
	for topic, replicas := range targets {
		await.True(tr.t, topic+" is reassigned", func() bool { return tr.isReassigned(topic, replicas) })
	}
}

// drawRetireLastCopy unregisters a crashed broker that has the only complete copy of a partition, whose other replica is running but out
// of sync. The broker then returns without that copy, as its replacement would.
func (tr *trial) drawRetireLastCopy(p *plan) {
	const last = plainBroker
	stale := tr.pick(voters)
	p.topic.minISR, p.topic.replicas = 1, [][]int32{{last, stale}}
	tr.create(p.topic)
	tr.must(tr.StopBroker(stale))
	p.application = tr.newApplication(p.topic.name)
	p.application.produceTo(0)
	await.True(tr.t, "a write", func() bool { return tr.monitor.has(writeTo(p.topic.name, 0)) })
	p.application.producer.stop()
	tr.must(tr.KillBroker(last))
	tr.must(tr.Restart(stale))
	await.True(tr.t, "the partition is offline", func() bool { return tr.partitions(p.topic.name)[0].Leader < 0 })
	tr.down = last
	tr.awaitRepaired()

	p.flags = []string{"--unregister-broker", fmt.Sprint(last)}
	p.apply = func() {
		tr.must(tr.UnregisterBroker(tr.ctx(), last))
		tr.must(os.RemoveAll(filepath.Join(tr.disks.logDir(last), p.topic.name+"-0")))
		tr.must(tr.StartBroker(last))
		tr.down = 0
		p.application.consume()
	}
}

// drawOnDown creates a topic with one of its three replicas on the broker that is down. It returns the running broker without a replica.
func (tr *trial) drawOnDown(p *plan) (free int32) {
	running := tr.sample(tr.running(), 3)
	p.topic.minISR, p.topic.replicas = 2, [][]int32{{running[0], running[1], tr.down}}
	tr.create(p.topic)
	p.leaders, p.application = tr.watchLeaders(p.topic.name), tr.start(p.topic)
	return running[2]
}

// drawReplaceDown repairs a partition by replacing its replica on the broker that is down.
func (tr *trial) drawReplaceDown(p *plan) {
	free := tr.drawOnDown(p)
	tr.planReassignment(p, [][]int32{append(without(p.topic.replicas[0], tr.down), free)}, copyTimeout)
}

// drawKeepDown replaces a running replica, and keeps the one that is down.
func (tr *trial) drawKeepDown(p *plan) {
	free := tr.drawOnDown(p)
	tr.planReassignment(p, [][]int32{{p.topic.replicas[0][0], free, tr.down}}, stallTimeout)
}
