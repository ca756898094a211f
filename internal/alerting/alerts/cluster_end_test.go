package alerts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/metadatalog"
)

func TestResolutionWithoutAnEndedIncidentIsInThePastTense(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		w.Run(time.Minute)
		blind := w.observe().Active[0]
		w.MetadataProgress(metadatalog.Progress{})
		disk := notify.Alert{
			Class: notify.Cluster, Cluster: "prod", Kind: "diskFilling", Broker: "1", CurrentKind: "diskFilling",
			Subject: subject.OfBroker(1), Severity: "critical", Summary: "Broker 1's disk is full.", Evidence: "0 B is free.", Remedy: "Enlarge the volume.",
		}
		for want, a := range map[string]notify.Alert{
			"Broker 1 was running out of disk space.":                      disk,
			"kraftside could not read the cluster metadata or the groups.": blind,
		} {
			for range 2 { // the notifier passes the changed alert again
				require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
				assert.Equal(t, []string{want, "", ""}, []string{a.Summary, a.Evidence, a.Remedy})
			}
		}
	})
}

func TestResolutionSaysThatAMilderProblemRemains(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		w.moveTo(2, "$10")
		w.setRunning(2, "$10", false)
		w.watch(3 * time.Minute)
		a := w.observe().Active[0]
		w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[1,2],"isr":[1],"leader":1}`)
		require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
		assert.Equal(t, "Broker 2 was down. That is now less severe, but has not ended.", a.Summary)
	})
}

func TestResolutionTellsItsOwnIncident(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		now := time.Now().UnixMilli()
		ended := func(kind string, start, end int64) {
			w.View().Incidents.Adopt(&incident.Incident{
				ID: kind, Subject: subject.OfCluster(), Problem: kind, Start: start, SeenAt: end, End: end, Outcome: incident.Recovered,
				Peak: incident.Diagnosis{Kind: kind, Severity: "critical"}, Phases: []incident.Phase{{At: start, Kind: kind, Severity: "critical"}},
			})
		}
		ended("quorumLost", now-9*minute, now-minute)
		ended("brokersDown", now-8*minute, now-2*minute)
		for kind, want := range map[string]string{"quorumLost": "had no controller quorum", "brokerDown": "had several brokers down"} {
			a := notify.Alert{
				Class: notify.Cluster, Cluster: "prod", Kind: kind, Subject: subject.OfCluster(), Severity: "critical",
				Incident: "an ID from before a merge", Since: timeOf(now - 7*minute),
			}
			require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
			assert.Contains(t, a.Summary, want)
		}
	})
}

func TestResolutionOmitsTheDurationOfAMissedOutage(t *testing.T) {
	for watched, want := range map[int64]string{7_000: "Broker 1 was down.", 3 * minute: "Broker 1 was down for at least 3 min."} {
		simulate(t, func(w *world) {
			w.Topic("orders", 0)
			start := time.Now().UnixMilli() - 5*minute
			w.View().Incidents.Adopt(&incident.Incident{
				ID: "outage", Subject: subject.OfBroker(1), Problem: "brokerDown", Outcome: incident.Recovered,
				Start: start, SeenAt: start + watched, End: start + 4*minute, EndIsBound: true,
				Peak:   incident.Diagnosis{Kind: "brokerDown", Severity: "critical"},
				Phases: []incident.Phase{{At: start, Kind: "brokerDown", Severity: "critical"}},
			})
			a := notify.Alert{
				Class: notify.Cluster, Cluster: "prod", Kind: "brokerDown", Broker: "1", Subject: subject.OfBroker(1),
				Severity: "critical", Incident: "outage", Since: timeOf(start),
			}
			require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
			assert.Equal(t, want, a.Summary)
		})
	}
}

func TestDiskAndOutageResolveWithTheirOwnText(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 0)
		now, broker := time.Now().UnixMilli(), subject.OfBroker(1)
		w.View().Incidents.Adopt(&incident.Incident{
			ID: "both", Subject: broker, Problem: "diskFilling", Others: []string{"brokerDown"}, Start: now - 9*minute, SeenAt: now, End: now,
			Outcome: incident.Recovered, Peak: incident.Diagnosis{Kind: "diskFilling", Severity: "critical"},
			Phases: []incident.Phase{{At: now - 9*minute, Kind: "diskFilling", Severity: "critical"}},
		})
		for kind, want := range map[string]string{
			"diskFilling": "Broker 1 was running out of disk space for 9 min.", "brokerDown": "Broker 1 was down.",
		} {
			a := notify.Alert{
				Class: notify.Cluster, Cluster: "prod", Kind: kind, Broker: "1", CurrentKind: kind, Subject: broker,
				Severity: "critical", Incident: "both",
			}
			require.Equal(t, notify.Ended, w.observe().Status(t.Context(), &a))
			assert.Equal(t, want, a.Summary)
		}
	})
}
