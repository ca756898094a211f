package alerts

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// withReadings returns a function that gives brokers 1 and 2 the same contact, or none if it is nil.
func (w *world) withReadings() func(*readings.Contact) {
	w.readings = readings.NewRegistry(kafka.NoNode)
	return func(c *readings.Contact) {
		for _, id := range []kafka.NodeID{1, 2} {
			w.readings.Update(id, func(n *readings.Node) { n.Contact = c })
		}
	}
}

func TestOutageThatComesAndGoesIsOneAlert(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		contact := w.withReadings()
		w.watch(time.Minute)
		began, keys := time.Now(), make(map[notify.Key]bool)
		for range 4 {
			w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
			contact(&readings.Contact{State: readings.Refuses, HasWorked: true, Since: time.Now().UnixMilli()})
			w.watch(time.Minute)
			require.Len(t, w.firing, 1)
			keys[w.firing[0]] = true
			assert.WithinDuration(t, began, w.sent[w.firing[0]].Since, time.Second, "the clock does not restart")

			// The brokers return just long enough to show that one of them is fenced.
			contact(nil)
			w.MetadataProgress(metadatalog.Progress{})
			w.setRunning(2, "$10", false)
			w.watch(10 * time.Second)
			require.Len(t, w.firing, 1)
			keys[w.firing[0]] = true
			w.setRunning(2, "$10", true)
		}
		assert.Equal(t, map[notify.Key]bool{{Class: notify.Cluster, Cluster: "prod", Kind: "clusterUnreachable"}: true}, keys)
	})
}

func TestRecurringOutageStatesItsPresentDuration(t *testing.T) {
	simulate(t, func(w *world) {
		contact := w.withReadings()
		for range 2 {
			contact(nil)
			w.MetadataProgress(metadatalog.Progress{})
			w.watch(3 * time.Minute)
			w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
			contact(&readings.Contact{State: readings.Closes, HasWorked: true, Since: time.Now().UnixMilli()})
			w.watch(time.Minute)
		}
		assert.Contains(t, w.observe().Active[0].Summary, "for at least 1 min, after failures for at least 5 min")
	})
}

func TestEachFailureDuringALostQuorumIsSent(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		contact := w.withReadings()
		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		now := time.Now().UnixMilli()
		contact(&readings.Contact{State: readings.Responds, HasWorked: true, StillSince: now, At: now + 60_000, Quorum: readings.Hangs})
		w.watch(time.Minute)
		require.Equal(t, []string{"quorumLost critical"}, w.active())
		exit := func(id kafka.NodeID) {
			failure := &readings.Contact{State: readings.Refuses, HasWorked: true, Since: time.Now().UnixMilli()}
			w.readings.Update(id, func(n *readings.Node) { n.Contact = failure })
			w.watch(time.Minute)
		}
		exit(2)
		require.ElementsMatch(t, []string{"quorumLost critical", "brokerDown critical 2"}, w.active())
		exit(1)
		require.Equal(t, []string{"clusterUnreachable critical"}, w.active())
		assert.Contains(t, w.observe().Active[0].Remedy, "Start the controllers")
	})
}

func TestCombinedNodesThatFailInTurnAreOneAlert(t *testing.T) {
	for after, want := range map[time.Duration]string{30 * time.Second: "quorumLost critical", time.Hour: "clusterUnreachable critical"} {
		t.Run(after.String(), func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 10)
				w.moveTo(2, "$10")
				contact := w.withReadings()
				exit := func(id kafka.NodeID) {
					failure := &readings.Contact{State: readings.Refuses, HasWorked: true, Since: time.Now().UnixMilli()}
					w.readings.Update(id, func(n *readings.Node) { n.Contact = failure })
				}
				w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
				now := time.Now().UnixMilli()
				contact(&readings.Contact{State: readings.Responds, HasWorked: true, StillSince: now, At: now + 60_000, Quorum: readings.Hangs})
				exit(2)
				w.watch(after)
				require.Equal(t, []string{"quorumLost critical"}, w.active())
				require.Contains(t, w.observe().Active[0].Summary, "Broker 2 is down too")

				exit(1)
				w.watch(time.Minute)
				require.Equal(t, []string{want}, w.active())
				assert.Contains(t, w.observe().Active[0].Summary, "Kafka is down")

				// The quorum returns before broker 2.
				contact(nil)
				w.MetadataProgress(metadatalog.Progress{})
				w.setRunning(2, "$10", false)
				w.watch(time.Minute)
				require.Equal(t, []string{want}, w.active())

				a := w.observe().Active[0]
				w.setRunning(2, "$10", true)
				w.watch(3 * time.Minute)
				assert.Equal(t, notify.Ended, w.status(a))
			})
		})
	}
}

