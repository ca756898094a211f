//go:build unix

package scenarios

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/web/api"
)

// expiringCluster has one broker, which expires the offsets of an empty group after 3 min, and locks a share
// group's records for 1 s.
var expiringCluster = cluster{brokers: 1, properties: map[string]string{
	"broker.session.timeout.ms": "18000", "offsets.retention.minutes": "3", "offsets.retention.check.interval.ms": "5000",
	"log.retention.check.interval.ms": "5000", "group.consumer.session.timeout.ms": "45000", "group.share.min.record.lock.duration.ms": "1000",
	"group.share.record.lock.duration.ms": "1000", "group.streams.session.timeout.ms": "45000",
}}

// rereads stops a group, resets it to the earliest offset as an operator would, and checks that it then starts there.
func (p *patient) rereads(members team, topic string) {
	members.do("stop")
	p.settle(0)
	p.runTool("kafka-consumer-groups.sh", "--reset-offsets", "--group", p.group, "--topic", topic, "--to-earliest", "--execute")
	require.Equal(p.t, p.logStart(topic), p.committed())
	p.startTeam(1, topic)
}

// offsetTrials returns the trials about offsets that expire or were skipped, and about other rare findings.
func offsetTrials() []trial {
	one := []int32{witness}
	return []trial{
		{"expiring", "offsetsExpiring", rdClassic, "Start a member", nil, func(p *patient) {
			topic := p.place(p.group, one)
			p.send(topic, 3)
			members := p.startTeam(1, topic)
			p.awaitCaughtUp(topic)
			members.do("stop")
			stopped := time.Now()
			p.told("offsetsExpiring", "start a member")
			p.startTeam(1, topic, "enable.auto.commit", "false")
			time.Sleep(time.Until(stopped.Add(200 * time.Second)))
			require.EqualValues(p.t, 3, p.committed())
			p.cured(nil)
		}},
		{"started-late", "offsetResetApplied", rdClassic, "Stop the group, and reset it to the earliest offset", nil, func(p *patient) {
			topic := p.newTraffic(one).topic
			p.send(topic, 50)
			members := p.startTeam(1, topic, "auto.offset.reset", "latest")
			p.told("offsetResetApplied", "Check the client's auto.offset.reset")
			p.rereads(members, topic)
			p.cured(list(topic), "offsetsRewound")
		}},
		{"replaying", "offsetsRewound", rdClassic, "Stop the group, and run the printed command that restores its offsets", nil, func(p *patient) {
			topic := p.place(p.group, []int32{witness, witness})
			p.send(topic, 500, 500)
			members := p.startTeam(1, topic)
			p.awaitCaughtUp(topic)
			members.do("stop")
			p.settle(0)
			p.runTool("kafka-consumer-groups.sh", "--reset-offsets", "--group", p.group, "--topic", topic, "--to-earliest", "--execute")
			members = team{p.join(p.newMember().do("work", "500"), topic)}
			await.True(p.t, "messages are repeated", func() bool { time.Sleep(askInterval); return p.committed() > 0 })
			printed := p.told("offsetsRewound", "stop the group and restore the earlier offsets")
			members.do("stop")
			p.settle(0)
			write := exec.Command("sh", "-c", printed.match(`(printf .* > offsets.csv) &&`))
			write.Dir = p.t.TempDir()
			p.must(write.Run())
			flags := strings.Fields(strings.Replace(printed.withoutConnection().match(`kafka-consumer-groups\.sh (.*)`), "offsets.csv", filepath.Join(write.Dir, "offsets.csv"), 1))
			p.runTool(append([]string{"kafka-consumer-groups.sh"}, flags...)...)
			require.EqualValues(p.t, 1000, p.committed())
			p.startTeam(1, topic)
			p.cured(list(topic))
			var events api.OffsetEventList
			p.must(p.get("/v1/offset-events?group="+p.group, &events))
			require.Len(p.t, events.OffsetEvents, 1, "restoring the offsets skips nothing")
			require.Contains(p.t, events.OffsetEvents[0].Summary, "restored")
		}},
		{"overtaken", "offsetOutOfRange", "KafkaJS, classic", "Stop the group, and reset it to the earliest offset", nil, func(p *patient) {
			topic := p.newTraffic(one).topic
			members := p.startTeam(1, topic).do("work", "500")
			time.Sleep(30 * time.Second)
			p.configure(configOfTopic, topic, "retention.ms", "20000")
			p.configure(configOfTopic, topic, "segment.ms", "10000")
			p.send(topic, 150)
			await.True(p.t, "messages were skipped", func() bool {
				all, _ := p.findings() // an error lists nothing
				return slices.ContainsFunc(all, func(f api.Finding) bool { return f.Kind == "offsetOutOfRange" })
			})
			p.told("offsetOutOfRange")
			p.configure(configOfTopic, topic, "retention.ms", "604800000")
			p.rereads(members, topic)
			p.cured(list(topic), "messagesLost")
		}},
		{"recreated", "assignedTopicDeleted", rdClassic, "Restart the member", nil, func(p *patient) {
			topic := p.place(p.group, one)
			p.send(topic, 50)
			members := p.startTeam(1, topic, "topic.metadata.refresh.interval.ms", "300000")
			p.awaitCaughtUp(topic)
			time.Sleep(10 * time.Second)
			_, err := p.Admin().DeleteTopic(p.t.Context(), topic)
			p.must(err)
			await.Until(p.t, "the topic is re-created", func() error {
				_, err := p.Admin().CreateTopic(p.t.Context(), 1, 1, nil, topic)
				return err
			})
			time.Sleep(5 * time.Second)
			p.produceEvery(15*time.Second, topic, 1)
			p.told("assignedTopicDeleted", "Restart")
			p.replace(members, topic)
			p.cured(list(topic), "offsetResetApplied", "offsetsRemoved")
		}},
		{"short-lock", "recordsDropped", "franz-go, share", "Increase `share.record.lock.duration.ms`", nil, func(p *patient) {
			const setting = "share.record.lock.duration.ms"
			topic, deliveries := p.place(p.group, one), new(atomic.Int32)
			p.configure(configOfGroup, p.group, "share.auto.offset.reset", "earliest")
			client := p.newClient(kgo.ShareGroup(p.group), kgo.ConsumeTopics(topic))
			p.every(100*time.Millisecond, func(ctx context.Context) {
				client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
					deliveries.Add(1)
					time.Sleep(3 * time.Second)
					r.Ack(kgo.AckAccept)
				})
			})
			p.send(topic, 1)
			p.told("recordsDropped", "increase "+setting)
			p.configure(configOfGroup, p.group, setting, "30000")
			time.Sleep(15 * time.Second)
			deliveries.Store(0)
			p.send(topic, 1)
			p.cured(nil, "recordsDropped")
			require.EqualValues(p.t, 1, deliveries.Load())
		}},
		{"codec", "cause/unsupportedCodec", "kafka-python, classic", "Install the named codec, and restart", nil, func(p *patient) {
			members, t := p.running(1)
			p.configure(configOfTopic, t.topic, "compression.type", "lz4")
			p.pythonPath = filepath.Join(p.t.TempDir(), "codec")
			codec := p.told("cause/unsupportedCodec", "Install the codec").match(`cannot decompress (\w+)`)
			output, err := exec.Command("python3", "-m", "pip", "install", "--target", p.pythonPath, codec).CombinedOutput()
			require.NoError(p.t, err, "%s", output)
			p.replace(members, t.topic)
			p.cured(list(t.topic))
		}},
		{"grown", "rebalance/metadata", "Kafka Streams, classic", "After a source topic has grown, run the reset tool", nil, func(p *patient) {
			in, out := p.feed(p.group+"-in"), p.createTopic(p.group+"-out", 1, -1, nil)
			start := func(version string) *member {
				return p.defaultStreams(version, "classic", "metadata.max.age.ms", "5000").do("start", "count", out, in)
			}
			m := start("v1")
			p.awaitCaughtUp(in)
			p.grow(in, 4)
			await.Until(p.t, "kraftside advises a reset", func() error {
				var e json.RawMessage
				if err := p.get("/v1/explanation?group="+p.group, &e); err != nil || !bytes.Contains(e, []byte(wording.AdviseStreamsReset)) {
					return errors.Join(err, errors.New("it does not"))
				}
				return nil
			})
			_, _ = m.Ask("stop") // the client may have shut down
			p.settle(0)
			p.runTool("kafka-streams-application-reset.sh", "--application-id", p.group, "--force")
			start("v2")
			p.cured(list(in), "offsetsRewound", "offsetsRemoved")
		}},
	}
}

// longerRetention restarts the broker, so it needs a cluster of its own.
var longerRetention = trial{"expired", "offsetsRemoved", rdClassic, "Raise `offsets.retention.minutes`", nil, func(p *patient) {
	topic := p.newTraffic([]int32{witness}).topic
	idle := func() {
		members := p.startTeam(1, topic)
		p.awaitCaughtUp(topic)
		members.do("stop")
		time.Sleep(195 * time.Second)
	}
	idle()
	members := p.startTeam(1, topic)
	p.told("offsetsRemoved", "offsets.retention.minutes, raise that broker setting")
	members.do("stop")
	p.edits = map[string]string{"offsets.retention.minutes": "60"}
	p.must(errors.Join(p.StopBroker(witness), p.StartBroker(witness)))
	idle()
	require.Positive(p.t, p.committed())
	p.startTeam(1, topic)
	p.cured(list(topic), "offsetsRemoved", "offsetResetApplied")
}}

// withoutConnection removes the connection flags from the command in the remedy, because runTool adds its own.
func (r printed) withoutConnection() printed {
	r.remedy = regexp.MustCompile(` --(bootstrap-server|command-config) \S+`).ReplaceAllString(r.remedy, "")
	return r
}
