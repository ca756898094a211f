//go:build unix

package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// clientTrials returns the trials in which a client stays broken after a passing fault, or has a wrong setting.
func clientTrials() []trial {
	return []trial{
		{"acl-restored", "cause/accessRevoked", javaClassic, "Restart the member after a temporary denial", nil, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			p.authenticate(topic)
			members := p.startTeam(1, topic)
			time.Sleep(habitTime)
			p.deleteACLs(mayRead(p.user).Topics(topic))
			time.Sleep(15 * time.Second)
			p.createACLs(mayRead(p.user).Topics(topic))
			p.told("cause/accessRevoked", "restart the consumers")
			p.replace(members, topic)
			p.cured(list(topic))
		}},
		{"renamed", "cause/groupIdChanged", rdClassic, "Restore the group ID", nil, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			p.authenticate(topic)
			members := p.startTeam(1, topic)
			time.Sleep(5*time.Minute + 15*time.Second) // after a shorter run, the group may be a job that has finished
			p.join(members[0].do("stop").set("group.id", "another"), topic)
			p.told("cause/groupIdChanged", "Restore the application's group.id")
			p.replace(members, topic)
			p.cured(list(topic))
		}},
		{"abandoned-offset", "cause/offsetNotReset", "sarama, classic", "Restart the member with `earliest`", nil, func(p *patient) {
			members, t := p.running(1)
			abandoned := p.nextOffset(t.topic, 0)
			members.do("at", "0", fmt.Sprint(abandoned), "3600000")
			p.send(t.topic, 20)
			time.Sleep(2 * time.Second) // until the member has fetched the preceding messages
			deleted, err := p.Admin().DeleteRecords(p.t.Context(), kadm.Offsets{t.topic: {0: {Topic: t.topic, At: abandoned + 15}}})
			p.must(cmp.Or(err, deleted.Error()))
			p.told("cause/offsetNotReset", "auto.offset.reset=earliest")
			p.replace(members, t.topic, offsetReset, "earliest")
			p.cured(list(t.topic), "messagesLost")
		}},
		{"hasty", "cause/shortRebalanceTimeout", franzClassic, "Raise the rebalance timeout", nil, (*patient).raisesRebalanceTimeout},
		{"jumped", "offsetsJumped", franzClassic, "Stop the group, and reset it to the printed offset", nil, (*patient).undoesJump},
	}
}

func (p *patient) raisesRebalanceTimeout() {
	topic := p.newTraffic(onWitness).topic
	members := p.startStaggered(topic, nil, kgo.RebalanceTimeout(100*time.Millisecond))
	p.told("cause/shortRebalanceTimeout", "Raise the rebalance timeout")
	for _, m := range members {
		m.Close()
	}
	p.startStaggered(topic, nil, kgo.RebalanceTimeout(time.Minute))
	p.cured(list(topic), "memberTimeouts")
}

func (p *patient) undoesJump() {
	topic := p.newTraffic([]int32{witness}).topic
	p.send(topic, 3000)
	const lastProcessed = 150
	m := p.imitate(topic, func(_ context.Context, client *kgo.Client, r *kgo.Record) {
		if time.Sleep(500 * time.Millisecond); r.Offset == lastProcessed {
			client.SetOffsets(map[string]map[int32]kgo.EpochOffset{topic: {0: {Epoch: -1, Offset: p.nextOffset(topic, 0) - 1}}})
		}
	})
	offset := regexp.MustCompile(`\d+`).FindString(p.told("offsetsJumped", "the messages from offset").remedy)
	m.Close()
	p.settle(0)
	p.runTool("kafka-consumer-groups.sh", "--reset-offsets", "--group", p.group, "--topic", topic, "--to-offset", offset, "--execute")
	require.LessOrEqual(p.t, p.committed(), int64(lastProcessed+1))
	p.imitate(topic, nil)
	p.cured(list(topic), "offsetsRewound")
}
