package alerts

import (
	"log/slog"
	"net/http"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

// newcomer is an instance that has read nothing from Kafka, until its view is replaced.
type newcomer struct {
	*pair
	notifier *notify.Notifier
	view     func() *pipeline.View
}

func simulateNewcomer(t *testing.T, scope pipeline.Scope, test func(*newcomer)) {
	simulate(t, func(w *world) {
		n := &newcomer{pair: &pair{world: w, status: http.StatusOK}}
		w.rules.Config.Webhook.URL = "http://webhook.test"
		n.notifier = notify.New(notify.Options{
			Config: w.rules.Config, Log: slog.New(slog.DiscardHandler), Count: func(string, string, int) {}, Transport: n.pair,
		})
		for _, send := range n.notifier.Senders() {
			go send(w.t.Context())
		}
		empty, err := pipeline.New(pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
		require.NoError(w.t, err)
		blind := *empty.View()
		blind.Scope = scope
		blind.Metadata.Problem = &metadatalog.Problem{Kind: metadatalog.Unreachable, Err: syscall.ECONNREFUSED}
		n.view = func() *pipeline.View { return &blind }
		w.rules.Sender, w.rules.LacksClusterID = n.notifier, true
		test(n)
	})
}

// runAs evaluates the alerts with the given cluster label.
func (n *newcomer) runAs(cluster string, d time.Duration) {
	for range d / (5 * time.Second) {
		n.Run(5 * time.Second)
		n.Wait(time.Since(n.Now()))
		o := n.rules.Observe(n.t.Context(), n.view(), cluster, time.Now())
		n.notifier.Update(o.Active, func(a *notify.Alert) notify.Status { return o.Status(n.t.Context(), a) })
		synctest.Wait()
	}
}

func TestInstanceThatNeverReachedItsClusterPages(t *testing.T) {
	const firing, resolved = "firing clusterUnreachable as clusterUnreachable", "resolved clusterUnreachable as clusterUnreachable"
	for name, isMetadataReadable := range map[string]bool{"the cluster returns": true, "only a broker returns": false} {
		t.Run(name, func(t *testing.T) {
			simulateNewcomer(t, pipeline.All, func(n *newcomer) {
				n.runAs("wrong:9092", 3*time.Minute)
				require.Equal(n.t, []string{firing}, n.received)
				require.Equal(n.t, "critical", n.notifier.FiringAlert(n.notifier.Firing()[0]).Severity)
				n.runAs("corrected:9092", 3*time.Minute)
				require.Equal(n.t, []string{firing}, n.received)

				n.rules.LacksClusterID = false
				if isMetadataReadable {
					n.view = n.View
				}
				n.runAs("id", time.Minute)
				require.Equal(n.t, []string{firing, resolved}, n.received)
				require.Contains(n.t, n.lastText, "The cluster was unreachable")
			})
		})
	}
}

func TestSidecarWithoutAClusterIDOnlyWarns(t *testing.T) {
	simulateNewcomer(t, pipeline.Local, func(n *newcomer) {
		n.runAs("localhost:9092", 3*time.Minute)
		n.rules.LacksClusterID = false
		n.runAs("id", 3*time.Minute)
		require.Equal(n.t, []string{"firing metadataUnavailable as "}, n.received, "the ID alone ends nothing, and starts nothing")
		n.view = n.View
		n.runAs("id", time.Minute)
		require.Equal(n.t, []string{"firing metadataUnavailable as ", "resolved metadataUnavailable as "}, n.received)
	})
}
