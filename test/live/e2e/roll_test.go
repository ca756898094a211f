//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestRoll performs a rolling upgrade from Kafka 4.0 and rolls it back. The sidecar's predictions must come true, and
// it must explain each rebalance.
func TestRoll(t *testing.T) {
	parallel(t)
	if slices.Contains(versions(t), "4.0.2") {
		r := newRoll(t, "4.0.2", 2)
		r.join()
		r.up(jvm.Newest)
		r.newTypes()
		r.down("4.0.2")
	}
}

// TestStreamsUpgraded covers an upgrade from Kafka 4.1, which does not record that a topology is valid. Later Kafka
// versions see the validation as a change.
func TestStreamsUpgraded(t *testing.T) {
	parallel(t)
	if slices.Contains(versions(t), "4.1.2") {
		r := newRoll(t, "4.1.2", 1)
		r.create(t, "orders", []int32{1})
		r.awaitApplied(t)
		r.beatAll(t, []*autoMember{{kind: groups.Streams, id: "streams", topics: []string{"orders"}}})
		r.awaitStable("streams")
		r.requireOnce(`{"kind":"upgrade","from":"4.1"}`, "streams")
		require.NoError(t, r.Upgrade(jvm.Newest))
		r.requireCauses("streams", "topologyValidated: broker 1 became the coordinator")
	}
}

// roll is a cluster that is undergoing a rolling upgrade or downgrade.
type roll struct {
	*stage
	t           *testing.T
	autoMembers *autoMembers
	ids         []string // consumer groups, one per __consumer_offsets partition
	classic     string
	checked     map[string]int // number of rebalances already checked, by group
}

func newRoll(t *testing.T, version string, brokers int) *roll {
	return &roll{t: t, checked: map[string]int{}, stage: newStage(newWorld(t, realkafka.Config{
		Version: version, Controllers: 1, Brokers: brokers,
		// No member may time out while a broker restarts.
		Properties: map[string]string{"group.consumer.session.timeout.ms": "60000", "group.streams.session.timeout.ms": "60000"},
	}).recordAs("roll"))}
}

// join starts groups of the types that Kafka 4.0 supports.
func (r *roll) join() {
	t := r.t
	r.create(t, "orders", []int32{1, 2}, []int32{2, 1})
	r.awaitApplied(t)
	var all []*autoMember
	for p := range int32(offsetsPartitions) {
		r.ids = append(r.ids, idIn(p, "consumer"))
		all = append(all, &autoMember{kind: groups.Consumer, id: r.ids[p], topics: []string{"orders"}})
	}
	r.autoMembers = r.beatAll(t, all)
	r.classic = idIn(1, "classic")
	r.connect(t, groups.Classic, r.classic, []string{"orders"}, []kgo.Opt{
		kgo.ConsumerGroup(r.classic), kgo.Balancers(kgo.RangeBalancer()), kgo.ConsumeTopics("orders"), kgo.SessionTimeout(longSession),
	})
	r.inSync()
	for _, id := range append(r.ids, r.classic) {
		r.awaitStable(id)
	}
}

// awaitStable waits until a group has its partitions and the sidecar reports the rebalance that assigned them.
func (r *roll) awaitStable(id string) {
	r.t.Helper()
	eventually(r.t, "group "+id+" has its partitions", func() error {
		shown, ok := r.all.View().Group(id)
		if !ok || shown.State != groups.Stable || shown.Type == groups.Consumer && count(shown.Members[0].Target) != 2 {
			return errors.New("not yet")
		}
		all := rebalances(r.t, r.all.Address(), id)
		if r.checked[id] = len(all); len(all) == 0 || all[len(all)-1].Epoch != shown.Epoch {
			return errors.New("the rebalance that assigned the partitions is not reported yet")
		}
		return nil
	})
}

// inSync waits until both brokers can coordinate each group.
func (r *roll) inSync() {
	r.t.Helper()
	for p := range int32(offsetsPartitions) {
		r.awaitReplicas(r.t, p)
	}
}

// restart restarts a broker on the given Kafka version.
func (r *roll) restart(id int32, version string) {
	r.t.Helper()
	require.NoError(r.t, r.Release(id, version))
	require.NoError(r.t, r.StopBroker(id))
	require.NoError(r.t, r.StartBroker(id))
	r.inSync()
	pause(r.t, 3*heartbeat) // let any resulting rebalances happen
}

