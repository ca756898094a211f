package command

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoSidecarSuggestsBootstrapServer(t *testing.T) {
	stopped := httptest.NewServer(nil)
	stopped.Close()
	require.Contains(t, runLine("explain g --server "+stopped.URL).stderr, "query Kafka directly with --bootstrap-server")
	// ui has no --bootstrap-server.
	require.Contains(t, runLine("ui --no-browser --server "+stopped.URL).stderr, "kraftside run --bootstrap-server")
}
