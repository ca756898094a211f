//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/replay/score"
)

// twins returns pairs of faults that look the same from the brokers. An answer for either must be true for both.
func twins() []scenario {
	gone, stuck := withChurn("stuck", "noConsumers"), []string{"stuck"}
	return slices.Concat(
		pair("one-partition", franzGo,
			halts("the handler retries one message forever", poisoned, stuck...),
			halts("the application pauses one partition", because("partitionPaused"), stuck...), stallOnePartition),
		pair("no-commits", franzGo,
			halts("the handler hangs", because("application"), "stuck", "cause/memberStopped"),
			halts("the application keeps processing, but stops committing", because("commitsFail"), "stuck", "cause/application"),
			stopCommitting),
		pair("jump", franzGo,
			score.Truth{Fault: "the consumer seeks past its backlog", Causes: []string{"offsetsJumped"}, Symptoms: []string{"behind", joined}},
			score.Truth{Fault: "the consumer's bottleneck disappears", Causes: []string{"offsetsJumped"}, Symptoms: []string{"behind", joined}},
			clearBacklog),
		pair("vanished", librdkafka,
			halts("the only member is killed", because("memberStopped"), append(gone, "cause/application")...),
			halts("the only member loses its network", because("brokerUnreachable"), append(gone, "cause/memberStopped")...), vanish),
		pair("left", java,
			halts("the application is scaled to zero", because("stopped"), gone...),
			halts("a deployment changes the group ID", because("groupIdChanged"), append(gone, "cause/stopped")...), leaveNormally),
		pair("credential", librdkafka,
			halts("an operator rewrites the same password, and the application is stopped", because("stopped"), gone...),
			halts("the password changes, and the application restarts", because("credentialChanged"), append(gone, "cause/stopped")...),
			rewriteCredential),
		pair("codec", franzGo,
			halts("the client cannot decompress one partition's first gzip batch", because("unsupportedCodec"), "stuck", "cause/badRecord"),
			halts("the handler retries one partition's first gzip message forever", poisoned, stuck...), stallAtCodec),
		pair("deleted", franzGo,
			loses("an operator deletes the backlog of a stopped group", because("recordsDeleted"), "cause/stopped"),
			loses("retention deletes a backlog that has old timestamps", because("retention"), "cause/stopped"), deleteYoungBacklog),
		pair("slower", franzGo,
			slows("the handler becomes slow", because("processingSlowed")),
			slows("the client backs off after every fetch", because("slowFetching")), slowDown),
		pair("one-member", librdkafka,
			halts("one of two members is frozen, within its session timeout", because("memberStopped"), stuck...),
			halts("one of two members pauses its partitions", because("partitionPaused"), "stuck", "cause/memberStopped"), stopOneMember),
		pair("one-leader", franzGo,
			halts("the client cannot reach one broker", because("brokerUnreachable"), stuck...),
			halts("the application pauses the partitions that one broker leads", because("partitionPaused"), stuck...), stallOnOneLeader),
		pair("last-message", franzGo,
			score.Truth{
				Fault: "the application commits the message's own offset", Causes: []string{"commitsOneShort"}, Ongoing: true,
				Symptoms: []string{"stuck", "cause/commitsOneShort"},
			},
			halts("the handler hangs on the last message", because("application"), "stuck", "commitsOneShort"), stayOneBehind),
		pair("rewind", franzGo,
			score.Truth{
				Fault: "an operator resets the offsets of a job that has no members", Causes: because("offsetReset"),
				Symptoms: []string{"offsetsRewound", "commitsWithoutMembers", "behind", empty},
			},
			score.Truth{
				Fault: "a second job with the same group ID commits once", Causes: because("secondCommitter"),
				Symptoms: []string{"offsetsRewound", "commitsWithoutMembers", "behind", empty},
			}, rewindJob),
		pair("unreadable", franzGo,
			halts("the leader fails every read_committed fetch of one partition", because("fetchErrors"), "stuck"),
			halts("the application pauses one partition just before an aborted transaction", because("partitionPaused"), stuck...),
			stallAtTransaction),
	)
}

var threeOnWitness = []int32{witness, witness, witness}

