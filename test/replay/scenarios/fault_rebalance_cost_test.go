//go:build unix

package scenarios

import (
	"path/filepath"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// These constants define the load: each of 4 partitions receives 10 messages per second, and a member can process 80
// per second.
const (
	costPartitions = 4
	writeEvery     = 100 * time.Millisecond
	workMs         = "12"
)

// These are the error bounds, in milliseconds, that docs/rebalance-cost.md guarantees.
const (
	byRecord  = 1500            // a record or an offset commit marks the start of the pause
	byTimeout = 5000 + byRecord // the pause starts somewhere between two heartbeats
	byCommits = 7000            // the next commit shows that a partition has caught up, and the next lag poll observes it
)

// rebalanceCosts returns rebalances whose cost the members measure. Heartbeat, session and commit intervals keep their defaults,
// because the accuracy of the reported cost depends on them.
func rebalanceCosts() []scenario {
	classic := func(settings ...string) []string { // restores the defaults, which java and librdkafka shorten
		return append(settings, "session.timeout.ms", "45000", "heartbeat.interval.ms", "3000")
	}
	java := func(settings []string) func(*reproduction, string) *member {
		return func(s *reproduction, c string) *member { return s.java(c, settings...).set("max.poll.records", "5") }
	}
	librdkafka := func(settings []string) func(*reproduction, string) *member {
		return func(s *reproduction, c string) *member { return s.librdkafka(c, settings...) }
	}
	franzGo := func(s *reproduction, c string) *member { return s.franzGo(c).do("defaults") }
	const assignor, poll = "partition.assignment.strategy", "max.poll.interval.ms"
	return []scenario{
		{
			name: "joins", batch: "costs", client: "Java, consumer",
			play: measure(java(newProtocol()), (*readers).joins, byRecord),
			truth: score.Truth{
				Fault:  "a member joins",
				Causes: []string{joined}, Clients: []string{"joins-b"},
				Symptoms: []string{"offsetResetApplied"},
			},
		},
		{
			name: "joins-cooperative", batch: "costs", client: "librdkafka, classic, cooperative",
			play: measure(librdkafka(classic(assignor, "cooperative-sticky")), (*readers).joins, byRecord),
			truth: score.Truth{
				Fault:  "a member joins",
				Causes: []string{joined}, Clients: []string{"joins-cooperative-b"},
				Symptoms: []string{followUp, "offsetResetApplied"},
			},
		},
		{
			name: "revokes-slowly", batch: "costs", client: "Java, classic, eager",
			play: measure(java(classic()), (*readers).revokesSlowly, byRecord),
			truth: score.Truth{
				Fault:  "a member takes 12 s to revoke its partitions",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"revokes-slowly-a"},
				Symptoms: []string{joined, preparing, "behind", "offsetResetApplied"},
			},
		},
		{
			name: "leaves", batch: "costs", client: "franz-go, classic, cooperative",
			play: measure(franzGo, (*readers).leaves, byRecord),
			truth: score.Truth{
				Fault:  "a member leaves",
				Causes: []string{left}, Clients: []string{"leaves-b"},
				Symptoms: []string{followUp, "offsetResetApplied"},
			},
		},
		{
			name: "restarts-alone", batch: "costs", client: "librdkafka, consumer",
			play: measure(librdkafka(newProtocol()), (*readers).restarts, byRecord),
			truth: score.Truth{
				Fault:  "the only member restarts",
				Causes: []string{restart}, Clients: []string{"restarts-alone-a"},
				Symptoms: []string{left, joined, "noConsumers", "offsetResetApplied"},
			},
		},
		{
			name: "killed", batch: "costs", client: "Java, consumer",
			play: measure(java(newProtocol()), (*readers).killed, byTimeout),
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-b"},
				Symptoms: []string{left, followUp, "stuck", "behind", "offsetResetApplied"},
			},
		},
		{
			name: "killed-eager", batch: "costs", client: "librdkafka, classic, eager",
			play: measure(librdkafka(classic()), (*readers).killed, byTimeout),
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-eager-b"},
				Symptoms: []string{left, followUp, "stuck", "behind", "offsetResetApplied"},
			},
		},
		{
			name: "killed-cooperative", batch: "costs", client: "franz-go, classic, cooperative",
			play: measure(franzGo, (*readers).killed, byTimeout),
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-cooperative-b"},
				Symptoms: []string{left, followUp, "stuck", "behind", "offsetResetApplied", "cause/membersLost"},
			},
		},
		{
			name: "too-slow", batch: "costs", client: "Java, consumer",
			play: measure(java(newProtocol(poll, "20000")), (*readers).tooSlow, byTimeout),
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"too-slow-b"},
				Symptoms: []string{left, timedOut, joined, restart, "stuck", "behind", "offsetsRewound", "offsetResetApplied"},
			},
		},
		{
			name: "topic-grows", batch: "costs", client: "librdkafka, classic, eager",
			play: measure(librdkafka(classic()), (*readers).grows, byRecord),
			truth: score.Truth{
				Fault:    "partitions are added",
				Causes:   []string{partitionsAdded},
				Symptoms: []string{"partitionsUnassigned", "neverCommitted", "offsetResetApplied"},
			},
		},
	}
}

