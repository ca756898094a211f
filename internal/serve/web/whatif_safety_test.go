package web

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const gib = 1 << 30

// safetyCase is a plan for four brokers, of which 1 to 3 have the partition orders-0 of 10 GiB, and each has a sidecar.
type safetyCase struct {
	plan string
	// isr and minISR describe orders-0. By default, all replicas are in sync, and two must be.
	isr, minISR string
	records     []string
	// free lists the GiB that are available on each 100 GiB volume of broker 4. The default is one with 50.
	free []int64
	// change modifies the running sidecars.
	change func(*scenario)

	verdict, check, reason, cost string
}

func (c safetyCase) predict(t *testing.T) api.Whatif[api.Prediction] {
	s := manySidecars(t, 4, func(id kafka.NodeID, o *Options) {
		o.AccessLevel = func() *api.Access { return &api.Access{ZooKeeper: true} } // withVoters adds a quorum
		o.PartitionSizes = func(_ context.Context, v *pipeline.View, partitions []lag.Partition) (map[lag.Partition]int64, string) {
			sizes := make(map[lag.Partition]int64)
			var state image.Partition
			for _, p := range partitions {
				if topic, _ := v.Image.Topics().ByName(p.Topic); topic.Partition(p.Number, &state) && state.Leader == id {
					sizes[p] = 10 * gib
				}
			}
			return sizes, ""
		}
		o.Disks = func(context.Context, kafka.NodeID) *readings.Disks {
			d := new(readings.Disks)
			for _, free := range c.free {
				d.Dirs = append(d.Dirs, readings.Disk{Total: 100 * gib, Available: free * gib})
			}
			if c.free == nil {
				d.Dirs = []readings.Disk{{Total: 100 * gib, Available: 50 * gib}}
			}
			return d
		}
	})
	s.metadata(`TopicRecord {"name":"orders","topicId":"$1"}`,
		fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2,3],"isr":[%s],"leader":1}`, cmp.Or(c.isr, "1,2,3")),
		topicConfig("orders", "min.insync.replicas", cmp.Or(c.minISR, "2")), topicConfig(kafka.OffsetsTopic, "min.insync.replicas", "1"))
	for id := 1; id <= 4; id++ { // a second replica lets each coordinator move
		s.metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":-1}`, id),
			fmt.Sprintf(`PartitionChangeRecord {"topicId":"$9","partitionId":%d,"replicas":[%d,%d],"isr":[%[2]d,%[3]d]}`, id-1, id, id%4+1))
	}
	for _, id := range []string{"a", "b", "c", "d"} { // one for each partition, which is loading until it has a record
		s.groups(groups.PartitionFor(id, 4), fmt.Sprintf(`1 {"group":%q,"topic":"other","partition":0} {"offset":5}`, id))
	}
	if c.records != nil {
		s.metadata(c.records...)
	}
	if c.change != nil {
		c.change(s)
	}
	return decode[api.Whatif[api.Prediction]](t, s.sidecars[2].post("/v1/whatif", c.plan))
}

func topicConfig(topic, name, value string) string {
	return fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":%q,"value":%q}`, topic, name, value)
}

// controller registers a controller whose highest metadata.version is level.
func controller(level int) []string {
	return []string{fmt.Sprintf(`RegisterControllerRecord {"controllerId":3000,"features":[{"name":"metadata.version","maxSupportedVersion":%d}]}`, level)}
}

func setting(name, value string) string {
	return fmt.Sprintf(`[{"kind":"setConfig","topic":"orders","name":%q,"value":%q}]`, name, value)
}

func reassigning(replicas, throttle string) string {
	return `[{"kind":"reassign","throttle":` + throttle + `,"plan":{"partitions":[{"topic":"orders","partition":0,"replicas":[` + replicas + `]}]}}]`
}

func respondWith(broker kafka.NodeID, status int, body string) func(*scenario) {
	return func(s *scenario) {
		s.sidecars[broker].faulty = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		})
	}
}

// withVoters makes brokers 1 to 3 the voters, all of which have just fetched.
func withVoters(s *scenario) {
	s.each(func(c *sidecar) {
		c.server.o.AccessLevel = nil
		c.SetReplication([]metadatalog.Replication{{Voter: 1}, {Voter: 2}, {Voter: 3}})
	})
}