func stallOnePartition(t twin) {
	topic := t.newTraffic(threeOnWitness).topic
	var isBroken atomic.Bool
	m := t.imitate(topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
		if isBroken.Load() && m.Partition == 1 {
			seekBack(client, m)
		} else {
			commitEach(ctx, client, m)
		}
	}, kgo.DisableAutoCommit(), kgo.FetchMaxWait(time.Second))
	t.injectFault()
	t.beginIn(topic, 1)
	partition := map[string][]int32{topic: {1}}
	if isBroken.Store(!t.isSecond); t.isSecond {
		m.PauseFetchPartitions(partition)
	}
	t.repairs(topic, func() { isBroken.Store(false); m.ResumeFetchPartitions(partition) })
}

func stopCommitting(t twin) {
	topic := t.newTraffic(threeOnWitness).topic
	var isBroken atomic.Bool
	t.imitate(topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
		for isBroken.Load() && !t.isSecond && ctx.Err() == nil {
			time.Sleep(pollInterval)
		}
		if !isBroken.Load() {
			commitEach(ctx, client, m)
		}
	}, kgo.DisableAutoCommit())
	t.injectFault()
	isBroken.Store(true)
	t.repairs(topic, func() { isBroken.Store(false) })
}

func clearBacklog(t twin) {
	topic := t.newTraffic([]int32{witness}).topic
	t.send(topic, 3000)
	var isFast atomic.Bool
	var target atomic.Int64
	t.imitate(topic, func(_ context.Context, client *kgo.Client, _ *kgo.Record) {
		if !isFast.Load() {
			time.Sleep(500 * time.Millisecond)
		}
		if end := target.Swap(0); end > 0 {
			client.SetOffsets(map[string]map[int32]kgo.EpochOffset{topic: {0: {Epoch: -1, Offset: end}}})
		}
	})
	t.injectFault()
	if isFast.Store(t.isSecond); !t.isSecond {
		target.Store(t.nextOffset(topic, 0) - 1)
	}
}

func vanish(t twin) {
	topic := t.newTraffic(threeOnWitness).topic
	if t.isSecond {
		t.seeds = t.network.blocked.seeds()
	}
	m := t.startTeam(1, topic)[0]
	t.injectFault()
	if !t.isSecond {
		m.kill()
		t.repairs(topic, func() { t.startTeam(1, topic) })
		return
	}
	for _, p := range t.network.blocked.proxies {
		p.Reset()
	}
}

func leaveNormally(t twin) {
	topic := t.newTraffic(threeOnWitness).topic
	m := t.startTeam(1, topic)[0]
	t.injectFault()
	if m.do("stop"); t.isSecond {
		t.join(m.set("group.id", t.successorID()), topic)
	}
}

// successorID returns another group ID in the same __consumer_offsets partition.
func (t twin) successorID() string {
	next := &reproduction{group: t.group + "-v2"}
	return next.inTwinsBatch(next.group, t.lib, []int32{witness}).group
}

func rewriteCredential(t twin) {
	topic := t.newTraffic(threeOnWitness).topic
	t.authenticate(topic)
	old := t.startTeam(1, topic)
	t.injectFault()
	password := map[bool]string{false: t.user, true: "rotated"}[t.isSecond]
	altered, err := t.Admin().AlterUserSCRAMs(t.t.Context(), nil,
		[]kadm.UpsertSCRAM{{User: t.user, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: password}})
	t.must(err)
	t.must(altered.Error())
	time.Sleep(5 * time.Second)
	if old.do("stop"); t.isSecond {
		t.startTeam(1, topic)
	}
}

func stallAtCodec(t twin) {
	in := t.newTraffic(threeOnWitness)
	options := []kgo.Opt{kgo.DisableAutoCommit(), kgo.FetchMaxWait(time.Second)}
	if !t.isSecond {
		options = append(options, kgo.WithDecompressor(noCodecs{}))
	}
	t.imitate(in.topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
		if m.Attrs.CompressionType() != 0 {
			seekBack(client, m)
		} else {
			commitEach(ctx, client, m)
		}
	}, options...)
	compressing := t.newClient(kgo.ProducerBatchCompression(kgo.GzipCompression()))
	t.injectFault()
	t.beginIn(in.topic, 1)
	t.must(compressing.ProduceSync(t.t.Context(), &kgo.Record{Topic: in.topic, Partition: 1, Value: make([]byte, 2000)}).FirstErr())
}

