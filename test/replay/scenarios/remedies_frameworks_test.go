//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/stretchr/testify/require"
)

// follow sends the REST request in the remedy that has the given method, as it is printed.
func (r printed) follow(k *sink, method string) {
	k.retry("rest", method, r.match(method+` (/connectors/\S*[^\s.,])`))
}

func (p *patient) faultFile() (path string, inject, repair func()) {
	path = filepath.Join(p.t.TempDir(), "fault")
	return path, func() { p.must(os.WriteFile(path, nil, 0o600)) }, func() { p.must(os.Remove(path)) }
}

func connectTrials() []trial {
	const client = "Kafka Connect, two workers"
	resume := func(action string) func(*patient) {
		return func(p *patient) {
			k := p.newSink()
			time.Sleep(habitTime)
			k.call("PUT", action)
			time.Sleep(150 * time.Second) // longer than a stall may last
			p.told("connectorPaused").follow(k, "PUT")
			for range 10 {
				all, err := p.findings()
				require.False(p.t, len(all) > 0 && all[0].Severity == "critical", "%v %v", all, err)
			}
			p.cured(list(k.topic))
		}
	}
	return []trial{
		{"connect-failed", "connectTaskFailed", client, "Remove the fault, and send the printed restart request", nil, func(p *patient) {
			file, inject, repair := p.faultFile()
			k := p.newSink("fail.file", file)
			inject()
			r := p.told("connectTaskFailed")
			all, err := p.findings()
			require.Contains(p.t, all[0].Exception, "ConnectException", err)
			r.follow(k, "GET")
			repair()
			r.follow(k, "POST")
			p.settle(2)
			p.cured(list(k.topic))
		}},
		{"connect-paused", "connectorPaused", client, "Send the printed resume request to a paused connector", nil, resume("pause")},
		{"connect-stopped", "connectorPaused", client, "Send the printed resume request to a stopped connector", nil, resume("stop")},
		{"connect-retrying", "cause/sinkBlocked", client, "Restore the destination, without a restart", nil, func(p *patient) {
			file, inject, repair := p.faultFile()
			k := p.newSink("retry.file", file)
			time.Sleep(habitTime)
			inject()
			p.told("cause/sinkBlocked", "without a restart")
			p.staysInEpoch(2, func() { repair(); p.cured(list(k.topic)) })
		}},
		{"connect-reconfigured", "cause/connectorReconfigured", client, "Stop writing the config", nil, func(p *patient) {
			k := p.newSink()
			for i := range 10 {
				time.Sleep(15 * time.Second)
				k.configure("revision", fmt.Sprint(i))
			}
			p.told("cause/connectorReconfigured", "Stop whatever keeps writing")
			p.cured(list(k.topic))
		}},
		{"connect-slow", "advice/slowMembers", client, "Set the printed `consumer.override.*` setting", nil, func(p *patient) {
			k := p.newSink("consumer.override.max.poll.interval.ms", "10000", "consumer.override.max.poll.records", "1")
			slow := func(settings ...string) {
				k.configure(append(settings, "consumer.override.max.poll.records", "1", "work.ms", "18000")...)
			}
			p.awaitCaughtUp(k.topic)
			time.Sleep(30 * time.Second)
			slow("consumer.override.max.poll.interval.ms", "10000")
			time.Sleep(habitTime)
			r := p.told("advice/slowMembers", "(in the connector's config)")
			slow(r.match(`(consumer\.override\.\S+)`), fmt.Sprint(r.above("above")))
			time.Sleep(45 * time.Second) // the old tasks stop
			before := p.committed()
			p.staysInEpoch(2, func() { time.Sleep(time.Minute) })
			require.Greater(p.t, p.committed(), before)
		}},
		{"mismatched", "connectConfigMismatch", "Kafka Connect, two workers", "Restart the worker with the group's config topic", nil, func(p *patient) {
			first := p.defaultWorker("old").do("start")
			p.settle(1)
			first.do("connector", "tick", "2").awaitTasks("tick", 2)
			other := p.defaultWorker("new", "config.storage.topic", "other-config").do("start")
			p.told("connectConfigMismatch", "the same config.storage.topic")
			other.kill()
			p.defaultWorker("new").do("start")
			time.Sleep(45 * time.Second) // the killed worker's session expires
			p.staysInEpoch(2, func() { p.cured(nil, "rebalanceStorm") })
			first.awaitTasks("tick", 2)
		}},
		{"lost-worker", "advice/connectDelay", "Kafka Connect, two workers", "Set `scheduled.rebalance.max.delay.ms` to 0", nil, func(p *patient) {
			const setting = "scheduled.rebalance.max.delay.ms"
			start := func(name, delay string) *member { return p.defaultWorker(name, setting, delay).do("start") }
			lose := func(delay string) {
				second := start("second", delay)
				p.settle(2)
				time.Sleep(15 * time.Second)
				second.do("stop").kill()
				p.settle(1)
			}
			first := start("first", "40000")
			p.settle(1)
			first.do("connector", "tick", "4").awaitTasks("tick", 4)
			lose("40000")
			p.told("advice/connectDelay", "With 0, tasks move immediately")
			first.do("stop").kill()
			first = start("first", "0")
			lose("0")
			began := time.Now()
			first.awaitTasks("tick", 4)
			require.Less(p.t, time.Since(began), 20*time.Second)
		}},
	}
}