// measure returns a play function that runs play under load, with members that start creates. within is the error bound
// of the pause, in milliseconds.
func measure(start func(s *reproduction, client string) *member, play func(*readers), within int64) func(*reproduction) {
	return func(s *reproduction) {
		r := &readers{reproduction: s, start: start, orders: s.topic("orders", costPartitions), dir: s.t.TempDir()}
		r.write()
		play(r)
		all, began := r.calm(), s.run.Began.UnixMilli()
		m := all.measure(began)
		s.run.Cost = &score.Cost{
			Partitions: m.partitions, PauseMs: m.pause, PauseErrorMs: within,
			Messages: m.messages, MessagesError: int64(m.partitions) * within / writeEvery.Milliseconds(),
			CatchUpMs: m.caughtUp - m.resumed, CatchUpErrorMs: byCommits,
		}
		s.run.Repeated = new(all.repeated(began))
	}
}

// readers drives the group members of a scenario that measures its cost.
type readers struct {
	*reproduction
	start        func(s *reproduction, client string) *member
	orders, dir  string
	acknowledged sync.Map // acknowledgment time of each message
}

func (r *readers) joins() {
	r.steady("a")
	r.reader("b")
	r.settle(2)
}

func (r *readers) revokesSlowly() {
	r.steady("a").do("revoking", "12000")
	r.reader("b")
	r.settle(2)
}

func (r *readers) leaves() {
	r.steady("a", "b").do("stop")
	r.settle(1)
}

func (r *readers) restarts() {
	a := r.steady("a").do("stop")
	r.settle(0)
	a.do("start", r.orders)
	r.settle(1)
}

func (r *readers) killed() {
	r.steady("a", "b").kill()
	r.settle(1)
}

func (r *readers) tooSlow() {
	r.steady("a", "b").do("busy", "55000")
	r.settle(1)
	r.settle(2)
}

func (r *readers) grows() {
	r.steady("a", "b")
	r.grow(r.orders, costPartitions+2)
	r.awaitAssigned(costPartitions + 2)
}

func (r *readers) reader(name string) *member {
	return r.start(r.reproduction, r.group+"-"+name).do("journal", filepath.Join(r.dir, name), workMs).do("start", r.orders)
}

// steady starts the named members and lets them consume until the group is steady. It then marks the beginning of the
// fault, and returns the last member.
func (r *readers) steady(names ...string) (last *member) {
	for _, name := range names {
		last = r.reader(name)
	}
	r.settle(len(names))
	r.calm()
	r.begin()
	return last
}

// calm waits until the members keep up and a sidecar has had time to see their commits, and returns their journals.
func (r *readers) calm() (all journals) {
	second := time.Tick(time.Second)
	await.True(r.t, "the members keep up", func() bool {
		now := (<-second).UnixMilli()
		all = r.readJournals()
		return all.calm(costPartitions, now-2*byCommits, now)
	})
	time.Sleep(2 * byCommits * time.Millisecond)
	return all
}

// write produces messages in the background until the test ends.
func (r *readers) write() {
	client, err := kgo.NewClient(kgo.SeedBrokers(r.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	r.must(err)
	var writing sync.WaitGroup
	r.t.Cleanup(func() { writing.Wait(); client.Close() })
	writing.Go(func() {
		var timestamp int64
		for tick := time.Tick(writeEvery); r.t.Context().Err() == nil; <-tick {
			// The journals identify a message by its timestamp, and two delayed ticks can arrive in one millisecond.
			timestamp = max(timestamp+1, time.Now().UnixMilli())
			for p := range int32(costPartitions) {
				client.Produce(r.t.Context(), &kgo.Record{Topic: r.orders, Partition: p, Timestamp: time.UnixMilli(timestamp)}, r.acknowledge)
			}
		}
	})
}

// acknowledge records when a message was acknowledged. It ignores errors, because no member consumes a lost message.
func (r *readers) acknowledge(m *kgo.Record, _ error) {
	r.acknowledged.Store(message{m.Partition, m.Timestamp.UnixMilli()}, time.Now().UnixMilli())
}
