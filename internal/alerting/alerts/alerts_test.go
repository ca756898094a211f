package alerts

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

type world struct {
	*lagtest.World
	t          *testing.T
	rules      *Rules
	reports    bool
	firing     []notify.Key
	sent       map[notify.Key]notify.Alert // the firing alerts, if a test needs more than their keys
	presumed   []notify.Alert
	readings   *readings.Registry
	traffic    *traffic.Registry
	groupRules *grouprules.List
	ceded      bool // another sidecar has taken over the groups
}

func simulate(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Unix(1_700_000_000, 0))) // the time at which the cluster's clock starts
		w := &world{World: lagtest.New(t, nil), t: t, reports: true}
		w.rules = &Rules{
			Config: &config.Default().Notify, UIURL: "http://ui/", Started: time.Now(),
			Checker: func(v *pipeline.View, now time.Time) *diagnose.Checker {
				return diagnose.NewChecker(v, now, w.AppendOffsets, w.Tracker).WithRules(w.groupRules)
			},
			Sender: w, GroupRules: func() *grouprules.List { return w.groupRules },
			ReportsCluster: func(context.Context) bool { return w.reports },
		}
		test(w)
	})
}

func (w *world) Firing() []notify.Key { return w.firing }

func (w *world) FiringAlert(key notify.Key) notify.Alert { return w.sent[key] }

func (w *world) HoldResolutions(func(*notify.Alert) bool) bool { return false }

func (w *world) Presume(alerts []notify.Alert) { w.presumed = append(w.presumed, alerts...) }

func (w *world) Naming() []notify.Alert { return nil }

func (w *world) Learn([]notify.Record) {}

func (w *world) TakeOver(func(notify.Key) bool) []notify.Key { return w.firing }

func (w *world) ProgressOf(*notify.Alert) notify.Progress { return notify.Progress{} }

func (w *world) observe() *Observation {
	v := new(*w.View())
	v.Readings, v.Traffic = w.readings, w.traffic
	if w.ceded {
		local := *v
		local.Scope, local.NodeID = pipeline.Local, 1
		v = local.Ceding(map[int32]kafka.NodeID{0: 2})
	}
	return w.rules.Observe(w.t.Context(), v, "prod", time.Now())
}

// active returns the active alerts as "kind severity subject".
func (w *world) active() (all []string) {
	for _, a := range w.observe().Active {
		all = append(all, strings.TrimSpace(a.Kind+" "+a.Severity+" "+a.Group+a.Broker))
	}
	return all
}

func (w *world) status(a notify.Alert) notify.Status { return w.observe().Status(w.t.Context(), &a) }

// metadata appends metadata records at the current time.
func (w *world) metadata(lines ...string) {
	w.Wait(time.Since(w.Now()))
	w.Metadata(lines...)
}

func TestPoisonPill(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.Reader("fine", "orders", 100)
		poisoned := w.Reader("pay ments", "orders", 0)
		w.Run(4 * time.Minute)
		require.Empty(t, w.active())
		w.Run(90 * time.Second)
		require.Equal(t, []string{"stuck critical pay ments"}, w.active())
		a := w.observe().Active[0]
		require.Contains(t, a.Summary, `"pay ments" has been stalled on orders-0 at offset 0 for 5 min, with 3300 messages waiting.`)
		require.NotEmpty(t, a.Remedy)
		require.Regexp(t, `^http://ui/#/incident\?at=\d+&group=pay\+ments&id=`+a.Incident+`$`, a.URL)

		// The consumer keeps committing the same offset.
		w.Start()
		<-time.After(time.Second)
		require.Equal(t, notify.Unknown, w.status(a), "before the first round")
		w.Run(10 * time.Second)
		require.Equal(t, []string{"stuck critical pay ments"}, w.active(), "after a restart")

		for _, filter := range []config.Notify{{Include: "^fine$"}, {Include: ".", Exclude: "^pay"}} {
			w.rules.Config.Include, w.rules.Config.Exclude = filter.Include, filter.Exclude
			require.Empty(t, w.active())
		}
		w.rules.Config.Exclude = ""

		w.Away = true
		w.Run(2 * time.Minute)
		require.NotEqual(t, notify.Ended, w.status(a), "while lag is unknown")
		w.Away, poisoned.Rate = false, 1000
		w.Run(time.Minute)
		require.Empty(t, w.active())
		require.Equal(t, notify.Ended, w.status(a))
	})
}

