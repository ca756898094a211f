//go:build e2e && linux

package safety

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// A plan is a change, with the topic and the clients that were set up for it.
type plan struct {
	topic       topic
	application *application
	leaders     *worker
	flags       []string // the change, as flags of whatif
	details     string   // the parts of the change that the flags do not show
	apply       func()
	// unregistered is the running broker that the plan unregisters, or 0.
	unregistered int32

	// These are set by apply.
	isDeleted, isCopied bool
	copyTime            time.Duration // the duration of a throttled reassignment
}

// planKinds has the function that draws each kind of plan.
var planKinds = map[string]func(*trial, *plan){
	"restart":            (*trial).drawRestart,
	"rack":               (*trial).drawRack,
	"unregister":         (*trial).drawUnregister,
	"unregister-down":    (*trial).drawUnregisterDown,
	"reassign":           (*trial).drawReassign,
	"throttled":          (*trial).drawThrottled,
	"to-down":            (*trial).drawToDown,
	"shrink":             (*trial).drawShrink,
	"fits":               func(tr *trial, p *plan) { tr.drawOntoFullDisk(p, 10, 60) },
	"overflows":          func(tr *trial, p *plan) { tr.drawOntoFullDisk(p, 110, 160) },
	"add-partitions":     (*trial).drawAddPartitions,
	"create":             (*trial).drawCreate,
	"coordinator":        (*trial).drawCoordinator,
	"delete-empty":       (*trial).drawDeleteEmpty,
	"restart-two":        (*trial).drawRestartTwo,
	"restart-throttled":  (*trial).drawRestartThrottled,
	"retire":             (*trial).drawRetire,
	"retire-voter":       (*trial).drawRetireVoter,
	"retire-last-copy":   (*trial).drawRetireLastCopy,
	"replace-down":       (*trial).drawReplaceDown,
	"keep-down":          (*trial).drawKeepDown,
	"delete-written":     (*trial).drawDelete,
	"delete-subscribed":  (*trial).drawDeleteSubscribed,
	"delete-consumed":    (*trial).drawDeleteConsumed,
	"delete-backlog":     (*trial).drawDeleteBacklog,
	"delete-no-consumer": (*trial).drawDeleteNoConsumer,
}

// shape is a replication factor with its min.insync.replicas.
type shape struct{ factor, minISR int }

var (
	anyShape        = []shape{{1, 1}, {1, 2}, {2, 1}, {2, 2}, {2, 2}, {3, 2}, {3, 2}, {3, 2}}
	replicatedShape = []shape{{2, 1}, {2, 2}, {3, 2}, {3, 2}}
	// narrowShape leaves one running broker without a replica, even if another broker is down.
	narrowShape = []shape{{1, 1}, {1, 2}, {2, 1}, {2, 2}}
)

func (tr *trial) pick(brokers []int32) int32 { return brokers[tr.random.IntN(len(brokers))] }

func (tr *trial) sample(brokers []int32, count int) []int32 {
	brokers = slices.Clone(brokers)
	tr.random.Shuffle(len(brokers), func(i, j int) { brokers[i], brokers[j] = brokers[j], brokers[i] })
	return brokers[:count]
}

func (tr *trial) between(low, high int) int { return low + tr.random.IntN(high-low+1) }

func (tr *trial) running() []int32    { return without(tr.BrokerIDs(), tr.down) }
func (tr *trial) registered() []int32 { return without(tr.BrokerIDs(), tr.unregistered) }

// drawTopic creates the plan's topic on the given brokers. Each partition has a replica on a running broker.
func (tr *trial) drawTopic(p *plan, shapes []shape, brokers []int32) {
	s := shapes[tr.random.IntN(len(shapes))]
	p.topic.minISR = s.minISR
	for range tr.between(1, 2) {
		first := tr.pick(without(brokers, tr.down))
		p.topic.replicas = append(p.topic.replicas, append([]int32{first}, tr.sample(without(brokers, first), s.factor-1)...))
	}
	tr.create(p.topic)
}

// drawApplication is like drawTopic, and also starts the topic's clients.
func (tr *trial) drawApplication(p *plan, shapes []shape, brokers []int32) {
	tr.drawTopic(p, shapes, brokers)
	p.leaders = tr.watchLeaders(p.topic.name)
	p.application = tr.start(p.topic)
}