// The first page has said that clients still work.
func TestCombinedNodesThatExitLongAfterTheQuorumAreSent(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		w.Metadata(`RegisterBrokerRecord {"brokerId":3,"brokerEpoch":3,"fenced":false}`)
		for id := 1; id <= 3; id++ {
			w.Metadata(fmt.Sprintf(`RegisterControllerRecord {"controllerId":%d}`, id))
		}
		contact := w.withReadings()
		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		now := time.Now().UnixMilli()
		still := &readings.Contact{State: readings.Responds, HasWorked: true, StillSince: now, At: now + 60_000, Quorum: readings.Hangs}
		contact(still)
		w.readings.Update(3, func(n *readings.Node) { n.Contact = still })
		w.watch(5 * time.Minute)
		require.Equal(t, []string{"quorumLost critical"}, w.active())

		failure := &readings.Contact{State: readings.Refuses, HasWorked: true, Since: time.Now().UnixMilli()}
		for _, id := range []kafka.NodeID{2, 3} {
			w.readings.Update(id, func(n *readings.Node) { n.Contact, n.Controller = failure, failure })
		}
		w.watch(time.Minute)
		require.Contains(t, w.active(), "brokerDown critical 2")
	})
}

func TestLaterLossOfAllBrokersIsASecondOutage(t *testing.T) {
	for after, want := range map[time.Duration]string{5 * time.Minute: "brokerDown critical 2", time.Hour: "clusterUnreachable critical"} {
		t.Run(after.String(), func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 10)
				w.moveTo(2, "$10")
				contact := w.withReadings()
				w.setRunning(2, "$10", false)
				w.watch(after)
				require.Equal(t, []string{"brokerDown critical 2"}, w.active())
				first := w.sent[w.firing[0]]

				w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
				contact(&readings.Contact{State: readings.Refuses, HasWorked: true, Since: time.Now().UnixMilli()})
				w.watch(time.Minute)
				require.Equal(t, []string{want}, w.active())

				// The notifier keeps an alert whose status is unknown.
				w.firing = append(w.firing, first.Key)
				w.sent[first.Key] = first
				contact(nil)
				w.MetadataProgress(metadatalog.Progress{})
				w.watch(time.Minute)
				assert.Equal(t, []string{"brokerDown critical 2"}, w.active())
			})
		})
	}
}

func TestOwnProblemIsNoOutage(t *testing.T) {
	simulate(t, func(w *world) {
		contact := w.withReadings()
		began := time.Now()
		w.Run(time.Minute)
		failure := func(op string, err error) *metadatalog.Problem {
			return &metadatalog.Problem{Kind: metadatalog.Unreachable, Err: &net.OpError{Op: op, Err: err}, Since: began}
		}
		evidence := func(p *metadatalog.Problem, checkedAt time.Time) string {
			w.MetadataProgress(metadatalog.Progress{SilentSince: began, Problem: p})
			contact(&readings.Contact{State: readings.Responds, HasWorked: true, Advances: true, At: checkedAt.UnixMilli()})
			require.Equal(t, []string{"metadataUnavailable warning"}, w.active())
			return w.observe().Active[0].Evidence
		}
		// A starved controller still serves the brokers now and then.
		for _, p := range []*metadatalog.Problem{nil, failure("read", os.ErrDeadlineExceeded), failure("dial", os.ErrDeadlineExceeded)} {
			assert.NotContains(t, evidence(p, time.Now()), "own problem")
		}
		refusal := failure("dial", syscall.ECONNREFUSED)
		assert.NotContains(t, evidence(refusal, began), "own problem", "the controller may have exited since the check")
		assert.Contains(t, evidence(refusal, time.Now()), "kraftside's own problem")

		contact(&readings.Contact{State: readings.Unreachable})
		require.Equal(t, []string{"metadataUnavailable warning"}, w.active())
		assert.Contains(t, w.observe().Active[0].Evidence, "cannot tell whether Kafka works")
	})
}