func TestKillingAStuckConsumerKeepsItsAlert(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		reader := w.Reader("g", "orders", 100)
		w.Run(6 * time.Minute)
		reader.Rate = 0
		w.Run(130 * time.Second)
		require.Equal(t, []string{"stuck critical g"}, w.active())
		a := w.observe().Active[0]
		require.Contains(t, a.Evidence, "possibly a poison pill")
		w.firing = []notify.Key{a.Key}

		w.Wait(time.Since(w.Now()))
		reader.Leave()
		w.Run(time.Minute)
		next := w.observe().Active
		require.Len(t, next, 1)
		require.Equal(t, []any{a.Key, a.Incident, "noConsumers"}, []any{next[0].Key, next[0].Incident, next[0].CurrentKind})

		w.firing = nil // another sidecar has taken over, and has a copy of the incident
		require.Equal(t, a.Key, w.observe().Active[0].Key)

		w.groupRules = grouprules.New([]grouprules.Rule{{Match: regexp.MustCompile("^g$"), Ignore: new(true)}})
		require.Empty(t, w.active())
		require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
		require.Equal(t, "ignored", a.Outcome)
	})
}

func TestCoordinatorMove(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.Reader("g", "orders", 0)
		w.Run(6 * time.Minute)
		a := w.observe().Active[0]
		w.ceded = true
		require.Empty(t, w.active())

		ownerReports := func(d *api.Diagnosis, err error) notify.Status {
			w.rules.Diagnosis = func(context.Context, string) (*api.Diagnosis, error) { return d, err }
			return w.status(a)
		}
		stuck := func(severity string) *api.Diagnosis {
			return &api.Diagnosis{Findings: []api.Finding{{Kind: "stuck", Severity: severity}}}
		}
		require.Equal(t, notify.Unknown, ownerReports(nil, errors.New("no response")))
		require.Equal(t, notify.Unknown, ownerReports(&api.Diagnosis{UncheckedConditions: []api.UncheckedCondition{{Condition: "lag"}}}, nil))
		require.Equal(t, notify.Ended, ownerReports(&api.Diagnosis{}, nil))
		require.Equal(t, notify.Ended, ownerReports(nil, nil), "the group was deleted")
		for _, severity := range []string{"warning", "critical"} {
			require.Equal(t, notify.Continues, ownerReports(stuck(severity), nil))
			w.Run(5 * time.Minute)
		}
		w.rules.PeerClaims = func(context.Context) [][]byte { return [][]byte{[]byte(`[{"Group":"g","Kind":"stuck"}]`)} }
		require.Equal(t, notify.Continues, ownerReports(stuck("critical"), nil), "the new owner has merged it with another alert")
		w.rules.PeerClaims = nil
		require.Equal(t, notify.Transferred, ownerReports(stuck("critical"), nil))
	})
}

