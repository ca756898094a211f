//go:build !beside

package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
)

func TestBrokerLogOfABroker(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server.log")
	require.NoError(t, os.WriteFile(path, []byte("[2027-01-02 12:00:00,000] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\n"+
		"java.net.BindException: Address already in use\n"), 0o600))
	o := runLine("explain --broker 1 --metadata-dir testdata/health/all-crashed/__cluster_metadata-0 -o json --broker-log " + path)
	var e answer.SubjectExplanation
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &e), o.stderr)
	require.Equal(t, []string{"Exiting Kafka due to fatal exception", "BindException: Address already in use"}, e.Answer.Quote)

	require.Equal(t, cli.BadUsage, runLine("explain --topic orders --broker-log "+path).code)
}

// A sidecar may be unreachable for the same reason as its broker.
func TestBrokerPodWithoutASidecar(t *testing.T) {
	kubernetes := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"items":[{"metadata":{"name":"prod-pool-2","namespace":"kafka",
			"labels":{"strimzi.io/cluster":"prod","strimzi.io/broker-role":"true"}},"status":{"containerStatuses":[{"name":"kafka","restartCount":3,
			"state":{"terminated":{"reason":"OOMKilled","exitCode":137,"finishedAt":"2027-01-02T12:00:00Z"}}}]}}]}`)
	}))
	defer kubernetes.Close()
	sidecar := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer sidecar.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],
		"clusters":[{"name":"c","cluster":{"server":%q}}]}`, kubernetes.URL), 0o600))
	o := runLine("explain --broker 2 --pods --kubeconfig " + kubeconfig + " --server " + sidecar.URL)
	require.NotEqual(t, cli.OK, o.code)
	require.Contains(t, o.stderr, "OOM-killed")
}
