//go:build e2e && unix

package access

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// TestBootstrapBrokerDown restarts kraftside while its only bootstrap broker is down. It must report that broker.
func TestBootstrapBrokerDown(t *testing.T) {
	w := newWorld(t, realkafka.Config{Version: jvm.Newest, Controllers: 1, Brokers: 2})
	w.createTopic(t, "orders", 2)
	arguments := make(map[string][]string)
	for _, level := range []string{full, polling} {
		arguments[level] = append(w.connection(level), "--store.dir", t.TempDir())
		if level == full {
			arguments[level] = append(arguments[level], "--bootstrap-controller", w.SecuredControllerBootstrap()[0])
		}
		s := startSidecar(t, arguments[level]...)
		s.awaitReady(t)
		s.Stop(t)
	}
	require.NoError(t, w.KillBroker(1))
	for _, args := range arguments {
		outages := testbed.NewInbox(t, func(_ string, body []byte) []string {
			var m struct{ Kind, Broker string }
			if json.Unmarshal(body, &m) == nil && m.Kind == "brokerDown" {
				return []string{m.Broker}
			}
			return nil
		})
		s := startNotifying(t, outages.URL, append(args, "--notify.for", "1s")...)
		await.Until(t, "brokerDown is sent", func() error {
			if !slices.Contains(outages.All(), "1") {
				return errors.New(s.Process.Log())
			}
			return nil
		})
		s.awaitReady(t) // which needs the other broker at every level
		require.Contains(t, s.Process.Log(), w.SecuredBootstrap()[1], "the fallback keeps the listener")
		s.Stop(t)
	}
}