func TestRejectionByTheBrokersIsReported(t *testing.T) {
	simulate(t, func(w *world) {
		problem := &offsetslog.Problem{Kind: offsetslog.NotAuthorized, Err: errors.New("authentication failed"), Since: time.Now()}
		w.Assigned(offsetslog.Assignment{Problem: problem})
		w.Run(time.Minute)
		require.Equal(t, []string{"metadataUnavailable warning"}, w.active())
		assert.Contains(t, w.observe().Active[0].Summary, "cannot read the groups")
		assert.Empty(t, w.observe().Active[0].Place)

		closed := &offsetslog.Problem{Kind: offsetslog.Unreachable, Err: errors.New("EOF"), Since: time.Now()}
		w.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}, Problem: closed})
		w.GroupsProgress(offsetslog.Progress{Partition: 0, Problem: problem})
		w.Run(time.Minute)
		assert.Contains(t, w.observe().Active[0].Evidence, "authentication failed")
	})
}

func TestLastingBacklogIsReported(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.Reader("g", "orders", 100).Every = 0
		w.Run(time.Minute)
		w.metadata("NoOpRecord")
		w.GroupsProgress(offsetslog.Progress{End: 1_000_000})
		require.Empty(t, w.active())
		w.Run(time.Minute)
		require.Equal(t, []string{"metadataUnavailable warning"}, w.active())
		assert.Contains(t, w.observe().Active[0].Remedy, "groups.max-bytes-per-second")

		w.GroupsProgress(offsetslog.Progress{})
		require.Empty(t, w.active())
	})
}

func TestRepairedCrashLoopDoesNotPageAgain(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		for range 3 {
			w.setRunning(2, "$10", false)
			w.Run(time.Minute)
			w.setRunning(2, "$10", true)
			w.Run(10 * time.Second)
		}
		require.Equal(t, []string{"brokerDown critical 2"}, w.active())
		w.rules.Started, w.firing = time.Now(), nil
		assert.Empty(t, w.active())
		w.setRunning(2, "$10", false)
		assert.Equal(t, []string{"brokerDown critical 2"}, w.active())
	})
}

func TestFlappingBrokerThatStopsGroupsPagesAfterALostState(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		for range 3 {
			w.setRunning(2, "$10", false)
			w.Run(time.Minute)
			w.setRunning(2, "$10", true)
			w.Run(10 * time.Second)
		}
		w.rules.Started, w.firing = time.Now(), nil
		w.readings = readings.NewRegistry(kafka.NoNode)
		w.readings.Update(2, func(n *readings.Node) { n.StoppedGroups = []string{"billing", "mailer"} })
		assert.Equal(t, []string{"brokerDown critical 2"}, w.active())
	})
}

func TestAlertsOfALostStateAreResolved(t *testing.T) {
	for name, c := range map[string]struct {
		before, after time.Duration // the outage before and after the state began
		isForExplicit bool
		want          int
	}{
		"the outage was due":        {time.Minute, time.Minute, false, 1},
		"it was not due yet":        {10 * time.Second, 5 * time.Minute, false, 0},
		"notify.for had passed":     {5 * time.Minute, time.Minute, true, 1},
		"notify.for had not passed": {time.Minute, 5 * time.Minute, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.rules.Config.IsForExplicit = c.isForExplicit
				w.Topic("orders", 10)
				w.moveTo(2, "$10")
				w.setRunning(2, "$10", false)
				w.Run(c.before)
				w.rules.Started = time.Now()
				w.watch(c.after)
				require.Empty(t, w.presumed, "the outage lasts")
				w.setRunning(2, "$10", true)
				w.watch(time.Minute)
				require.Len(t, w.presumed, c.want)
				for _, a := range w.presumed {
					assert.Equal(t, notify.Key{Class: notify.Cluster, Cluster: "prod", Kind: "brokerDown", Broker: "2"}, a.Key)
					assert.Equal(t, notify.Ended, w.status(a))
				}
			})
		})
	}
}
