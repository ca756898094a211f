package ask

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

func TestCompleteKeepsTheCaveatsOfAPollingServer(t *testing.T) {
	restricted := api.Completeness{Missing: []api.Missing{{Broker: kafka.NoNode, Hidden: true}}, PolledMetadata: new(api.Polled)}
	require.Equal(t, restricted, new(Client).complete(t.Context(), []*api.Completeness{&restricted, {}, &restricted}))
}