func (tr *trial) drawRestart(p *plan) {
	tr.drawApplication(p, anyShape, tr.registered())
	broker := tr.pick(tr.running())
	p.flags = []string{"--restart-broker", fmt.Sprint(broker)}
	p.apply = func() { tr.restart(broker) }
}

func (tr *trial) drawRack(p *plan) {
	tr.drawApplication(p, anyShape, tr.registered())
	broker := tr.pick(tr.running())
	rack := "rack-" + p.topic.name
	p.flags = []string{"--rack", fmt.Sprintf("%d=%s", broker, rack)}
	p.apply = func() { tr.restart(broker, realkafka.WithRack(rack)) }
}

func (tr *trial) restart(broker int32, options ...realkafka.StartOption) {
	tr.must(tr.StopBroker(broker))
	tr.observe()
	tr.must(tr.Restart(broker, options...))
}

func (tr *trial) drawUnregister(p *plan) {
	tr.drawApplication(p, anyShape, tr.registered())
	broker := tr.pick(tr.running())
	p.flags, p.unregistered = []string{"--unregister-broker", fmt.Sprint(broker)}, broker
	p.apply = func() {
		tr.must(tr.StopBroker(broker))
		// Without a quorum, the request would stay queued until the broker is back.
		if failing := tr.observe(); !slices.Contains(failing, quorumFunction) {
			tr.must(tr.UnregisterBroker(tr.ctx(), broker))
			tr.observe()
		}
		tr.must(tr.Restart(broker))
	}
}

func (tr *trial) drawUnregisterDown(p *plan) {
	tr.drawApplication(p, anyShape, tr.registered())
	p.flags = []string{"--unregister-broker", fmt.Sprint(tr.down)}
	p.apply = func() {
		tr.must(tr.UnregisterBroker(tr.ctx(), tr.down))
		tr.unregistered = tr.down
	}
}

// moved returns the topic's replicas with one of the destinations added to each partition, usually in place of another
// replica. A partition that is on all destinations stays as it is.
func (tr *trial) moved(t topic, destinations []int32) (targets [][]int32) {
	replaces := tr.random.IntN(4) > 0
	for _, replicas := range t.replicas {
		target := slices.Clone(replicas)
		if free := without(destinations, replicas...); len(free) > 0 {
			if replaces {
				target = without(target, tr.pick(target))
			}
			target = append(target, tr.pick(free))
		}
		targets = append(targets, target)
	}
	return targets
}

// writePlan returns the path of a reassignment file, given the target replicas of each topic's partitions.
func (tr *trial) writePlan(targets map[string][][]int32) string {
	var partitions []any
	for topic, all := range targets {
		for partition, replicas := range all {
			partitions = append(partitions, map[string]any{"topic": topic, "partition": partition, "replicas": replicas})
		}
	}
	text, err := json.Marshal(map[string]any{"version": 1, "partitions": partitions})
	tr.must(err)
	file := filepath.Join(tr.t.TempDir(), "plan.json")
	tr.must(os.WriteFile(file, text, 0o600))
	return file
}

// planReassignment sets the plan to a reassignment, which lasts until it completes, a broker exits or timeout expires.
func (tr *trial) planReassignment(p *plan, targets [][]int32, timeout time.Duration) {
	p.flags = []string{"--reassign", tr.writePlan(map[string][][]int32{p.topic.name: targets})}
	p.details += fmt.Sprint(" to ", targets)
	p.apply = func() {
		tr.reassign(p.topic.name, targets)
		p.isCopied = true
		isOver := func() bool { return tr.isReassigned(p.topic.name, targets) || len(tr.crashed()) > 0 }
		if !waitFor(timeout, isOver) {
			p.details += " (not in sync)"
		}
	}
}

const (
	// copyTimeout is ample for a reassignment that can complete.
	copyTimeout = 3 * time.Minute
	// stallTimeout is how long to watch a reassignment that may be waiting for a stopped broker.
	stallTimeout = 3 * time.Second
)

func (tr *trial) drawReassign(p *plan) {
	tr.drawApplication(p, narrowShape, tr.registered())
	tr.planReassignment(p, tr.moved(p.topic, tr.running()), stallTimeout)
}

