//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/harness/await"
)

// connectFlush is the offset.flush.interval.ms of the workers that connectCluster starts.
const connectFlush = 10 * time.Second

// connectCluster returns a worker of the Kafka Connect cluster with two workers that the scenarios of a batch share.
func (s *reproduction) connectCluster() *member {
	s.together("connect", func() {
		workers := &reproduction{testCluster: s.testCluster, t: s.batch, group: "workers"}
		for _, name := range []string{"worker-1", "worker-2"} {
			s.connect = workers.defaultWorker(name).do("start")
		}
		workers.settle(2)
	})
	return &member{Process: s.connect.Process, t: s.t}
}

func (s *reproduction) defaultWorker(client string, settings ...string) *member {
	return s.worker(client, "session.timeout.ms", "30000", "heartbeat.interval.ms", "3000",
		"offset.flush.interval.ms", fmt.Sprint(connectFlush.Milliseconds())).set(settings...)
}

// sink is a sink connector with two tasks and a topic of its own. The scenario's group must be connect-NAME.
type sink struct {
	*reproduction
	name, topic string
}

func (s *reproduction) newSink(settings ...string) *sink {
	k := &sink{reproduction: s, name: s.group[len("connect-"):], topic: s.feed(s.group + "-in")}
	k.configure(settings...)
	s.connectCluster().awaitTasks(k.name, 2)
	return k
}

func (k *sink) configure(settings ...string) {
	k.retry(append([]string{"sink", k.name, k.topic, "tasks.max", "2"}, settings...)...)
}

func (k *sink) call(method, action string) { k.retry("rest", method, "/connectors/"+k.name+"/"+action) }

// retry repeats a command, because workers refuse requests while they rebalance.
func (k *sink) retry(words ...string) {
	await.Until(k.t, "the worker accepts the request", func() error {
		_, err := k.connectCluster().Ask(words...)
		if err != nil {
			time.Sleep(time.Second)
		}
		return err
	})
}

var jsonValues = []string{"value.converter", "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable", "false"}

// startSink starts a sink connector with one task. The scenario's group must be connect-NAME.
func (r report) startSink(topic string, settings ...string) *sink {
	k := &sink{reproduction: r.reproduction, name: r.group[len("connect-"):], topic: topic}
	k.configure(append(settings, "tasks.max", "1")...)
	r.connectCluster().awaitTasks(k.name, 1)
	return k
}
