//go:build e2e && unix

package e2e

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/topichash"
)

// group is a Kafka group whose members are real clients.
type group struct {
	w      *world
	kind   groups.Type
	id     string
	topics []string    // covered by its hash, including nonexistent ones
	leave  func()      // stops the members; nil if there are none
	client *kgo.Client // nil if the member is a separate process
}

// consumers starts a consumer group with one member.
func (w *world) consumers(id string, topics []string, options ...kgo.Opt) *group {
	return w.join(groups.Consumer, id, topics, append([]kgo.Opt{
		kgo.ConsumerGroup(id), kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer()), kgo.ConsumeTopics(topics...),
	}, options...))
}

// regexConsumers starts a consumer group with one member that subscribes to a regex.
func (w *world) regexConsumers(id, expression string, topics []string) *group {
	return w.join(groups.Consumer, id, topics, []kgo.Opt{
		kgo.ConsumerGroup(id), kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer()), kgo.ConsumeRegex(), kgo.ConsumeTopics(expression),
	})
}

// shares starts a share group with one member.
func (w *world) shares(id string, topics []string) *group {
	return w.join(groups.Share, id, topics, []kgo.Opt{kgo.ShareGroup(id), kgo.ConsumeTopics(topics...)})
}

// join configures a short session timeout for the group and starts a member.
func (w *world) join(kind groups.Type, id string, topics []string, options []kgo.Opt) *group {
	w.configureGroup(w.t, kind.String(), id)
	return w.connect(w.t, kind, id, topics, options)
}

// connect starts a member. It polls until it leaves.
func (w *world) connect(t testing.TB, kind groups.Type, id string, topics []string, options []kgo.Opt) *group {
	m, err := groupmember.Start(nil, append([]kgo.Opt{
		kgo.SeedBrokers(w.Bootstrap()...), kgo.ClientID("member-of-" + id),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.MetadataMaxAge(2 * time.Second),
		kgo.FetchMaxWait(time.Second), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()),
	}, options...)...)
	require.NoError(t, err)
	g := &group{w: w, kind: kind, id: id, topics: topics, client: m.Client, leave: m.Close}
	t.Cleanup(g.end)
	return g
}

// streams starts a streams group with one member that copies its source topics to the sink topic.
func (w *world) streams(id, sink string, sources ...string) *group {
	return w.joinStreams(id, realkafka.Pass, sources, sink, sources...)
}

// counting starts a streams group with one member that runs a count aggregation. The group's hash also covers two
// internal topics.
func (w *world) counting(id, sink, source string) *group {
	return w.joinStreams(id, realkafka.Count, []string{source, id + "-by-value-repartition", id + "-count-changelog"}, sink, source)
}

func (w *world) joinStreams(id string, topology realkafka.Topology, topics []string, sink string, sources ...string) *group {
	t := w.t
	w.configureGroup(t, "streams", id)
	m, err := w.NewStreamsMember(context.WithoutCancel(t.Context()), id, id+"-client")
	require.NoError(t, err)
	require.NoError(t, m.Start(topology, sink, sources...))
	g := &group{w: w, kind: groups.Streams, id: id, topics: topics}
	g.leave = func() {
		if err := m.Stop(); err != nil {
			t.Errorf("stop the member of %s: %v", id, err)
		}
	}
	t.Cleanup(g.end)
	return g
}

// end makes all members leave the group.
func (g *group) end() {
	if g.leave != nil {
		g.leave()
		g.leave = nil
	}
}

// settled waits until the broker's log, the sidecar and Kafka's own classes agree on the group's hash, the verdict is
// "match", and no further epoch bump is expected. It returns the stored hash.
func (g *group) settled(t testing.TB) storedHash {
	t.Helper()
	var last storedHash
	m := g.w.all.now(g.id)
	eventually(t, "hashes of group "+g.id+" agree", func() (err error) {
		if last, err = g.agrees(t, topichash.Match); err == nil {
			err = g.quiescent(t)
		}
		return g.explain(err, m)
	})
	return last
}

// agrees returns an error unless the sidecar shows the hash that the broker stored, computes the same hash as Kafka's
// own classes, and reports the given verdict.
func (g *group) agrees(t testing.TB, verdict topichash.Verdict) (storedHash, error) {
	stored, ok := g.w.log.newest(g.id)
	if !ok {
		return stored, errors.New("the broker stored no hash")
	}
	want, err := g.w.expected(within(t), g.topics)
	if err != nil {
		return stored, err
	}
	return stored, g.w.try(t, stored.check(want, verdict))
}

// check returns a check that a sidecar shows the stored hash s, the computed hash and the given verdict.
func (s storedHash) check(computed int64, verdict topichash.Verdict) check {
	return check{Hash: &hashCheck{Group: s.Group, Epoch: s.Epoch, Offset: s.Offset, Stored: s.Hash, Computed: computed, Verdict: verdict}}
}

