//go:build e2e && unix

package access

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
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
		s.stop(t)
	}
	require.NoError(t, w.KillBroker(1))
	for _, args := range arguments {
		var reported atomic.Bool
		webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var m struct{ Kind, Broker string }
			if json.NewDecoder(r.Body).Decode(&m) == nil && m.Kind == "brokerDown" && m.Broker == "1" {
				reported.Store(true)
			}
		}))
		t.Cleanup(webhook.Close)
		t.Setenv("KRAFTSIDE_NOTIFY_WEBHOOK_URL", webhook.URL)
		s := startSidecar(t, append(args, "--notify.for", "1s")...)
		await.Until(t, "brokerDown is sent", func() error {
			if !reported.Load() {
				return errors.New(s.Log())
			}
			return nil
		})
		s.awaitReady(t) // which needs the other broker at every level
		require.Contains(t, s.Log(), w.SecuredBootstrap()[1], "the fallback keeps the listener")
		s.stop(t)
	}
}
