package alerts

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// moveTo makes a new broker the only replica of the topic with the given placeholder ID.
func (w *world) moveTo(broker int, topicID string) {
	w.metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":2,"fenced":false}`, broker),
		fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"replicas":[%d],"isr":[%[2]d],"leader":%[2]d}`, topicID, broker))
}

// setRunning fences or unfences the broker of moveTo.
func (w *world) setRunning(broker int, topicID string, isRunning bool) {
	fenced, leader := 1, -1
	if isRunning {
		fenced, leader = -1, broker
	}
	w.metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":2,"fenced":%d}`, broker, fenced),
		fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"leader":%d}`, topicID, leader))
}

// watch observes the cluster every 10 s, and treats every active alert as firing.
func (w *world) watch(d time.Duration) {
	for range d / (10 * time.Second) {
		w.Run(10 * time.Second)
		active := w.observe().Active
		w.firing, w.sent = nil, make(map[notify.Key]notify.Alert)
		for _, a := range active {
			w.firing, w.sent[a.Key] = append(w.firing, a.Key), a
		}
	}
}

func TestEarlierProblemKeepsItsPage(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.Topic("other", 10)
		gone, victim := w.Reader("gone", "orders", 100), w.Reader("victim", "orders", 100)
		w.Run(10 * time.Minute)
		w.Wait(time.Since(w.Now()))
		gone.Leave()
		w.Run(100 * time.Second)
		w.moveTo(2, "$10")
		w.metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"2"}`,
			`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[1,2],"isr":[1],"leader":1}`,
			`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`)
		victim.Rate = 0
		w.Run(5 * time.Minute)
		require.Equal(t, []string{"brokerDown critical 2", "noConsumers critical gone"}, w.active())
	})
}

func TestOutageIsOneIncidentWithAStory(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		reader := w.Reader("g", "orders", 100)
		w.moveTo(2, "$10")
		w.Run(10 * time.Minute)
		w.setRunning(2, "$10", false)
		reader.Rate = 0
		w.watch(6 * time.Minute)
		a := w.observe().Active[0]

		w.setRunning(2, "$10", true)
		reader.Rate = 10_000
		w.watch(2 * time.Minute)
		require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
		require.Regexp(t, `^Broker 2 was down for 6 min( \d+ s)?, which affected at least 1 group\.$`, a.Summary)
		require.Equal(t, "kraftside report --broker 2 --incident "+a.Incident, a.Command)

		causes := make(map[subject.ID]subject.Finding)
		for _, i := range w.View().Incidents.All() {
			require.Equal(t, incident.Recovered, i.Outcome)
			causes[i.About()] = i.ExplainedBy()
		}
		broker := subject.OfBroker(2)
		require.Equal(t, map[subject.ID]subject.Finding{broker: {}, subject.OfGroup("g"): {Subject: broker, Kind: "brokerDown"}}, causes)
	})
}

func TestOutageOfSeveralBrokersKeepsOneKey(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.Topic("other", 0)
		w.moveTo(2, "$10")
		w.moveTo(3, "$11")
		for _, step := range []func(){
			func() { w.setRunning(3, "$11", false) },
			func() { w.setRunning(2, "$10", false) },
			func() { w.setRunning(3, "$11", true) },
		} {
			step()
			w.watch(3 * time.Minute)
			require.Equal(t, []string{"brokerDown critical 3"}, w.active())
		}
		a := w.observe().Active[0]
		require.Contains(t, a.Summary, "Broker 2 has been down")
		w.setRunning(2, "$10", true)
		require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
		require.Contains(t, a.Summary, "The cluster had several brokers down for 3 min")
	})
}

func TestUnobservedOutageIsReconstructed(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.moveTo(2, "$10")
		for _, lasts := range []time.Duration{30 * time.Second, 7 * time.Minute} {
			w.setRunning(2, "$10", false)
			w.Run(lasts)
			w.setRunning(2, "$10", true)
			w.Run(5 * time.Minute)
		}
		require.Empty(t, w.active())
		all := w.View().Incidents.All()
		require.Len(t, all, 1, "a restart is routine")
		require.True(t, all[0].Reconstructed)
		require.InDelta(t, 7*minute, all[0].End-all[0].Start, 2000)
	})
}

func TestEarlierProblemKeepsItsPageInAnyOutage(t *testing.T) {
	for name, c := range map[string]struct {
		before, outage []string
		want           string
	}{
		"no record dates the outage": {
			nil, []string{`PartitionChangeRecord {"topicId":"$10","partitionId":0,"isr":[1]}`}, "underMinIsr critical",
		},
		"another broker has long been down": {
			[]string{
				`PartitionChangeRecord {"topicId":"$10","partitionId":0,"isr":[1,3]}`,
				`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`,
			},
			[]string{
				`PartitionChangeRecord {"topicId":"$10","partitionId":0,"isr":[1]}`,
				`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":2,"fenced":1}`,
			},
			"brokerDown critical 2",
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 10)
				gone, victim := w.Reader("gone", "orders", 100), w.Reader("victim", "orders", 100)
				w.metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
					`RegisterBrokerRecord {"brokerId":3,"brokerEpoch":2,"fenced":false}`,
					`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"2"}`,
					`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[1,2,3],"isr":[1,2,3],"leader":1}`)
				w.metadata(append(c.before, `NoOpRecord {}`)...)
				w.Run(20 * time.Minute)
				w.Wait(time.Since(w.Now()))
				gone.Leave()
				w.watch(6 * time.Minute)
				w.metadata(c.outage...)
				victim.Rate = 0
				w.watch(5 * time.Minute)
				require.Equal(t, []string{c.want, "noConsumers critical gone"}, w.active())
			})
		})
	}
}

