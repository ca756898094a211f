package notify

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// outageAs returns the alert for broker 1's outage, as a finding of some kind reports it.
func outageAs(kind, severity string) []Alert {
	a := brokerDown(time.Time{})
	a.Severity, a.CurrentKind, a.SentKinds = severity, kind, map[string]string{severity: kind}
	return []Alert{a}
}

// kinds returns the webhook's messages, which must be about one alert, and the distinct alerts that Alertmanager has received.
func (w *world) kinds() (messages, alerts []string) {
	for _, m := range w.messages {
		require.Equal(w.t, new(brokerDown(time.Time{})).id(), m.ID)
		messages = append(messages, m.Status+" "+m.Severity+" "+m.Kind)
	}
	for _, a := range w.alerts {
		alerts = append(alerts, a.Labels["severity"]+" "+a.Labels["kind"])
	}
	return messages, slices.Compact(slices.Sorted(slices.Values(alerts)))
}

func TestEachPageHasItsFindingsKind(t *testing.T) {
	simulate(t, func(w *world) {
		for _, stage := range [][]Alert{
			outageAs("brokerDown", "warning"), outageAs("brokerFlapping", "warning"), outageAs("brokersDown", "critical"),
			outageAs("brokerUnresponsive", "critical"), nil,
		} {
			w.active = stage
			w.run(3 * time.Minute)
			w.restart()
		}
		messages, alerts := w.kinds()
		require.Equal(t, []string{"firing warning brokerDown", "firing critical brokersDown", "resolved critical brokersDown"}, messages)
		require.Equal(t, []string{"critical brokersDown", "warning brokerDown"}, alerts)
		require.Empty(t, w.firing())
	})
}

func TestKindSurvivesHandover(t *testing.T) {
	simulate(t, func(w *world) {
		w.active = outageAs("brokersDown", "critical")
		w.run(3 * time.Minute)
		var records []Record
		require.NoError(t, json.Unmarshal([]byte(encode(t, w.n.Records())), &records))

		w.dir = t.TempDir() // another sidecar
		w.restart()
		w.n.Learn(records)
		w.n.TakeOver(func(Key) bool { return true })
		w.active = outageAs("brokerDown", "critical")
		w.run(3 * time.Minute)
		messages, alerts := w.kinds()
		require.Equal(t, []string{"firing critical brokersDown"}, messages)
		require.Equal(t, []string{"critical brokersDown"}, alerts)
	})
}

// Release 0.6.0 sent a flapping broker as brokerDown. Its alert must continue with that label, without another page.
func TestAlertOfRelease060KeepsItsKind(t *testing.T) {
	const stored = `{"started":"1999-12-31T20:00:00Z","firing":[{"class":"KraftsideCluster","cluster":"prod","kind":"brokerDown","broker":"1",
		"currentKind":"brokerFlapping","severity":"critical","summary":"It flaps.","url":"","since":"1999-12-31T23:00:00Z",
		"severities":["critical"],"announced":"critical","firedAt":"1999-12-31T23:01:00Z"}],"queues":{}}`
	simulate(t, func(w *world) {
		require.NoError(t, os.WriteFile(filepath.Join(w.dir, stateFile), []byte(stored), 0o600))
		w.restart()
		w.active = outageAs("brokerFlapping", "critical")
		w.run(3 * time.Minute)
		w.active = nil
		w.run(time.Minute)
		messages, alerts := w.kinds()
		require.Equal(t, []string{"resolved critical brokerDown"}, messages)
		require.Equal(t, []string{"critical brokerDown"}, alerts)
	})
}