// withState starts a Kafka Streams instance that restores 100 records per second.
func (p *patient) withState(version, dir, topic string, settings ...string) *member {
	return p.start("StreamsMember", p.group+"-"+version, dir).
		set("group.protocol", "classic", "commit.interval.ms", "5000", "restore.consumer.max.poll.records", "100").
		set(settings...).do("restore", "950").do("start", "table", "-", topic)
}

func applicationTrials() []trial {
	const streams = "Kafka Streams, classic"
	return []trial{
		{"restoring", "restoringState cause/stateRestore", streams, "Wait, and keep `state.dir` in the next restart", nil, func(p *patient) {
			in, dir := p.feed(p.group+"-in"), p.t.TempDir()
			p.fillState(in, 12_000)
			old := p.withState("v1", p.t.TempDir(), in)
			p.awaitCaughtUp(in)
			old.do("leave").kill()
			old = p.withState("v2", dir, in)
			p.told("restoringState", "keep state.dir on a persistent volume")
			p.awaitCaughtUp(in)
			old.do("leave").kill()
			began := time.Now()
			p.withState("v3", dir, in)
			p.awaitCaughtUp(in)
			require.Less(p.t, time.Since(began), time.Minute, "the first restoration took two minutes")
			p.cured(list(in))
		}},
		{"streams-stops", "advice/deadMembers", streams, "Close with the printed `CloseOptions`", nil, func(p *patient) {
			in, out := p.feed(p.group+"-in"), p.createTopic(p.group+"-out", 1, -1, nil)
			start := func(version string) *member { return p.defaultStreams(version, "classic").do("start", "pass", out, in) }
			start("a")
			b := start("b")
			p.settle(2)
			time.Sleep(30 * time.Second)
			b.do("stop")
			p.told("advice/deadMembers", "CloseOptions.groupMembershipOperation(LEAVE_GROUP)")
			b.do("start", "pass", out, in)
			p.settle(2)
			p.shrinksWithin(20*time.Second, 1, func() { b.do("leave") })
			p.cured(list(in))
		}},
		{"thread-dies", "cause/threadReplaced", "Kafka Streams, streams", "Fix the exception", nil, func(p *patient) {
			in := p.feed(p.group + "-in")
			m := p.defaultStreams("v1", "streams", "statestore.cache.max.bytes", "0").do("fail", "poison").do("start", "table", "-", in)
			time.Sleep(habitTime)
			p.poison(in)
			p.told("cause/threadReplaced", "fix it")
			m.do("fail", "nothing")
			p.cured(list(in))
		}},
		{"slow-step", "cause/subtopologySlow", streams, "Speed up the named subtopology", nil, func(p *patient) {
			in, out := p.feed(p.group+"-in"), p.createTopic(p.group+"-out", 1, -1, nil)
			m := p.defaultStreams("v1", "classic", "statestore.cache.max.bytes", "0", "num.stream.threads", "4", "max.poll.records", "2").
				do("start", "count", out, in)
			time.Sleep(habitTime)
			m.do("work", "5000")
			require.Contains(p.t, p.told("cause/subtopologySlow", "process-latency").evidence, "subtopology 1")
			m.do("work", "0")
			p.cured(list(in, p.group+"-by-value-repartition"))
		}},
		{"retries-payments-retry-60000", "advice/restarts", "Spring Kafka", "Set the printed Spring property", nil, func(p *patient) {
			app := &reproduction{testCluster: p.testCluster, t: p.t, group: "retries"}
			settings := list("spring.kafka.listener.concurrency", "2")
			m := app.spring().set(settings...).do("start", "retries")
			restart := func() {
				m.do("stop").kill()
				m = app.spring().set(settings...).do("start", "retries")
				time.Sleep(15 * time.Second)
			}
			p.settle(2)
			time.Sleep(30 * time.Second)
			restart()
			settings = append(settings, p.told("advice/restarts").match(`(spring\.kafka\S*\w)`), "pod-0")
			restart()
			p.staysInEpoch(2, restart)
			p.cured(nil)
		}},
		{"flink", "cause/checkpointsStopped", "Flink", "Fix the failure", nil, func(p *patient) {
			m := p.flink().do("start", orders, "10000")
			time.Sleep(400 * time.Second) // a job that stops sooner may be a one-off
			m.do("fail", orders)
			p.told("cause/checkpointsStopped", "its last completed checkpoint")
			m.do("fail", "nothing")
			p.cured(list(orders))
		}},
		{"parallel", "messagesUnfinished", "Parallel Consumer", "Make the handler succeed", nil, func(p *patient) {
			in := p.feed(p.group + "-in")
			m := p.parallelConsumer().do("fail", "poison").do("start", in)
			time.Sleep(30 * time.Second)
			p.poison(in)
			require.Contains(p.t, p.told("messagesUnfinished", "Make the handler succeed").evidence, "has left 1 message unfinished")
			m.do("fail", "nothing")
			p.cured(list(in))
		}},
	}
}
