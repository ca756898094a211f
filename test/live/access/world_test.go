//go:build e2e && unix

package access

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// Each level is also the name of the user whose ACLs enforce it.
const (
	full         = "full"
	offsetsTopic = "offsetsTopic"
	polling      = "polling"
)

var levels = []string{full, offsetsTopic, polling}

// world is a cluster with SASL_SSL listeners, and a client.properties file for each level.
type world struct {
	*testbed.Cluster
	dir string
}

func newWorldWithoutACLs(t *testing.T, c realkafka.Config) *world {
	c.Security = &realkafka.Security{Protocol: "SASL_SSL", Users: map[string]string{}}
	for _, user := range levels {
		c.Security.Users[user] = "secret"
	}
	w := &world{testbed.Start(t, c), t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(w.dir, "ca.pem"), w.AuthorityPEM(), 0o600))
	keytool := exec.CommandContext(t.Context(), "keytool", strings.Fields(
		"-importcert -noprompt -file ca.pem -keystore trust.jks -storetype JKS -storepass storepass")...)
	keytool.Dir = w.dir
	out, err := keytool.CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, user := range levels {
		require.NoError(t, os.WriteFile(w.properties(user), fmt.Appendf(nil, `security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="secret";
ssl.truststore.location=%s/trust.jks
ssl.truststore.password=storepass
`, user, w.dir), 0o600))
	}
	return w
}

// newWorld returns a world in which each level's user has the ACLs of that level.
func newWorld(t *testing.T, c realkafka.Config) *world {
	w := newWorldWithoutACLs(t, c)
	for _, user := range levels {
		w.Grant(t, testbed.Allow(user, kadm.OpDescribe).Topics("*").Groups("*"))
	}
	for _, user := range []string{full, offsetsTopic} {
		w.Grant(t, testbed.Allow(user, kadm.OpDescribeConfigs).Topics("*"))
		w.Grant(t, testbed.Allow(user, kadm.OpDescribe, kadm.OpDescribeConfigs).Clusters())
		w.Grant(t, testbed.Allow(user, kadm.OpRead).Topics("__consumer_offsets"))
	}
	w.Grant(t, testbed.Allow(full, kadm.OpClusterAction).Clusters())
	return w
}

func (w *world) properties(user string) string { return filepath.Join(w.dir, user+".properties") }

// connection returns the flags with which a user connects.
func (w *world) connection(user string) []string {
	return []string{"--bootstrap-server", w.SecuredBootstrap()[0], "--command-config", w.properties(user)}
}

func (w *world) createTopic(t *testing.T, name string, partitions int32) {
	_, err := w.Admin().CreateTopic(t.Context(), partitions, int16(len(w.BrokerIDs())), nil, name)
	require.NoError(t, err)
}

// sidecar adds the queries of this suite to a sidecar.
type sidecar struct{ *testbed.Sidecar }

func startSidecar(t *testing.T, flags ...string) *sidecar {
	return &sidecar{testbed.StartSidecar(t, flags...)}
}

// startNotifying starts a sidecar that sends its notifications to a webhook.
func startNotifying(t *testing.T, webhookURL string, flags ...string) *sidecar {
	s := testbed.NewSidecar(t, flags...)
	s.Env = []string{"KRAFTSIDE_NOTIFY_WEBHOOK_URL=" + webhookURL}
	s.Start(t)
	return &sidecar{s}
}

func (s *sidecar) group(t *testing.T, id string) (*api.Group, error) {
	var list struct{ Groups []api.Group }
	if err := s.Decode(t, &list, "groups", id); err != nil {
		return nil, err
	}
	require.Len(t, list.Groups, 1)
	return &list.Groups[0], nil
}

// awaitReady waits until the sidecar is ready, and returns its status.
func (s *sidecar) awaitReady(t *testing.T) (status *api.Status) {
	await.Until(t, "the sidecar is ready", func() error {
		status = new(api.Status)
		if err := s.Decode(t, status, "status"); err != nil || status.Ready {
			return err
		}
		return fmt.Errorf("%v", status.Reasons)
	})
	return status
}