func TestBrokerOutage(t *testing.T) {
	simulate(t, func(w *world) {
		w.rules.Config.Severity = "warning"
		w.Topic("orders", 10)
		w.Topic("other", 10)
		var readers []*lagtest.Reader
		for i := range 20 {
			readers = append(readers, w.Reader(fmt.Sprint("g", i), "orders", 100))
		}
		bystander := w.Reader("bystander", "other", 100)
		w.Run(10 * time.Minute)
		w.metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
			`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[2],"isr":[2],"leader":2}`)
		require.Empty(t, w.active())

		w.metadata(`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`,
			`PartitionChangeRecord {"topicId":"$10","partitionId":0,"leader":-1}`)
		for _, r := range append(readers, bystander) {
			r.Rate = 0
		}
		w.Run(10 * time.Minute)
		require.Equal(t, []string{"brokerDown critical 2"}, w.active())
		a := w.observe().Active[0]
		require.Equal(t, "Broker 2 has been down for 9 min, and orders-0 is offline. Offline partitions reject reads and writes. "+
			"Partition orders-0 has no other replica. It affects 20 groups, including g0.", a.Summary)
		w.Run(6 * time.Minute)
		require.Equal(t, []string{"brokerDown critical 2", "stuck critical bystander"}, w.active(), "muting is bounded")

		w.reports, bystander.Rate = false, 1000
		w.Run(time.Minute)
		require.Empty(t, w.active())
		require.Equal(t, notify.Continues, w.status(a))

		w.reports = true
		w.metadata(`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":-1}`)
		require.Equal(t, notify.Ended, w.status(a))
		require.Equal(t, []string{"partitionsOffline critical"}, w.active())
		w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"leader":2}`)
		w.Run(time.Minute)
		require.Empty(t, w.active(), "the groups have time to recover")
		for _, r := range readers[1:] {
			r.Rate = 10000
		}
		w.Run(2 * time.Minute)
		require.Equal(t, []string{"stuck critical g0"}, w.active())

		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		w.Run(time.Minute)
		require.Equal(t, []string{"metadataUnavailable warning"}, w.active())
		require.Equal(t, notify.Unknown, w.status(a))
	})
}

func TestBrokerOutageHidesNoOtherOutage(t *testing.T) {
	for severity, c := range map[string]struct {
		partition string
		after     time.Duration // from the broker's failure to the group's
	}{"warning": {`"leader":1`, 0}, "critical": {`"replicas":[2],"isr":[2],"leader":-1`, time.Minute}} {
		simulate(t, func(w *world) {
			w.Topic("unread", 0)
			w.Topic("orders", 10)
			reader := w.Reader("g", "orders", 100)
			w.metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`)
			w.Run(10 * time.Minute)
			w.metadata(`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`,
				fmt.Sprintf(`PartitionChangeRecord {"topicId":"$10","partitionId":0,%s}`, c.partition))
			w.Run(c.after)
			reader.Rate = 0
			w.Run(3 * time.Minute)
			require.Equal(t, []string{"brokerDown " + severity + " 2", "stuck critical g"}, w.active())
		})
	}
}

func TestRollingRestartMutesForALimitedTime(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.Topic("deleted", 0)
		stuck := w.Reader("has-start", "orders", 100)
		w.Reader("no-start", "deleted", 0)
		const brokers = 8 // one per minute
		for id := 2; id <= brokers; id++ {
			w.metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":2,"fenced":false}`, id))
		}
		w.Run(10 * time.Minute)
		stuck.Rate = 0
		w.metadata(`RemoveTopicRecord {"topicId":"$11"}`)
		for id := 2; id <= brokers; id++ {
			for _, fenced := range []int{1, -1} {
				w.metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":2,"fenced":%d}`, id, fenced))
				w.Run(30 * time.Second)
				w.observe()
			}
			if id == 2 {
				require.Empty(t, w.active())
			}
		}
		require.Equal(t, []string{"stuck critical has-start", "topicMissing critical no-start"}, w.active())
	})
}

