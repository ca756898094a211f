//go:build e2e && linux

package safety

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/harness/await"
)

func (tr *trial) planDeletion(p *plan) {
	p.flags = []string{"--delete-topic", p.topic.name}
	p.apply = func() {
		p.leaders.stop()
		tr.delete(p.topic.name)
		p.isDeleted = true
	}
}

// drawDelete deletes a topic whose producer and consumer are both running.
func (tr *trial) drawDelete(p *plan) {
	tr.drawApplication(p, anyShape, tr.running())
	tr.planDeletion(p)
}

// idleTime is how long a topic has had no producer before its deletion is planned. It is what the manual asks for, and a margin.
const idleTime = 5*time.Minute + 30*time.Second

// idleTopic is a topic whose producer has stopped, and whose consumer is running and has caught up.
type idleTopic struct {
	plan
	since time.Time
}

// prepareIdleTopics creates the topics of later deletions, which age while the other plans run. Their replicas keep them available
// through those plans.
func (tr *trial) prepareIdleTopics(count int) {
	for i := range count {
		t := topic{fmt.Sprint("idle", i), 1, [][]int32{tr.BrokerIDs()}}
		tr.create(t)
		a := tr.start(t)
		a.producer.stop()
		tr.idle = append(tr.idle, &idleTopic{plan{topic: t, application: a}, time.Now()})
	}
}

// drawDeleteSubscribed deletes an idle topic.
func (tr *trial) drawDeleteSubscribed(p *plan) {
	next := tr.idle[0]
	*p, tr.idle = next.plan, tr.idle[1:]
	time.Sleep(time.Until(next.since.Add(idleTime)))
	tr.planDeletion(p)
}

// drawDeleteConsumed deletes an idle topic whose consumer has stopped.
func (tr *trial) drawDeleteConsumed(p *plan) {
	tr.drawDeleteSubscribed(p)
	p.application.consumer.stop()
}

// drawDeleteEmpty deletes a topic that has never had a message.
func (tr *trial) drawDeleteEmpty(p *plan) {
	tr.drawTopic(p, anyShape, tr.running())
	p.application = tr.newApplication(p.topic.name)
	tr.planDeletion(p)
}

// drawDeleteBacklog deletes a topic whose consumer stopped before the producer.
func (tr *trial) drawDeleteBacklog(p *plan) {
	tr.drawDelete(p)
	time.Sleep(2 * time.Second)
	p.application.consumer.stop()
	time.Sleep(time.Second)
	p.application.producer.stop()
}

// drawDeleteNoConsumer deletes a topic with messages whose consumer has never run.
func (tr *trial) drawDeleteNoConsumer(p *plan) {
	tr.drawTopic(p, anyShape, tr.running())
	p.application = tr.newApplication(p.topic.name)
	p.application.produceTo(0)
	await.True(tr.t, "a write", func() bool { return tr.monitor.has(writeTo(p.topic.name, 0)) })
	p.application.producer.stop()
	tr.planDeletion(p)
}
