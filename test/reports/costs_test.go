//go:build e2e && unix

package reports

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/web/api"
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

// trial is a rebalance scenario in which the group members measure the actual cost.
type trial struct {
	name, client string
	start        func(s *reproduction, client string) *member
	play         func(*readers)
	within       int64
	remedy       string // the setting that `kraftside advise` must recommend
}

func trials() []trial {
	classic := func(settings ...string) []string { // restores the defaults, which TestReports shortens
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
	return []trial{
		{"joins", "Java, consumer", java(newProtocol()), (*readers).joins, byRecord, ""},
		{"joins-cooperative", "librdkafka, classic, cooperative", librdkafka(classic(assignor, "cooperative-sticky")), (*readers).joins, byRecord, ""},
		{"revokes-slowly", "Java, classic, eager", java(classic()), (*readers).revokesSlowly, byRecord, assignor},
		{"leaves", "franz-go, classic, cooperative", franzGo, (*readers).leaves, byRecord, ""},
		{"restarts-alone", "librdkafka, consumer", librdkafka(newProtocol()), (*readers).restarts, byRecord, "group.instance.id"},
		{"killed", "Java, consumer", java(newProtocol()), (*readers).killed, byTimeout, "consumer.session.timeout.ms"},
		{"killed-eager", "librdkafka, classic, eager", librdkafka(classic()), (*readers).killed, byTimeout, "session.timeout.ms"},
		{"killed-cooperative", "franz-go, classic, cooperative", franzGo, (*readers).killed, byTimeout, "session.timeout.ms"},
		{"too-slow", "Java, consumer", java(newProtocol(poll, "20000")), (*readers).tooSlow, byTimeout, poll},
		{"topic-grows", "librdkafka, classic, eager", librdkafka(classic()), (*readers).grows, byRecord, assignor},
	}
}

// readers drives the group members of a running trial.
type readers struct {
	*reproduction
	*trial
	orders, dir  string
	began        int64    // start of the measurement, in Unix milliseconds
	acknowledged sync.Map // acknowledgment time of each message
}

func (r *readers) joins() {
	r.begin("a")
	r.reader("b")
	r.settle(2)
}

func (r *readers) revokesSlowly() {
	r.begin("a").do("revoking", "12000")
	r.reader("b")
	r.settle(2)
}

func (r *readers) leaves() {
	r.begin("a", "b").do("stop")
	r.settle(1)
}

func (r *readers) restarts() {
	a := r.begin("a").do("stop")
	r.settle(0)
	a.do("start", r.orders)
	r.settle(1)
}

func (r *readers) killed() {
	r.begin("a", "b").kill()
	r.settle(1)
}

func (r *readers) tooSlow() {
	r.begin("a", "b").do("busy", "55000")
	r.settle(1)
	r.settle(2)
}

func (r *readers) grows() {
	r.begin("a", "b")
	g, err := r.now()
	r.must(err)
	r.grow(r.orders, costPartitions+2)
	r.reach(g.Epoch + 1)
}

func (r *readers) reader(name string) *member {
	return r.trial.start(r.reproduction, r.group+"-"+name).do("journal", filepath.Join(r.dir, name), workMs).do("start", r.orders)
}

// begin starts the named members and lets them consume until the group is steady. It then starts the measurement and
// returns the last member.
func (r *readers) begin(names ...string) (last *member) {
	for _, name := range names {
		last = r.reader(name)
	}
	r.settle(len(names))
	r.calm()
	// Otherwise the last commit would date from when the group was lagging, which would lower the bar for catching up.
	r.told()
	r.began = time.Now().UnixMilli()
	return last
}

// calm waits until the members have kept up for long enough that the sidecar has seen their commits, and returns their
// journals.
func (r *readers) calm() (all journals) {
	second := time.Tick(time.Second)
	await.True(r.t, "the members keep up", func() bool {
		now := (<-second).UnixMilli()
		all = r.readJournals()
		return all.calm(costPartitions, now-2*byCommits, now)
	})
	return all
}

// write produces messages in the background until the test ends.
func (r *readers) write() {
	client, err := kgo.NewClient(kgo.SeedBrokers(r.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	r.must(err)
	var writing sync.WaitGroup
	r.t.Cleanup(func() { writing.Wait(); client.Close() })
	writing.Go(func() {
		for tick := time.Tick(writeEvery); r.t.Context().Err() == nil; <-tick {
			for p := range int32(costPartitions) {
				client.Produce(r.t.Context(), &kgo.Record{Topic: r.orders, Partition: p}, r.acknowledge)
			}
		}
	})
}

// acknowledge records when a message was acknowledged. It ignores errors, because no member consumes a lost message.
func (r *readers) acknowledge(m *kgo.Record, _ error) {
	r.acknowledged.Store(message{m.Partition, m.Timestamp.UnixMilli()}, time.Now().UnixMilli())
}

// told waits until `kraftside explain` reports that the group has caught up, and returns the cost of the latest
// rebalance episode.
func (r *readers) told() (c *api.Cost) {
	second := time.Tick(time.Second)
	await.Until(r.t, "explain reports that the group has caught up", func() error {
		<-second
		var said struct{ Episodes []api.Episode }
		r.must(json.Unmarshal([]byte(r.explain("--server", r.server, "-o", "json")), &said))
		if c = said.Episodes[0].Cost; c.Recovery != nil && c.Recovery.At == nil {
			return errors.New("the group is still catching up")
		}
		return nil
	})
	return c
}

// compare checks the reported cost against the measured cost, and returns both as a Markdown table row.
func (r *readers) compare() string {
	t, m, c := r.t, r.calm().measure(r.began), r.told()
	advice, err := exec.CommandContext(t.Context(), r.program, "advise", r.group, "--server", r.server).CombinedOutput()
	require.NoError(t, err, "%s", advice)
	t.Logf("%s\n%s", r.explain("--server", r.server, "--last", "2"), advice)
	if r.remedy == "" {
		assert.Contains(t, string(advice), "no setting")
	} else {
		assert.Contains(t, string(advice), " "+r.remedy)
	}
	var grew, after int64
	if c.Recovery != nil {
		assert.Equal(t, "caughtUp", c.Recovery.State)
		grew, after = c.Recovery.Messages, *c.Recovery.AfterMs
	}
	assert.Equal(t, m.partitions, c.Partitions, "partitions")
	assert.InDelta(t, m.pause, c.LongestMs, float64(r.within), "the longest pause")
	assert.InDelta(t, m.messages, grew, float64(int64(m.partitions)*r.within/writeEvery.Milliseconds()), "messages")
	assert.InDelta(t, m.caughtUp-m.resumed, after, byCommits, "time to catch up")
	s := func(ms int64) float64 { return float64(ms) / 1000 }
	return fmt.Sprintf("| %s | %s | %d / %d | %.1f / %.1f | %.1f | %d / %d | %.1f / %.1f |\n", r.name, r.client,
		m.partitions, c.Partitions, s(m.pause), s(c.LongestMs), s(m.gap), m.messages, grew, s(m.caughtUp-m.resumed), s(after))
}

// TestCosts checks the rebalance cost that `kraftside explain` reports against the members' journals. Heartbeat,
// session and commit intervals keep their defaults, because the accuracy depends on them.
func TestCosts(t *testing.T) {
	s := newTestCluster(t, map[string]string{"group.consumer.heartbeat.interval.ms": "5000", "group.consumer.session.timeout.ms": "45000"})
	rows := make([]string, len(trials()))
	t.Run("all", func(t *testing.T) {
		for i, one := range trials() {
			t.Run(one.name, func(t *testing.T) {
				t.Parallel()
				r := &readers{reproduction: &reproduction{testCluster: s, t: t, group: one.name}, trial: &one, dir: t.TempDir()}
				r.orders = r.topic("orders", costPartitions)
				r.write()
				one.play(r)
				rows[i] = r.compare()
			})
		}
	})
	t.Log("measured / by explain\n| rebalance | client, protocol | partitions | longest pause, s | between two messages, s | lag grew by | caught up after, s |\n|---|---|---|---|---|---|---|\n" + strings.Join(rows, ""))
}
