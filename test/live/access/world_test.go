//go:build e2e && unix

package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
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
	*realkafka.Cluster
	dir string
}

func newWorldWithoutACLs(t *testing.T, c realkafka.Config) *world {
	kraftsidebin.Path(t) // compiling must not compete with Kafka
	c.Security = &realkafka.Security{Protocol: "SASL_SSL", Users: map[string]string{}}
	for _, user := range levels {
		c.Security.Users[user] = "secret"
	}
	w := &world{realkafka.Start(t, c), t.TempDir()}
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
		w.allow(t, user, kadm.NewACLs().Topics("*").Groups("*").Operations(kadm.OpDescribe))
	}
	for _, user := range []string{full, offsetsTopic} {
		w.allow(t, user, kadm.NewACLs().Topics("*").Operations(kadm.OpDescribeConfigs))
		w.allow(t, user, kadm.NewACLs().Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs))
		w.allow(t, user, kadm.NewACLs().Topics("__consumer_offsets").Operations(kadm.OpRead))
	}
	w.allow(t, full, kadm.NewACLs().Clusters().Operations(kadm.OpClusterAction))
	return w
}

func (w *world) properties(user string) string { return filepath.Join(w.dir, user+".properties") }

// connection returns the flags with which a user connects.
func (w *world) connection(user string) []string {
	return []string{"--bootstrap-server", w.SecuredBootstrap()[0], "--command-config", w.properties(user)}
}

func (w *world) allow(t *testing.T, user string, acls *kadm.ACLBuilder) {
	results, err := w.Admin().CreateACLs(t.Context(), acls.ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:"+user))
	require.NoError(t, err)
	for _, r := range results {
		require.NoError(t, r.Err)
	}
}

func (w *world) createTopic(t *testing.T, name string, partitions int32) {
	_, err := w.Admin().CreateTopic(t.Context(), partitions, int16(len(w.BrokerIDs())), nil, name)
	require.NoError(t, err)
}

// kraftside runs a command, and returns its standard output and standard error. Findings are not an error.
func kraftside(t *testing.T, args ...string) (out, notes string, err error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), kraftsidebin.Path(t), args...)
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if exit := new(exec.ExitError); err != nil && (!errors.As(err, &exit) || exit.ExitCode() != 3) {
		return string(stdout), stderr.String(), fmt.Errorf("kraftside %v: %w\n%s%s", args, err, stdout, &stderr)
	}
	return string(stdout), stderr.String(), nil
}

// sidecar is a `kraftside run` process.
type sidecar struct{ *launch.Process }

func startSidecar(t *testing.T, args ...string) *sidecar {
	flags := append([]string{"--http.listen", "127.0.0.1:0", "--admin.listen="}, args...)
	return &sidecar{launch.ForTest(t, launch.Sidecar(kraftsidebin.Path(t), flags...))}
}

func (s *sidecar) stop(t *testing.T) { require.NoError(t, s.Stop()) }

// text runs a command against the sidecar.
func (s *sidecar) text(t *testing.T, args ...string) (string, error) {
	address, err := s.Address()
	if err != nil {
		return "", err
	}
	out, _, err := kraftside(t, append(args, "--server", "http://"+address)...)
	return out, err
}

// decode runs a command against the sidecar with -o json, and decodes its output.
func (s *sidecar) decode(t *testing.T, to any, args ...string) error {
	out, err := s.text(t, append(args, "-o", "json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(out), to)
}

func (s *sidecar) group(t *testing.T, id string) (*api.Group, error) {
	var list struct{ Groups []api.Group }
	if err := s.decode(t, &list, "groups", id); err != nil {
		return nil, err
	}
	require.Len(t, list.Groups, 1)
	return &list.Groups[0], nil
}

// awaitReady waits until the sidecar is ready, and returns its status.
func (s *sidecar) awaitReady(t *testing.T) (status *api.Status) {
	await.Until(t, "the sidecar is ready", func() error {
		status = new(api.Status)
		if err := s.decode(t, status, "status"); err != nil || status.Ready {
			return err
		}
		return fmt.Errorf("%v", status.Reasons)
	})
	return status
}