// quiescent returns an error if the group is still rebalancing or is about to.
func (g *group) quiescent(t testing.TB) error {
	shown, ok := g.w.all.View().Group(g.id)
	switch {
	case !ok:
		return errors.New("the sidecar does not show the group")
	case shown.State != groups.Stable && shown.State != groups.Empty:
		return fmt.Errorf("the group is %s", shown.State)
	case g.kind != groups.Share || len(shown.Members) == 0:
		return nil
	}
	// A share group's epoch is bumped again once its partitions' state is initialized.
	topics, err := g.w.admin.ListTopics(within(t), g.topics...)
	if err != nil {
		return err
	}
	want := 0
	for _, topic := range topics {
		want += len(topic.Partitions)
	}
	if initialized, target := count(shown.Share.Initialized), count(shown.Members[0].Target); initialized != want || target != want {
		return fmt.Errorf("of %d partitions, %d are initialized and %d are assigned", want, initialized, target)
	}
	return nil
}

func count(partitions []groups.TopicPartitions) (n int) {
	for _, p := range partitions {
		n += len(p.Partitions)
	}
	return n
}

// bump calls event, which must change the hash of every group in all, and waits until the stored and computed hashes
// agree again. In the meantime, every verdict must be "match" or be listed in allowed, and at least one verdict must
// differ from "match".
func bump(t testing.TB, all []*group, allowed []topichash.Verdict, event func()) {
	t.Helper()
	before, marks := settleAll(t, all)
	event()
	seen := map[topichash.Verdict]bool{}
	for i, g := range all {
		for _, v := range g.bumped(t, before[i], marks[i], allowed) {
			seen[v] = true
		}
	}
	if len(all) > 1 { // with one group, the verdict may be too brief to be sampled
		require.NotEmpty(t, seen, "verdicts between two matches")
	}
}

func settleAll(t testing.TB, all []*group) ([]storedHash, []mark) {
	t.Helper()
	before, marks := make([]storedHash, len(all)), make([]mark, len(all))
	for i, g := range all {
		before[i] = g.settled(t)
		marks[i] = g.w.all.now(g.id)
	}
	return before, marks
}

// bumped waits until the group's hash differs from before, and returns the verdicts other than "match" that the group
// has had since mark m.
func (g *group) bumped(t testing.TB, before storedHash, m mark, allowed []topichash.Verdict) []topichash.Verdict {
	t.Helper()
	eventually(t, "group "+g.id+" bumps its epoch", func() error {
		now, err := g.agrees(t, topichash.Match)
		if err == nil && now.Hash == before.Hash {
			err = fmt.Errorf("the hash is still %d", now.Hash)
		}
		if err == nil && now.Epoch <= before.Epoch {
			err = fmt.Errorf("epoch %d after %d", now.Epoch, before.Epoch)
		}
		return g.explain(err, m)
	})
	g.w.require(t, check{Verdicts: &verdictsCheck{
		Group: g.id, Since: g.w.all.timeOf(g.id, m), Allowed: append([]topichash.Verdict{topichash.Match}, allowed...),
		Bumped: true, HashDropped: g.kind == groups.Streams && g.w.is("4.1"),
	}})
	var others []topichash.Verdict
	for _, s := range g.w.all.since(g.id, m) {
		if s.answer.Verdict != topichash.Match {
			others = append(others, s.answer.Verdict)
		}
	}
	return others
}

// explain annotates err with the group's stored hashes and sampled verdicts.
func (g *group) explain(err error, m mark) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w\nstored: %v\nthe sidecar showed:\n%s", err, g.w.log.of(g.id), g.w.all.text(g.id, m))
}

// keepHash runs an event that must not change any group's hash or epoch, and then waits for a few heartbeats. The
// verdict must be "match" throughout.
func keepHash(t testing.TB, all []*group, event func()) {
	t.Helper()
	before, marks := settleAll(t, all)
	event()
	all[0].w.all.awaitCaughtUp(t)
	throughout(t, 3*heartbeat, "no group epoch is bumped", func() error { return unmoved(all, before) })
	for i, g := range all {
		require.Equal(t, before[i], g.settled(t))
		g.w.require(t, check{Verdicts: &verdictsCheck{
			Group: g.id, Since: g.w.all.timeOf(g.id, marks[i]), Allowed: []topichash.Verdict{topichash.Match},
		}})
	}
}

// unmoved returns an error if any group in all has stored a new hash since its entry in before was taken.
func unmoved(all []*group, before []storedHash) error {
	for i, g := range all {
		if now, _ := g.w.log.newest(g.id); now != before[i] {
			return fmt.Errorf("the broker stored %s after %s", now, before[i])
		}
	}
	return nil
}

var (
	onlyPending    = []topichash.Verdict{topichash.Pending}
	pendingOrStale = []topichash.Verdict{topichash.Pending, topichash.Stale}
)

// idIn returns a group ID that maps to the given __consumer_offsets partition.
func idIn(partition int32, prefix string) string {
	for i := 0; ; i++ {
		id := fmt.Sprintf("%s-%d", prefix, i)
		if partitionOf(id) == partition {
			return id
		}
	}
}