// deploy replaces the three members of a consumer group one after another. The others are slow to take over, so each
// partition has no owner for 40 s.
func (w *world) deploy(group string, epoch *int, from, to string) {
	change := func(member string, partition int, joins bool) {
		*epoch++
		key := fmt.Sprintf(`{"groupId":%q,"memberId":"%s-%d"}`, group, member, partition)
		lines := []string{"8 " + key + " null", "7 " + key + " null", "5 " + key + " null"}
		if assigned := fmt.Sprintf(`[{"topicId":"$1","partitions":[%d]}]`, partition); joins {
			lines = []string{
				fmt.Sprintf(`5 %s {"clientId":"app-%d","clientHost":"/10.0.0.7","subscribedTopicNames":["events"]}`, key, partition),
				fmt.Sprintf(`7 %s {"topicPartitions":%s}`, key, assigned),
				fmt.Sprintf(`8 %s {"memberEpoch":%d,"assignedPartitions":%s}`, key, *epoch, assigned),
			}
		}
		lines = append(lines, fmt.Sprintf(`3 {"groupId":%q} {"epoch":%d,"metadataHash":"$hash events"}`, group, *epoch),
			fmt.Sprintf(`6 {"groupId":%q} {"assignmentEpoch":%d}`, group, *epoch))
		for other := range 3 {
			name := map[bool]string{true: to, false: from}[other < partition]
			if joins && other != partition && name != "" {
				lines = append(lines, fmt.Sprintf(`8 {"groupId":%q,"memberId":"%s-%d"} {"memberEpoch":%d,`+
					`"assignedPartitions":[{"topicId":"$1","partitions":[%[3]d]}]}`, group, name, other, *epoch))
			}
		}
		w.metadata(`NoOpRecord {}`)
		w.Groups(0, lines...)
	}
	for partition := range 3 {
		if from != "" {
			change(from, partition, false)
			w.Run(40 * time.Second)
			require.Empty(w.t, w.pauses(), "during the deployment")
		}
		change(to, partition, true)
		w.Run(5 * time.Second)
	}
	w.metadata(`NoOpRecord {}`)
}

func (w *world) pauses() []notify.Alert {
	return slices.DeleteFunc(w.observe().Active, func(a notify.Alert) bool { return a.Class != notify.Pause })
}

func TestRollingDeployment(t *testing.T) {
	simulate(t, func(w *world) {
		w.metadata(`TopicRecord {"name":"events","topicId":"$1"}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`)
		for i := range 3 {
			w.metadata(fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":%d,"replicas":[1],"isr":[1],"leader":1}`, i))
		}
		epoch := 0
		w.Tracker, w.rules.Config.Pause = nil, 30*time.Second
		w.deploy("app", &epoch, "", "v1")
		w.Run(20 * time.Minute)
		w.deploy("app", &epoch, "v1", "v2")
		w.Run(time.Minute)
		require.Empty(t, w.active(), "it may continue")
		w.Run(70 * time.Second)
		require.Empty(t, w.active(), "other groups of the application may follow")
		w.Run(claimNotice)
		require.Equal(t, []string{"rebalancePause warning app"}, w.active())
		a := w.observe().Active[0]
		require.Regexp(t, `^app rebalanced 6 times .* because 3 members restarted\. .*paused`, a.Summary)

		w.rules.Config.Pause = time.Minute
		require.Empty(t, w.active())
		w.rules.Config.Pause = 30 * time.Second
		started := w.rules.Started
		w.rules.Started = time.Now()
		require.Empty(t, w.active(), "a new sidecar replays the deployment")
		w.rules.Started = started
		for age, want := range []int{0, 1} { // the later span raises the peak
			from := a.Since.UnixMilli() + int64(age)*80_000
			w.View().LagArchive.Add("app", lagarchive.Span{From: from, Until: from + 80_000, Age: 20_000 + int64(age)*20_000})
			w.observe()
			w.Run(claimNotice)
			require.Len(t, w.pauses(), want, "a pause needs messages that waited as long")
		}

		w.Run(10 * time.Minute)
		require.Empty(t, w.active())
		require.Equal(t, notify.Ended, w.status(a))

		w.metadata(`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`)
		w.deploy("app", &epoch, "v2", "v3")
		w.Run(3 * time.Minute)
		require.Equal(t, []string{"brokerDown warning 2"}, w.active(), "the outage may have caused the rebalances")
	})
}