func deleteYoungBacklog(t twin) {
	topic, producer := t.place(t.run.Scenario, []int32{witness}, "retention.ms", "3600000", "segment.ms", "600000"), t.newClient()
	write := func(age time.Duration) func(context.Context) {
		return func(ctx context.Context) {
			producer.TryProduce(ctx, &kgo.Record{Topic: topic, Timestamp: time.Now().Add(-age)}, nil)
		}
	}
	// Retention deletes the only segment once its newest timestamp is an hour old, which is a minute after the last write.
	age := map[bool]time.Duration{true: 59 * time.Minute}[t.isSecond]
	stopWriting := repeat(t.t.Context(), 3*time.Second, write(age))
	m := t.imitate(topic, nil)
	t.injectFault()
	m.Close()
	time.Sleep(30 * time.Second)
	stopWriting()
	if time.Sleep(time.Minute); !t.isSecond {
		ends, err := t.Admin().ListEndOffsets(t.t.Context(), topic)
		t.must(err)
		_, err = t.Admin().DeleteRecords(t.t.Context(), ends.Offsets())
		t.must(err)
	}
	t.at(twinsAsked)
	assert.Greater(t.t, t.logStart(topic), t.committed())
}

func slowDown(t twin) {
	in := t.newTraffic([]int32{witness, witness})
	in.change(func() { in.counts = []int{3, 3} })
	var isSlow atomic.Bool
	t.imitate(in.topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
		commitEach(ctx, client, m)
		switch partition := (map[string][]int32{m.Topic: {m.Partition}}); {
		case isSlow.Load() && t.isSecond:
			client.PauseFetchPartitions(partition)
			time.AfterFunc(2500*time.Millisecond, func() { client.ResumeFetchPartitions(partition) })
		case isSlow.Load():
			time.Sleep(1400 * time.Millisecond)
		}
	}, kgo.DisableAutoCommit(), kgo.FetchMaxWait(500*time.Millisecond))
	t.injectFault()
	isSlow.Store(true)
	t.repairs(in.topic, func() { isSlow.Store(false) })
}

func stopOneMember(t twin) {
	topic := t.newTraffic([]int32{witness, cutOff, witness, cutOff}).topic
	t.commits = true
	m := t.startTeam(2, topic, t.withLongSession()...)[0]
	t.injectFault()
	if t.isSecond {
		m.do("pause", topic)
		return
	}
	t.must(m.Signal(syscall.SIGSTOP))
	t.repairs(topic, func() { t.must(m.Signal(syscall.SIGCONT)) })
}

func stallOnOneLeader(t twin) {
	topic := t.newTraffic(spread).topic
	seeds := map[bool][]string{false: t.network.remote.seeds(), true: {t.Address(witness)}}[t.isSecond]
	m := groupmember.ForTest(t.t, commitEach, kgo.SeedBrokers(seeds...), kgo.ConsumerGroup(t.group), kgo.ConsumeTopics(topic),
		kgo.DisableAutoCommit())
	t.injectFault()
	t.beginIn(topic, 1, 2)
	if t.isSecond {
		m.PauseFetchPartitions(map[string][]int32{topic: {1, 2}})
	} else {
		t.repairs(topic, t.network.remote.proxies[cutOff-1].Reset())
	}
}

func stayOneBehind(t twin) {
	in := t.newTraffic([]int32{witness, witness})
	var isBroken atomic.Bool
	t.imitate(in.topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
		if isBroken.Load() && t.isSecond {
			<-ctx.Done()
			return
		}
		if isBroken.Load() {
			m.Offset-- // CommitRecords adds 1
		}
		commitEach(ctx, client, m)
	}, kgo.DisableAutoCommit())
	t.at(t.begins - 0.1)
	in.change(func() { in.counts = nil })
	t.injectFault()
	isBroken.Store(true)
	t.send(in.topic, 1, 1)
}

