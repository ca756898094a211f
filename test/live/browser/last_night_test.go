//go:build e2e && unix

package browser

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

const messagesPerSecond = 10

// TestLastNight breaks a group on real Kafka, lets it recover and restarts kraftside. It then asks what happened, in every way
// that a user can. Screenshots go to bin/last-night.
func TestLastNight(t *testing.T) {
	program := kraftsidebin.SidecarPath(t)
	cluster := realkafka.Start(t, realkafka.Config{
		Controllers: 1, Brokers: 2, Properties: map[string]string{"broker.session.timeout.ms": "18000"},
		Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: map[string]string{"shop": "secret"}},
	})
	readOrders := startPayments(t, cluster)
	var links sync.Map // by the status of the notification
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var n struct{ Group, Status, URL string }
		if assert.NoError(t, json.NewDecoder(r.Body).Decode(&n)) && n.Group == "payments" {
			links.Store(n.Status, n.URL)
		}
	}))
	defer webhook.Close()
	awaitLink := func(status string) (link any) {
		await.True(t, "a notification that is "+status, func() (sent bool) { link, sent = links.Load(status); return sent })
		return link
	}
	ports, err := realkafka.FreePorts(2)
	require.NoError(t, err)
	address, store := fmt.Sprint("127.0.0.1:", ports[0]), t.TempDir()
	page := "http://" + address + "/"
	start := func(program string) *launch.Process {
		cmd := launch.Sidecar(program, append(process.Kafka(cluster.Bootstrap(), cluster.ControllerBootstrap()), "--groups.scope=all",
			"--cluster-name=prod", "--http.listen", address, "--admin.listen=", "--store.dir", store, "--notify.for=10s", "--notify.ui-url", page)...)
		cmd.Env = append(os.Environ(), "KRAFTSIDE_NOTIFY_WEBHOOK_URL="+webhook.URL)
		p := launch.ForTest(t, cmd)
		await.Until(t, "the sidecar", func() error {
			time.Sleep(time.Second)
			return exec.Command(program, "status", "--server", address).Run()
		})
		return p
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	run := func(line string) string {
		out, _ := exec.Command(program, strings.Fields(line)...).CombinedOutput() // the caller checks the output
		t.Logf("kraftside %s\n%.6000s", line, out)
		return string(out)
	}
	run("target add prod --server " + address)
	run("target add staging --bootstrap-server " + cluster.Bootstrap()[0])
	run(fmt.Sprint("target add dev --server 127.0.0.1:", ports[1]))
	sidecar, dashboard := start(program), startPrometheus(t, address)
	t.Log(sidecar.Log())
	time.Sleep(100 * time.Second) // the group's baseline forms
	dashboard.checkHealthy(t)

	_, err = cluster.Admin().DeleteACLs(t.Context(), readOrders)
	require.NoError(t, err)
	broken := time.Now()
	t.Setenv("ALERT_URL", awaitLink("firing").(string))
	require.NoError(t, cluster.StopBroker(2))
	t.Setenv("OVERVIEW_URL", servingAt(t, tokenURL, program, "ui", "--all-targets", "--port", "0", "--no-browser"))
	play(t, "night-during", page, nil)
	assert.Regexp(t, `prod +critical +group payments: stalled; 1 broker down`, run("status --all-targets"))
	dashboard.checkBroken(t)
	require.NoError(t, cluster.StartBroker(2))
	_, err = cluster.Admin().CreateACLs(t.Context(), readOrders)
	require.NoError(t, err)
	awaitLink("resolved")

	require.NoError(t, sidecar.Stop())
	start(program)
	time.Sleep(20 * time.Second)

	explain := fmt.Sprint("explain payments --target prod --at ", broken.Add(100*time.Second).UnixMilli())
	assert.Regexp(t, `(?s)^\w+ +payments had an incident.*because\s+the\s+ACL.*\ncritical incident`, run(explain))
	var got struct{ Past struct{ Lag []api.LagSpan } }
	encoded, err := exec.Command(program, strings.Fields(explain+" -o json")...).Output()
	require.NoError(t, errors.Join(err, json.Unmarshal(encoded, &got)))
	require.NotEmpty(t, got.Past.Lag)
	stalled := time.UnixMilli(int64(got.Past.Lag[0].Until)).Sub(broken).Seconds()
	assert.InDelta(t, stalled*messagesPerSecond, got.Past.Lag[0].Messages, 10*messagesPerSecond)
	assert.InDelta(t, stalled*1000, got.Past.Lag[0].AgeMs, 10_000)
	assert.Regexp(t, `(?s)was stalled.*recovered.*In the cluster.*because the ACL.*Cluster: .*ACL`, run("report payments --target prod"))
	play(t, "night-after", page, nil)
}

// startPayments runs a group with steady traffic, and returns the ACL that lets it read its topic.
func startPayments(t *testing.T, cluster *realkafka.Cluster) *kadm.ACLBuilder {
	mayRead := func() *kadm.ACLBuilder {
		return kadm.NewACLs().Allow("User:shop").AllowHosts("*").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
	}
	_, topicErr := cluster.Admin().CreateTopic(t.Context(), 2, 2, nil, "orders")
	_, readErr := cluster.Admin().CreateACLs(t.Context(), mayRead().Operations(kadm.OpRead, kadm.OpDescribe).Topics("orders").Groups("payments"))
	producer, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	require.NoError(t, errors.Join(topicErr, readErr, err))
	t.Cleanup(producer.Close)
	go func() {
		for ticks := time.Tick(time.Second / messagesPerSecond); t.Context().Err() == nil; <-ticks {
			producer.TryProduce(t.Context(), kgo.StringRecord("order"), nil)
		}
	}()
	groupmember.ForTest(t, nil, kgo.SeedBrokers(cluster.SecuredBootstrap()...), kgo.SASL(plain.Auth{User: "shop", Pass: "secret"}.AsMechanism()),
		kgo.ClientID("payments-1"), kgo.ConsumerGroup("payments"), kgo.ConsumeTopics("orders"))
	return mayRead().Topics("orders")
}
