//go:build unix

// Package testbed is the fault harness of the live suites. It starts a real Kafka cluster with sidecars, injects faults, runs the
// command line and receives notifications. Everything that it starts is stopped when the test ends.
package testbed

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// Cluster is a real Kafka cluster. The embedded type kills, stops, freezes and resumes its servers.
type Cluster struct{ *realkafka.Cluster }

// Start builds kraftside, so that the compiler does not compete with Kafka for the CPU, and then starts a cluster.
func Start(t *testing.T, config realkafka.Config) *Cluster {
	kraftsidebin.Path(t)
	return &Cluster{realkafka.Start(t, config)}
}

// StartSidecars starts one sidecar per broker, and waits until all are ready. They are peers, and the sidecar of broker N listens
// on 127.0.0.N. Their flags only say where things are, so every timing is the default. prepare is called with each before it
// starts, and must add the flags that say where it reads the logs. The sidecars' own logs are kept in logDir.
func (c *Cluster) StartSidecars(t *testing.T, logDir string, prepare func(id int32, s *Sidecar)) map[int32]*Sidecar {
	port, sidecars := FreePort(t), make(map[int32]*Sidecar)
	for _, id := range c.BrokerIDs() {
		s := &Sidecar{
			Binary:  kraftsidebin.Path(t),
			Address: fmt.Sprintf("127.0.0.%d:%d", id, port),
			Store:   filepath.Join(t.TempDir(), "store"),
			LogFile: filepath.Join(logDir, fmt.Sprintf("sidecar-%d.log", id)),
			Flags: []string{
				"--node-id", fmt.Sprint(id), "--kafka.bootstrap", strings.Join(c.Bootstrap(), ","),
				"--peers.address", fmt.Sprintf("127.0.0.{id}:%d", port),
			},
		}
		prepare(id, s)
		s.Start(t)
		sidecars[id] = s
	}
	for _, s := range sidecars {
		s.AwaitReady(t)
	}
	return sidecars
}

// RestartAll starts stopped servers concurrently, because a controller may not finish starting without a quorum.
func (c *Cluster) RestartAll(t *testing.T, ids ...int32) {
	errs := make([]error, len(ids))
	var starts sync.WaitGroup
	for i, id := range ids {
		starts.Go(func() { errs[i] = c.Restart(id) })
	}
	starts.Wait()
	require.NoError(t, errors.Join(errs...))
}

// Allow returns ACLs that allow a user some operations from any host. The caller adds the resources, which match literally.
func Allow(user string, operations ...kadm.ACLOperation) *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:" + user).AllowHosts("*").Operations(operations...).ResourcePatternType(kadm.ACLPatternLiteral)
}

// Grant creates at least one ACL.
func (c *Cluster) Grant(t *testing.T, acls *kadm.ACLBuilder) {
	results, err := c.Admin().CreateACLs(await.Context(t), acls)
	require.NoError(t, err)
	require.NotEmpty(t, results)
	for _, r := range results {
		require.NoError(t, r.Err)
	}
}

// Revoke deletes exactly one ACL.
func (c *Cluster) Revoke(t *testing.T, acl *kadm.ACLBuilder) {
	results, err := c.Admin().DeleteACLs(await.Context(t), acl)
	require.NoError(t, err)
	require.Len(t, results, 1)
	require.Len(t, results[0].Deleted, 1)
}