func TestAlertSaysThatTopicsAreHidden(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.moveTo(2, "$10")
		w.setRunning(2, "$10", false)
		w.MetadataProgress(metadatalog.Progress{TopicsHidden: true})
		require.Contains(t, w.observe().Active[0].Evidence, "partition counts are lower bounds")
	})
}

// A poll cannot always tell that ACLs hide a topic.
func TestPolledAlertSaysThatTopicsMayBeHidden(t *testing.T) {
	simulate(t, func(w *world) {
		at := image.Provenance{Offset: kafka.PolledOffset(w.Now().UnixMilli()), AppendTime: w.Now().UnixMilli()}
		brokers := []record.Message{&record.RegisterBrokerRecord{BrokerID: 1}, &record.RegisterBrokerRecord{BrokerID: 2, Fenced: true}}
		require.NoError(t, w.PollSink().Polled(brokers, true, at))
		require.NoError(t, w.PollSink().Progress(metadatalog.Progress{
			HighWatermark: at.Offset + 1, Delivered: metadatalog.Position{Offset: at.Offset + 1},
		}))
		require.Contains(t, w.observe().Active[0].Evidence, "partition counts omit any topics that ACLs hide")
	})
}

func TestOutageContinuesItsCriticalAlert(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.Topic("other", 0)
		w.moveTo(2, "$10")
		w.moveTo(3, "$11")
		w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[1,2],"isr":[1],"leader":1}`,
			`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`)
		w.setRunning(3, "$11", false)
		w.watch(3 * time.Minute)
		require.ElementsMatch(t, []string{"brokerDown warning 2", "brokerDown critical 3"}, w.active())
		w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"leader":-1}`)
		require.Equal(t, []string{"brokerDown critical 3"}, w.active())
	})
}

// The broker at fault becomes known only when a second follower leaves, which must not page again.
func TestReplicationProblemIsOneAlert(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
			`RegisterBrokerRecord {"brokerId":3,"brokerEpoch":2,"fenced":false}`,
			`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"3"}`,
			`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[1,2,3],"isr":[1,2,3],"leader":1}`,
			`TopicRecord {"name":"witness","topicId":"$99"}`,
			`PartitionRecord {"topicId":"$99","partitionId":0,"replicas":[2,3],"isr":[2,3],"leader":2}`)
		w.Run(time.Minute)
		w.Wait(time.Since(w.Now()))
		setISR := func(isr string) {
			w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"isr":` + isr + `}`)
			w.watch(time.Minute)
		}
		setISR("[1,2]")
		require.Equal(t, []string{"underMinIsr critical"}, w.active())
		setISR("[1]")
		require.Equal(t, []string{"underMinIsr critical"}, w.active())
		require.Equal(t, "leaderUnreachable", w.sent[w.firing[0]].CurrentKind)

		setISR("[1,2,3]")
		require.Empty(t, w.active())
		setISR("[1]")
		require.Equal(t, []string{"underMinIsr critical 1"}, w.active())
		require.Equal(t, "leaderUnreachable", w.observe().Active[0].KindAt("critical"))
		setISR("[1,2,3]")
		for range 3 {
			setISR("[1]")
			setISR("[1,2,3]")
			require.Equal(t, []string{"underMinIsr critical 1"}, w.active(), "the alert outlasts each expansion")
		}
	})
}

func TestOutageOfASlowBroker(t *testing.T) {
	for slowFor, want := range map[time.Duration]string{2 * time.Minute: "writesSlow critical 2", 20 * time.Minute: "brokerDown critical 2"} {
		simulate(t, func(w *world) {
			w.Topic("orders", 0)
			w.moveTo(2, "$10")
			w.readings = readings.NewRegistry(kafka.NoNode)
			for range slowFor / (10 * time.Second) {
				for id, seconds := range map[kafka.NodeID]float64{1: 0.002, 2: 10} {
					values := []signals.Value{{Kind: signals.ResponseTime, Value: seconds}}
					w.readings.Publish(id, signals.Reading{Origin: signals.Protocol, At: time.Now().UnixMilli(), Values: values})
				}
				w.watch(10 * time.Second)
			}
			require.Equal(t, []string{"writesSlow critical 2"}, w.active())
			w.setRunning(2, "$10", false)
			w.watch(3 * time.Minute)
			require.Equal(t, []string{want}, w.active(), "after %v", slowFor)
		})
	}
}