func TestSafety(t *testing.T) {
	const (
		restart      = `[{"kind":"restartBroker","broker":1}]`
		grow         = `[{"kind":"addPartitions","topic":"orders","partitions":2}]`
		fenced       = `BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":1}`
		restartTwo   = `[{"kind":"restartBroker","broker":3},{"kind":"restartBroker","broker":1}]`
		restartStale = `[{"kind":"restartBroker","broker":2}]`
	)
	unclean := topicConfig("orders", "unclean.leader.election.enable", "true")
	throttled := []string{
		topicConfig("orders", "follower.replication.throttled.replicas", "*"),
		`ConfigRecord {"resourceType":4,"resourceName":"3","name":"follower.replication.throttled.rate","value":"1"}`,
	}
	otherMove := []string{`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[4,1,2],"isr":[1,2],"addingReplicas":[4],"leader":1}`}
	offline := []string{
		`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[],"eligibleLeaderReplicas":[1],"lastKnownElr":[1],"leader":-1}`,
		`PartitionChangeRecord {"topicId":"$9","partitionId":0,"replicas":[3,4],"isr":[3,4],"leader":3}`,
		`PartitionChangeRecord {"topicId":"$9","partitionId":1,"replicas":[3,4],"isr":[3,4],"leader":3}`,
		`PartitionChangeRecord {"topicId":"$9","partitionId":3,"replicas":[4,3],"isr":[4,3]}`,
		fmt.Sprintf(fenced, 1), fmt.Sprintf(fenced, 2),
	}
	move, isDown := reassigning("1,2,4", "0"), respondWith(4, http.StatusServiceUnavailable, "")
	for name, c := range map[string]safetyCase{
		"a restart":                   {plan: restart, verdict: "safe", reason: "causes no outage"},
		"a restart without a sidecar": {plan: restart, change: isDown, verdict: "safe"},
		"two restarts": {
			plan: `[{"kind":"restartBroker","broker":1},{"kind":"restartBroker","broker":2}]`, verdict: "safe", reason: "if each broker is in sync again",
		},
		"a restart at min.insync.replicas": {plan: restart, isr: "1,2", verdict: "unsafe", check: "availability", reason: "This affects orders-0."},
		"a restart that leaves one copy":   {plan: restart, isr: "1,2", minISR: "1", verdict: "unsafe", check: "redundancy"},
		"a restart of the lagging replica": {plan: `[{"kind":"restartBroker","broker":3}]`, isr: "1,2", verdict: "safe"},
		"a restart of a broker that is down": {
			plan: `[{"kind":"restartBroker","broker":4}]`, records: []string{fmt.Sprintf(fenced, 4)},
			verdict: "safe", reason: "Broker 4 is already down. The change causes no further outage",
		},
		"a restart with hidden topics": {
			plan: restart, verdict: "unknown", check: "data",
			change: func(s *scenario) {
				s.sidecars[2].server.o.AccessLevel = func() *api.Access { return &api.Access{ZooKeeper: true, Hidden: []string{"topics"}} }
			},
		},
		"a restart with unknown voters": {
			plan: restart, verdict: "unknown", check: "quorum",
			change: func(s *scenario) { s.each(func(c *sidecar) { c.server.o.AccessLevel = nil }) },
		},
		"a restart while all voters run": {plan: restart, change: withVoters, verdict: "safe"},
		"a restart just after a voter's exit": {
			plan: restart, minISR: "1", records: []string{fmt.Sprintf(fenced, 3)}, change: withVoters,
			verdict: "unknown", check: "quorum", reason: "depends on controller 3, whose broker is down",
		},
		"a restart after the lagging replica has restarted": {
			plan: `[{"kind":"restartBroker","broker":3},{"kind":"restartBroker","broker":1}]`, isr: "1,2", minISR: "1",
			verdict: "unknown", check: "redundancy", reason: "A restart may not bring broker 3 back in sync",
		},
		"a restart after a throttled replica has restarted": {
			plan: restartTwo, isr: "1,2", records: throttled, verdict: "unknown", check: "availability",
		},
		"a restart after a long-throttled replica has restarted": {
			plan: restartTwo, records: throttled, verdict: "unsafe", check: "availability", reason: "has kept broker 3 out of sync for 6 min",
			change: func(s *scenario) {
				s.metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1,2]}`)
				s.each(func(c *sidecar) { c.Wait(6 * time.Minute) })
				s.metadata(`NoOpRecord {}`)
			},
		},
		"two restarts after a throttled move": {
			plan: strings.TrimSuffix(reassigning("1,3,4", "1000"), "]") + "," + restartTwo[1:], verdict: "unknown", reason: "throttle",
		},
		"a move and a restart": {
			plan: strings.TrimSuffix(move, "]") + "," + restart[1:], verdict: "safe", reason: "if each reassignment has finished",
		},
		"restarting a fenced voter that the majority needs": {
			plan: `[{"kind":"restartBroker","broker":3}]`, records: []string{fmt.Sprintf(fenced, 2), fmt.Sprintf(fenced, 3)}, change: withVoters,
			verdict: "unknown", check: "quorum",
		},
		"unregistering an eligible replica of an offline partition": {
			plan: `[{"kind":"unregisterBroker","broker":2}]`, minISR: "1", verdict: "unknown", check: "messages",
			records: append(slices.Clone(offline), `PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[1,2,3],"eligibleLeaderReplicas":[1,2]}`),
		},
		"unregistering the last running follower": {
			plan: `[{"kind":"unregisterBroker","broker":2}]`, verdict: "unknown", check: "availability", reason: "too few running replicas",
			records: slices.Concat(offline[1:4], []string{
				`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[3],"leader":3}`, fmt.Sprintf(fenced, 1),
			}),
		},
		"unregistering the destination of a move": {
			plan: `[{"kind":"unregisterBroker","broker":2}]`, verdict: "unknown", check: "completion", reason: "cannot finish",
			records: slices.Concat(offline[1:4], []string{
				`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1,3],"addingReplicas":[2]}`, fmt.Sprintf(fenced, 2),
			}),
		},
		"reducing a degraded partition to one replica": {plan: reassigning("1", "0"), isr: "1", minISR: "1", verdict: "unsafe", check: "redundancy"},
		"two restarts under a leftover throttle": {
			plan: restartTwo, records: throttled, verdict: "unknown", check: "availability", reason: "throttle may keep broker 3 from catching up",
		},
		"one restart under a leftover throttle": {plan: `[{"kind":"restartBroker","broker":3}]`, records: throttled, verdict: "safe"},
		"a restart that causes an unclean election": {
			plan: restart, isr: "1", minISR: "1", records: []string{unclean}, verdict: "unsafe", check: "messages", reason: "messages will be lost",
		},
		"starting a stale replica":                       {plan: restartStale, records: slices.Concat(offline, []string{unclean}), verdict: "unsafe", check: "messages"},
		"starting a stale replica with unknown settings": {plan: restartStale, records: offline, verdict: "unknown", check: "messages"},
		"starting the last copy":                         {plan: restart, records: offline, verdict: "safe"},
		"unregistering the last copy": {
			plan: `[{"kind":"unregisterBroker","broker":1}]`, records: offline,
			verdict: "unsafe", check: "messages", reason: "Broker 1 has the only complete copy of 1 partition",
		},
		"retiring a voter": {
			plan: `[{"kind":"unregisterBroker","broker":3}]`, change: withVoters, verdict: "unsafe", check: "quorum", reason: "with 2 of 3 voters",
		},
		"a restart that leaves an eligible replica": {
			plan: restart, records: []string{`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1],"eligibleLeaderReplicas":[2]}`},
			verdict: "unknown", check: "messages", reason: "Broker 1 may have acknowledged messages",
		},
		"a restart after a reordering": {
			plan: strings.TrimSuffix(reassigning("2,1,3", "0"), "]") + `,{"kind":"restartBroker","broker":1}]`, isr: "1,2", minISR: "1",
			verdict: "unsafe", check: "redundancy",
		},
		"unregistering one of two replicas": {
			plan: `[{"kind":"unregisterBroker","broker":3}]`, verdict: "unsafe", check: "redundancy", reason: "affects __consumer_offsets 1-2.",
		},
		"a reduction that keeps a lagging replica": {plan: reassigning("1,3", "0"), isr: "1,2", minISR: "1", verdict: "unknown", check: "completion"},
		"that reduction on Kafka 3.7":              {plan: reassigning("1,3", "0"), isr: "1,2", records: controller(19), verdict: "unsafe", check: "availability"},
		"a move that keeps a replica that is down": {
			plan: reassigning("1,4,3", "0"), isr: "1,2", records: append(controller(30), fmt.Sprintf(fenced, 3)), verdict: "safe",
		},
		"that move on Kafka 4.2": {
			plan: reassigning("1,4,3", "0"), isr: "1,2", records: append(controller(29), fmt.Sprintf(fenced, 3)), verdict: "unknown", reason: "is blocked",
		},
		"that move on an unknown release": {
			plan: reassigning("1,4,3", "0"), isr: "1,2", records: []string{fmt.Sprintf(fenced, 3)}, verdict: "unknown", reason: "Kafka version",
		},
		"repeating a move": {
			plan: move, verdict: "safe",
			records: []string{`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[1,2,4,3],"isr":[1,3],"addingReplicas":[2,4],"removingReplicas":[3]}`},
		},
		"a move that stops waiting for an earlier one": {
			plan: reassigning("2,4", "0"), verdict: "unknown", reason: "has finished copying to broker 2",
			records: append(controller(19), `PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1,3],"addingReplicas":[2]}`),
		},
		"undoing a move by another one": {
			plan: reassigning("1,2,3", "0"), verdict: "unknown", reason: "is blocked",
			records: append(controller(30),
				`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[1,2,4,3],"addingReplicas":[4],"removingReplicas":[3]}`),
		},
		"a move between directories": {
			plan:    `[{"kind":"reassign","plan":{"partitions":[{"topic":"orders","partition":0,"replicas":[1,2,3],"log_dirs":["/b","any","any"]}]}}]`,
			verdict: "unknown", check: "disks",
		},
		"a new topic while two brokers are down": {
			plan: `[{"kind":"createTopic","topic":"new","partitions":1}]`, records: []string{fmt.Sprintf(fenced, 3), fmt.Sprintf(fenced, 4)},
			verdict: "unknown", check: "availability",
		},
		"deleting a compacted topic": {
			plan: `[{"kind":"deleteTopic","topic":"orders"}]`, records: []string{topicConfig("orders", "cleanup.policy", "compact")},
			verdict: "unknown", reason: "is compacted",
		},
		"deleting a topic that is compacted by default": {
			plan:    `[{"kind":"deleteTopic","topic":"orders"}]`,
			records: []string{`ConfigRecord {"resourceType":4,"resourceName":"","name":"log.cleanup.policy","value":"compact"}`},
			verdict: "unknown", reason: "is compacted",
		},

		"a move":             {plan: move, verdict: "safe", cost: "copies 10.0 GiB to 1 new replica, without a throttle"},
		"a throttled move":   {plan: reassigning("1,2,4", fmt.Sprint(10<<20)), verdict: "safe", cost: "about 17 min"},
		"a move that fills":  {plan: move, free: []int64{9}, verdict: "unsafe", check: "disks", reason: "receives 10.0 GiB, and has 9"},
		"a move up to 99%":   {plan: move, free: []int64{11}, verdict: "unsafe", check: "disks", reason: "over 98% full"},
		"a move up to 97%":   {plan: move, free: []int64{13}, verdict: "safe"},
		"a move to two dirs": {plan: move, free: []int64{5, 60}, verdict: "unknown", check: "disks", reason: "not on each of its volumes"},
		"a move under a leftover throttle": {
			plan: move, verdict: "safe", cost: "about 2 h 50 min",
			records: []string{
				topicConfig("orders", "follower.replication.throttled.replicas", "*"),
				`ConfigRecord {"resourceType":4,"resourceName":"4","name":"follower.replication.throttled.rate","value":"1048576"}`,
			},
		},
		"a move without the destination's sidecar": {plan: move, change: isDown, verdict: "unknown", check: "disks", reason: "broker 4 is not known"},
		"a move without the leader's sidecar": {
			plan: move, change: respondWith(1, http.StatusServiceUnavailable, ""), verdict: "unknown", check: "disks", reason: "size",
		},
		"a move to a broker that is down": {plan: move, records: []string{fmt.Sprintf(fenced, 4)}, verdict: "unknown", check: "completion"},
		"a move beside another":           {plan: move, records: otherMove, verdict: "safe"},
		"a move without room for another": {
			plan: move, records: otherMove, free: []int64{15}, verdict: "unknown", check: "disks", reason: "Another reassignment",
		},
		"a move to two replicas": {plan: reassigning("1,2", "0"), verdict: "safe", reason: "less durable", cost: "orders-0"},
		"a move to one replica":  {plan: reassigning("1", "0"), minISR: "1", verdict: "unsafe", check: "redundancy"},

		"a higher min.insync.replicas":  {plan: setting("min.insync.replicas", "3"), verdict: "unsafe", check: "redundancy"},
		"one above the ISR":             {plan: setting("min.insync.replicas", "3"), isr: "1,2", verdict: "unsafe", check: "availability"},
		"a lower min.insync.replicas":   {plan: setting("min.insync.replicas", "1"), isr: "1", verdict: "safe", cost: "single copy"},
		"unclean elections":             {plan: setting("unclean.leader.election.enable", "true"), verdict: "unsafe", check: "redundancy"},
		"a setting that is not modeled": {plan: setting("segment.ms", "5"), verdict: "unknown", check: "settings"},
		"a retention without a group":   {plan: setting("retention.ms", "5"), verdict: "unknown", check: "messages"},
		"no retention limit":            {plan: setting("retention.ms", "-1"), verdict: "safe"},
		"a reset of an unknown group":   {plan: `[{"kind":"resetOffsets","group":"none","to":"latest"}]`, verdict: "unknown", check: "messages"},
		"a purge that is undone": {
			plan: strings.TrimSuffix(setting("retention.ms", "5"), "]") + "," + setting("retention.ms", "-1")[1:], verdict: "unknown", check: "messages",
		},
		"retention for a compacted topic": {
			plan: setting("cleanup.policy", "delete"), verdict: "unsafe", check: "messages", reason: "holds state",
			records: []string{topicConfig("orders", "cleanup.policy", "compact"), topicConfig("orders", "retention.ms", "5")},
		},
		"unclean elections while offline": {
			plan: setting("unclean.leader.election.enable", "true"), verdict: "unsafe", check: "messages", reason: "will be lost",
			records: append(slices.Clone(offline), `BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":1,"fenced":-1}`),
		},

		"new partitions": {plan: grow, verdict: "safe"},
		"new partitions of a compacted topic": {
			plan: grow, records: []string{topicConfig("orders", "cleanup.policy", "compact")}, verdict: "unknown", check: "keys",
		},
		"new partitions for a stopped Kafka Streams application": {
			plan: grow, verdict: "unknown", check: "keys", reason: "Group a has consumed topic orders",
			records: []string{`TopicRecord {"name":"a-counts-changelog","topicId":"$2"}`},
			change: func(s *scenario) {
				s.groups(groups.PartitionFor("a", 4), `1 {"group":"a","topic":"orders","partition":0} {"offset":5}`)
				s.each(func(c *sidecar) { c.server.o.Commits = c.AppendOffsets })
			},
		},
		"new partitions without a sidecar": {plan: grow, change: isDown, verdict: "unknown", check: "data"},
		"new partitions with a sidecar of another version": {
			plan: grow, change: func(s *scenario) { s.sidecars[4].runRelease060() }, verdict: "unknown", check: "data",
		},
		"new partitions on a broker that is down": {
			plan: grow, minISR: "3", records: []string{fmt.Sprintf(fenced, 4)}, verdict: "unknown", check: "availability",
		},
		"deleting a topic without a group": {plan: `[{"kind":"deleteTopic","topic":"orders"}]`, verdict: "unknown", check: "messages"},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			w := c.predict(t)
			s := w.Safety
			require.NotNil(t, s)
			assert.Equal(t, c.verdict, s.Verdict, "%+v %+v", s, w.Completeness)
			assert.Equal(t, cmp.Or(c.check, s.Checks[0].Name), s.Checks[0].Name)
			assert.Contains(t, s.Reason, c.reason)
			assert.Contains(t, fmt.Sprint(s.Costs), c.cost)
		}))
	}
}

func TestOnlyTheFirstPageHasAVerdict(t *testing.T) {
	inBubble(func(t *testing.T) {
		s := manySidecars(t, 2, nil)
		post := func(query string) api.Whatif[api.Prediction] {
			return decode[api.Whatif[api.Prediction]](t, s.sidecars[1].post("/v1/whatif"+query, `[{"kind":"restartBroker","broker":1}]`))
		}
		assert.NotNil(t, post("").Safety)
		assert.Nil(t, post("?after=a").Safety)
		assert.Nil(t, post("?local=true").Safety, "one sidecar knows too little")
	})(t)
}
