//go:build e2e && unix

package access

import (
	"fmt"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// TestBootstrapOnly starts with nothing but an address and the client.properties file that Kafka's own tool accepts.
func TestBootstrapOnly(t *testing.T) {
	for name, config := range map[string]realkafka.Config{
		jvm.Newest:  {Version: jvm.Newest},
		"ZooKeeper": {Version: jvm.Kafka39, ZooKeeper: true},
		"3.3":       {Version: jvm.Kafka33},
	} {
		t.Run(name, func(t *testing.T) {
			config.Controllers, config.Brokers = 1, 2
			w := newWorld(t, config)
			w.createTopic(t, "orders", 1)
			w.produce(t, "orders", "ok", "ok", poison, "ok")
			w.join(t, "billing-classic", "orders")
			w.awaitCommit(t, "billing-classic", "orders", 2)
			require.Contains(t, w.listGroups(t, offsetsTopic), "billing-classic")

			for _, level := range []string{offsetsTopic, polling} {
				began := time.Now()
				s := startSidecar(t, w.connection(level)...)
				status := s.awaitReady(t)
				ready := time.Since(began)
				require.Equal(t, level, status.Access.Level)
				require.Equal(t, config.ZooKeeper, status.Access.ZooKeeper)
				s.awaitLag(t, "billing-classic", 2)
				t.Logf("level %s: ready after %.1f s, lag after %.1f s", level, ready.Seconds(), time.Since(began).Seconds())
				s.Stop(t)

				began = time.Now()
				out, notes, err := testbed.Answer(t, append([]string{"groups"}, w.connection(level)...)...)
				require.NoError(t, err)
				require.Contains(t, out, "billing-classic")
				t.Logf("level %s: one-shot groups after %.1f s\n%s%s", level, time.Since(began).Seconds(), out, notes)
			}

			s := startSidecar(t, w.connection(offsetsTopic)...)
			s.awaitReady(t)
			require.NoError(t, w.KillBroker(2))
			await.Until(t, "the history shows the outage", func() error {
				history, _ := s.Text(t, "history") // partitions are unreadable for a moment
				if !outage.MatchString(history) {
					return fmt.Errorf("%s", history)
				}
				require.NotContains(t, history, "rack")
				return nil
			})
		})
	}
}

var outage = regexp.MustCompile(`metadata polled +broker 2 became unavailable`)

// listGroups runs Kafka's own kafka-consumer-groups tool with a user's client.properties.
func (w *world) listGroups(t *testing.T, user string) string {
	classPath, err := jvm.ClassPath(t.Context(), jvm.Newest)
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), "java", append([]string{
		"-XX:TieredStopAtLevel=1", "-cp", classPath, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--list",
	}, w.connection(user)...)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

func (s *sidecar) awaitLag(t *testing.T, group string, messages int64) {
	await.Until(t, "the lag of group "+group+" is known", func() error {
		g, err := s.group(t, group)
		if err != nil || hasLag(g, messages) {
			return err
		}
		return fmt.Errorf("%+v", g.Lag)
	})
}

// TestFindsControllers checks that the full level needs no controller address if the controllers are reachable, and
// that a cluster without groups is not mistaken for one that hides __consumer_offsets.
func TestFindsControllers(t *testing.T) {
	c := testbed.Start(t, realkafka.Config{Version: jvm.Newest, Controllers: 1, Brokers: 1})
	status := startSidecar(t, "--bootstrap-server", c.Bootstrap()[0]).awaitReady(t)
	require.Equal(t, &api.Access{Level: full, Missing: []api.Reason{}}, status.Access)
	require.Equal(t, "quorum", *status.Metadata.Source)
	topics, err := c.Admin().ListTopicsWithInternal(t.Context())
	require.NoError(t, err)
	require.Empty(t, topics, "checking access must not create a topic")
}

func hasLag(g *api.Group, messages int64) bool {
	return g.Lag != nil && g.Lag.Messages != nil && *g.Lag.Messages == messages
}
