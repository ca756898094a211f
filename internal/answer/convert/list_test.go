package convert

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

// Clients of earlier kraftside versions do not know the notCurrent field, so a silent metadata log must also be
// reported in the missing field. The brokers may be down while the quorum is healthy, so the entry blames neither.
func TestOldMetadataIsIncomplete(t *testing.T) {
	c := webtest.New(t, pipeline.Options{NodeID: 1, Scope: pipeline.Local})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`)
	require.Empty(t, Completeness(c.View(), c.Now()).Missing)
	c.MetadataProgress(metadatalog.Progress{SilentSince: c.Now()})
	require.Equal(t, []api.Missing{{Broker: 1, Error: "its metadata may be outdated, and was last known to be current at 2023-11-14T22:13:21Z"}},
		Completeness(c.View(), c.Now().Add(time.Minute)).Missing)
}
