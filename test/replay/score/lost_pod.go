package score

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// EvidenceAfterLostPod replays a recording with one sidecar per broker. When a scenario has ended, one of them loses its store and its broker's
// log. An hour later, it runs evidence --at with the time of the scenario's question, and returns the output for that broker and the cluster.
func EvidenceAfterLostPod(t *testing.T, path, scenario string, broker int32) (outputs []string) {
	recording, err := simcluster.Open(path)
	require.NoError(t, err)
	var manifest Manifest
	require.NoError(t, json.Unmarshal(recording.Manifest, &manifest))
	run := manifest.Runs[slices.IndexFunc(manifest.Runs, func(r Run) bool { return r.name() == scenario })]
	require.False(t, run.Repaired.IsZero())
	lostAt := run.Repaired.Add(2 * time.Minute)

	r := newReplay(t, peerModes[0], recording, &manifest)
	r.onQuestion = func(t *testing.T, client *http.Client, _ string) {
		for _, subject := range []string{fmt.Sprint("--broker=", broker), "--cluster"} {
			outputs = append(outputs, string(runQuery(t, client, "", "evidence", subject, "--at", run.Asked.Format(time.RFC3339))))
		}
	}
	r.observe(t, &Manifest{
		Runs:           []Run{{Group: run.Group, Asked: lostAt.Add(time.Hour), Ended: lostAt.Add(time.Hour + answerDelay)}},
		SidecarOutages: []SidecarOutage{{Broker: broker, Period: Period{lostAt, lostAt.Add(downtime)}, LosesPod: true}},
	})
	return outputs
}