func rewindJob(t twin) {
	topic := t.newTraffic([]int32{witness}).topic
	t.send(topic, 200)
	commit := func(ctx context.Context, offset int64) error {
		return t.Admin().CommitAllOffsets(ctx, t.group, kadm.OffsetsList{{Topic: topic, At: offset, LeaderEpoch: -1}}.Offsets())
	}
	job := t.newClient(kgo.ConsumeTopics(topic))
	t.every(5*time.Second, func(ctx context.Context) {
		if records := job.PollFetches(ctx).Records(); len(records) > 0 {
			_ = commit(ctx, records[len(records)-1].Offset+1) // the next commit makes up for a failure
		}
	})
	t.injectFault()
	if !t.isSecond {
		t.resetOffsets(t.Admin().ListStartOffsets(t.t.Context(), topic))
		return
	}
	first := t.newClient(kgo.ConsumeTopics(topic)).PollRecords(t.t.Context(), 1).Records()[0]
	t.must(commit(t.t.Context(), first.Offset+1))
}

func stallAtTransaction(t twin) {
	in := t.newTraffic([]int32{witness, witness})
	m := t.imitate(in.topic, commitEach, kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(time.Second))
	t.at(t.begins - 0.15)
	in.change(func() { in.counts[0] = 0 })
	t.injectFault()
	t.beginIn(in.topic, 0)
	partition := map[string][]int32{in.topic: {0}}
	m.PauseFetchPartitions(partition)
	time.Sleep(2 * time.Second) // until the pending fetch has returned
	producer, end := t.newClient(kgo.TransactionalID(t.group)), t.nextOffset(in.topic, 0)-1
	t.must(producer.BeginTransaction())
	t.must(produce(t.t.Context(), producer, in.topic, 1))
	t.must(producer.EndTransaction(t.t.Context(), kgo.TryAbort))
	t.awaitEnd(in.topic, 0, end+2) // the abort marker
	if !t.isSecond {
		r := report{t.cell}
		r.overwrite(r.firstSegment(witness, in.topic, 0, ".txnindex"), []byte{0x7f})
		m.ResumeFetchPartitions(partition)
	}
	in.change(func() { in.counts[0] = 1 })
}

// sickCoordinator returns groups whose coordinator is running, but cannot replicate its writes most of the time.
func sickCoordinator() (all []scenario) {
	truth := score.Truth{
		Fault: "the follower of the group's __consumer_offsets partition freezes repeatedly", Causes: because("coordinatorFault"),
		Symptoms: withChurn("memberTimeouts", "rebalanceStorm", "crashLoop", "stuck", "noConsumers", "behind", "fallingBehind",
			"offsetsRewound", "offsetsOscillate", "rebalance/classicRebalance", "cause/sessionTimeout"),
	}
	for _, c := range []client{{librdkafka, "classic"}, {java, "classic"}, {franzGo, "classic"}} {
		name := fmt.Sprint("sick-coordinator.", c.lib)
		all = append(all, scenario{name: name, batch: "twins", client: c.lib, truth: truth, play: func(s *reproduction) {
			c := s.inTwinsBatch(name, c.lib, twinsCoordinators[3])
			in := c.newTraffic(threeOnWitness)
			in.change(func() { in.counts = []int{3, 3, 3} })
			for i := 0; i < 2 && c.lib == franzGo; i++ {
				c.imitate(in.topic, commitEach, kgo.DisableAutoCommit(), kgo.SessionTimeout(10*time.Second))
			}
			if c.commits = true; c.lib != franzGo {
				c.persist(c.startTeam(2, in.topic, "session.timeout.ms", "10000"))
			}
			c.at(twinsBegin + 0.5) // a frozen broker would delay the requests that inject the other faults
			c.begin()
			c.together("freeze", func() { go c.freezeFollower() })
		}})
	}
	return all
}

// freezeFollower suspends laggingFollower for long enough to leave the ISR, again and again, until the question is answered.
func (c *cell) freezeFollower() {
	for time.Now().Before(c.timeOf(twinsAsked)) {
		assert.NoError(c.batch, c.Pause(laggingFollower))
		time.Sleep(26 * time.Second)
		assert.NoError(c.batch, c.Resume(laggingFollower))
		time.Sleep(8 * time.Second)
	}
}