// up upgrades the cluster to the given Kafka version. Midway, it moves the first group's coordinator to the upgraded
// broker and back.
func (r *roll) up(to string) {
	r.requireOnce(`{"kind":"upgrade","from":"4.0"}`, r.ids...)
	require.NoError(r.t, r.Release(3001, to))
	require.NoError(r.t, r.StopController(3001))
	require.NoError(r.t, r.StartController(3001))
	r.restart(1, to)
	for _, id := range append(r.ids, r.classic) {
		r.requireCauses(id) // broker 2, still on the old release, coordinates them all
	}

	r.requireOnce(`{"kind":"moveCoordinator","partition":0,"broker":1}`, r.ids[0])
	r.coordinateAt(r.t, 0, 1, r.BrokerIDs())
	r.requireCauses(r.ids[0], "firstHash: the coordinator moved from broker 2 to broker 1")
	r.requireOnce(`{"kind":"moveCoordinator","partition":0,"broker":2}`, r.ids[0])
	r.coordinateAt(r.t, 0, 2, r.BrokerIDs())
	r.requireCauses(r.ids[0], "noHash: the coordinator moved from broker 1 to broker 2")

	r.restart(2, to)
	for _, id := range r.ids {
		r.requireCauses(id, "firstHash: the coordinator moved from broker 2 to broker 1")
	}
	r.requireCauses(r.classic)
	r.requireOnce(`{"kind":"downgrade","to":"4.0"}`, r.ids...)
}

// newTypes starts groups of types that Kafka 4.0 does not support, and checks that they block a downgrade.
func (r *roll) newTypes() {
	r.setFeatures(1)
	r.beatAll(r.t, []*autoMember{
		{kind: groups.Streams, id: idIn(2, "streams"), topics: []string{"orders"}}, {kind: groups.Share, id: idIn(3, "share"), topics: []string{"orders"}},
	})
	for _, id := range []string{idIn(2, "streams"), idIn(3, "share")} {
		eventually(r.t, "group "+id+" has a hash", func() error {
			if stored, ok := r.log.newest(id); !ok || stored.Hash == 0 {
				return errors.New("no hash is stored")
			}
			return nil
		})
	}
	for _, reason := range []string{"topic __share_group_state exists", "downgrade --feature share.version=0 --feature streams.version=0"} {
		r.awaitCheck(r.t, "a downgrade is refused because "+reason,
			check{Refusal: &refusalCheck{Plan: []byte(`[{"kind":"downgrade","to":"4.0"}]`), Reason: reason}})
	}
	r.setFeatures(0)
}

// setFeatures enables share and streams groups at level 1, or disables them at level 0.
func (r *roll) setFeatures(level int16) {
	r.t.Helper()
	upgradeOrSafeDowngrade := int8(2 - level)
	done, err := r.admin.UpdateFeatures(within(r.t), false,
		kadm.FeatureUpdate{Feature: "share.version", MaxVersionLevel: level, UpgradeType: upgradeOrSafeDowngrade},
		kadm.FeatureUpdate{Feature: "streams.version", MaxVersionLevel: level, UpgradeType: upgradeOrSafeDowngrade})
	require.NoError(r.t, err)
	require.NoError(r.t, done.Error())
}

// down downgrades the brokers even though a share group has existed. The coordinator for that group's partition fails
// to load.
func (r *roll) down(to string) {
	r.restart(2, to)
	r.restart(1, to)
	for _, id := range r.ids[:3] {
		r.requireCauses(id, "noHash: the coordinator moved from broker 1 to broker 2")
	}
	r.requireCauses(r.classic)
	require.ErrorIs(r.t, r.autoMembers.problem(r.ids[3]), kerr.NotCoordinator)
	r.requireCauses(r.ids[3])
	require.Empty(r.t, r.autoMembers.rejoined())
}

// requireOnce checks that a change is predicted to bump the epoch of exactly these groups, once each.
func (r *roll) requireOnce(change string, ids ...string) {
	r.t.Helper()
	r.all.awaitCaughtUp(r.t)
	r.require(r.t, check{BumpsOnce: &bumpsOnceCheck{Plan: []byte("[" + change + "]"), Groups: ids}})
}

// requireCauses checks the causes and triggers of a group's rebalances since the previous check.
func (r *roll) requireCauses(id string, want ...string) {
	r.t.Helper()
	eventually(r.t, fmt.Sprintf("%d rebalances of %s are explained", len(want), id), func() error {
		all := rebalances(r.t, r.all.Address(), id)[r.checked[id]:]
		if len(all) < len(want) || !settled(all) {
			return fmt.Errorf("got %d rebalances", len(all))
		}
		return nil
	})
	r.require(r.t, check{Triggers: &triggersCheck{groupSince{id, r.checked[id]}, want}})
	r.checked[id] += len(want)
}