func (tr *trial) drawToDown(p *plan) {
	tr.drawApplication(p, anyShape, tr.running())
	tr.planReassignment(p, tr.moved(p.topic, []int32{tr.down}), stallTimeout)
}

func (tr *trial) drawShrink(p *plan) {
	tr.drawApplication(p, replicatedShape, tr.registered())
	var targets [][]int32
	for _, replicas := range p.topic.replicas {
		targets = append(targets, without(replicas, tr.pick(replicas)))
	}
	tr.planReassignment(p, targets, stallTimeout)
}

func (tr *trial) drawThrottled(p *plan) {
	tr.drawApplication(p, narrowShape, tr.running())
	megabytes := tr.between(60, 100)
	rate := megabytes * megabyte / tr.between(35, 55)
	tr.preload(p.topic, megabytes*megabyte)
	p.details = fmt.Sprintf(" %d MiB at %d B/s", megabytes, rate)
	targets := tr.moved(p.topic, tr.running())
	tr.planReassignment(p, targets, copyTimeout)
	p.flags = append(p.flags, "--throttle", fmt.Sprint(rate))
	reassign := p.apply
	p.apply = func() {
		tr.throttle(p.topic, targets, rate, tr.running())
		began := time.Now()
		reassign()
		p.copyTime = time.Since(began)
		tr.removeThrottle(tr.running())
	}
}

// drawOntoFullDisk moves a topic to the nearly full disk. Its size is between two percentages of the free space.
func (tr *trial) drawOntoFullDisk(p *plan, low, high int) {
	tr.drawApplication(p, replicatedShape, without(tr.running(), tr.nearlyFull))
	bytes := spaceLeft * tr.between(low, high) / 100
	tr.preload(p.topic, bytes)
	p.details = fmt.Sprintf(" %d MiB", bytes/megabyte)
	tr.planReassignment(p, tr.moved(p.topic, []int32{tr.nearlyFull}), copyTimeout)
}

// produceToNew writes to the partitions that a plan has created. They must accept writes from the start.
func (tr *trial) produceToNew(a *application, from, to int) {
	await.True(tr.t, "the new partitions exist", func() bool { return len(tr.describe(a.topic)) == to })
	for partition := int32(from); partition < int32(to); partition++ {
		tr.monitor.succeeded(writeTo(a.topic, partition))
		a.produceTo(partition)
	}
}

func (tr *trial) drawAddPartitions(p *plan) {
	tr.drawApplication(p, anyShape, tr.registered())
	count := len(p.topic.replicas) + tr.between(1, 3)
	p.flags = []string{"--add-partitions", fmt.Sprintf("%s=%d", p.topic.name, count)}
	p.apply = func() {
		tr.grow(p.topic.name, count)
		tr.produceToNew(p.application, len(p.topic.replicas), count)
	}
}

func (tr *trial) drawCreate(p *plan) {
	count := tr.between(1, 4)
	p.flags = []string{"--create-topic", fmt.Sprintf("%s=%d", p.topic.name, count)}
	p.apply = func() {
		_, err := tr.admin.CreateTopic(tr.ctx(), int32(count), -1, nil, p.topic.name)
		tr.must(err)
		p.application = tr.newApplication(p.topic.name)
		tr.produceToNew(p.application, 0, count)
		p.application.consume()
	}
}

func (tr *trial) drawCoordinator(p *plan) {
	tr.drawApplication(p, anyShape, tr.registered())
	offsets := tr.partitions(offsetsTopic)[0]
	broker := tr.pick(without(offsetsBrokers, offsets.Leader, tr.down))
	p.flags = []string{"--move-coordinator", fmt.Sprint("0=", broker)}
	p.apply = func() {
		tr.reassign(offsetsTopic, [][]int32{append([]int32{broker}, without(offsets.Replicas, broker)...)})
		var set kadm.TopicsSet
		set.Add(offsetsTopic, 0)
		results, err := tr.admin.ElectLeaders(tr.ctx(), kadm.ElectPreferredReplica, set)
		tr.must(errors.Join(err, results[offsetsTopic][0].Err))
	}
}
