package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// asSink turns the members into the tasks of the connector "c".
func (d *diagnosis) asSink() {
	d.ID = "connect-c"
	d.rebalances[0].Members = []rebalance.Member{{ClientID: "connector-consumer-c-0", Joined: true}}
	for i, m := range d.Members {
		m.ClientID = fmt.Sprint("connector-consumer-c-", i)
	}
}

// report adds a record to the status topic. subject is "connector-c" or "task-c-N".
func (d *diagnosis) report(subject, state string, ago int64) {
	if d.surroundings.connectors == nil {
		d.surroundings.connectors = new(connect.Statuses)
	}
	value := fmt.Sprintf(`{"state":%q,"worker_id":"w:8083","trace":"SQLException: no customer hunter2\u001b\n\tat X"}`, state)
	_ = d.surroundings.connectors.Apply("status", []byte("status-"+subject), []byte(value), now-ago) // the key is valid
	d.surroundings.connectors.CaughtUp("status", now)
}

// deploy adds a worker group that has assigned the given tasks of "c", and has had the given rebalances.
func (d *diagnosis) deploy(tasks []int32, rebalances ...*rebalance.Rebalance) {
	workers := &deployment{&pipeline.Group{Group: &groups.Group{ID: "workers"}}, tasks}
	d.surroundings.deployments = func() map[string]*deployment { return map[string]*deployment{"c": workers} }
	d.surroundings.rebalances = func(string) []*rebalance.Rebalance { return rebalances }
}

// asWorkers turns the members into workers that have read the config topic up to the given offsets. The first runs "c".
func (d *diagnosis) asWorkers(offsets ...int64) {
	d.Classic.ProtocolType, d.SubscribedTopics, d.offsets, d.lag = "connect", nil, nil, nil
	for i, m := range d.Members {
		m.Assigned, m.SubscribedTopics, m.Classic.Connect = nil, nil, &groups.ConnectWorker{OwnConfigOffset: offsets[i]}
	}
	d.Members[0].Classic.Connect.Connectors = []string{"c"}
}

// moveTasks turns the group into a Kafka Streams application whose partition 0 moved from process p1 to another process.
func (d *diagnosis) moveTasks(process string, ago, changelog int64) {
	d.Assignor, d.Members[0].Classic.Streams = "stream", new(groups.StreamsThread)
	d.rebalances = append([]*rebalance.Rebalance{{StartedAt: now - ago, CompletedAt: now - ago, Members: []rebalance.Member{
		{MemberID: "a", ClientID: "a", ProcessID: process, Joined: true, After: orders(0)},
		{MemberID: "old", ProcessID: "p1", Left: true, Before: orders(0)},
	}}}, d.rebalances...)
	d.surroundings.changelogSize = func(string, []int32) int64 { return changelog }
}

// rename replaces the topic orders in the group's lag and offsets, and removes the subscriptions and assignments.
func (d *diagnosis) rename(topic string) {
	for i := range d.offsets {
		d.offsets[i].Topic, d.lag.Partitions[i].Topic = topic, topic
	}
	for _, m := range d.Members {
		m.Assigned, m.SubscribedTopics = nil, nil
	}
	d.SubscribedTopics = nil
}
