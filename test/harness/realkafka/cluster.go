//go:build unix

// Package realkafka starts real Kafka clusters for tests.
//
// A Cluster is a KRaft quorum, or a ZooKeeper server, and its brokers. Each server is a separate process with a small
// heap, listening on the loopback interface. Servers exit when the cluster is closed and, on Linux, when the process
// that started them exits.
//
// A Cluster is not safe for concurrent use. Every method that starts or stops a server waits until the rest of the
// cluster sees the change. Errors include the tail of the server's log.
package realkafka

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

// Cluster is a running cluster.
type Cluster struct {
	// ID is the cluster id.
	ID string

	ctx         func() context.Context // returns the context for one wait
	config      Config
	dir         string
	java        java
	zooKeepers  []*node // one server in ZooKeeper mode, otherwise empty
	controllers []*node
	brokers     []*node
	client      *kgo.Client
	members     []*jvm.Process
}

// Start starts a cluster and waits until every broker sees all the others. The cluster is closed when the test ends. If
// the test failed, the tail of each server's log is printed and the servers' files are kept.
func Start(t testing.TB, config Config) *Cluster {
	t.Helper()
	dir, err := os.MkdirTemp("", "realkafka-")
	if err != nil {
		t.Fatal(err)
	}
	c, err := run(func() context.Context { return await.Context(t) }, dir, config)
	if err != nil {
		t.Fatalf("start Kafka: %v", err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("servers' files are kept in %s\n%s", dir, c.Tails())
		}
		if err := c.Close(); err != nil {
			t.Errorf("close cluster: %v", err)
		}
		if !t.Failed() {
			os.RemoveAll(dir)
		}
	})
	return c
}

// Run is like Start, for use outside of tests. The servers' files go in dir, which must exist and be empty. The caller
// must close the cluster.
func Run(dir string, config Config) (*Cluster, error) { return run(context.Background, dir, config) }

func run(ctx func() context.Context, dir string, config Config) (*Cluster, error) {
	config = config.withDefaults()
	java, err := newJava(ctx(), config.Version)
	if err != nil {
		return nil, err
	}
	c := &Cluster{ID: randomID(), ctx: ctx, config: config, dir: dir, java: java}
	if err := c.start(); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Cluster) start() error {
	if err := c.layOut(); err != nil {
		return err
	}
	if err := c.format(c.nodes()); err != nil {
		return err
	}
	var err error
	if c.client, err = kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...)); err != nil {
		return err
	}
	if err := c.runAll(); err != nil || !c.config.ZooKeeper {
		return err
	}
	// In ZooKeeper mode, the first broker generates the cluster ID.
	metadata, err := c.Admin().BrokerMetadata(c.ctx())
	c.ID = metadata.Cluster
	return err
}

// runAll starts all servers.
func (c *Cluster) runAll() error {
	// Start the controllers first, so that they elect a leader without competing for CPU. On a small machine, brokers
	// that start at the same time cause elections to fail.
	for _, nodes := range [][]*node{c.zooKeepers, c.controllers, c.brokers} {
		for _, n := range nodes {
			if err := c.run(n); err != nil {
				return err
			}
		}
		if err := c.waitReady(); err != nil {
			return err
		}
	}
	return nil
}

// layOut assigns each server its identity and ports.
func (c *Cluster) layOut() error {
	count := c.config.Controllers + c.config.Brokers
	ports, err := FreePorts(2*count + 1)
	if err != nil {
		return err
	}
	for i := range count {
		n := &node{port: ports[i]}
		if c.config.Security != nil {
			n.securedPort = ports[count+i]
		}
		if i < c.config.Controllers {
			n.id, n.role, n.directoryID = firstController+int32(i), roleController, randomID()
			c.controllers = append(c.controllers, n)
		} else {
			n.id, n.role, n.logDirs = firstBroker+int32(len(c.brokers)), roleBroker, c.config.LogDirs
			if c.config.ZooKeeper {
				n.mode = zooKeeperMode
			}
			if r := len(c.brokers); r < len(c.config.Racks) {
				n.rack = c.config.Racks[r]
			}
			c.brokers = append(c.brokers, n)
		}
	}
	if c.config.Combined {
		for i, n := range c.controllers {
			c.brokers[i].combinedPort = n.port
		}
		c.controllers = nil
	}
	if c.config.ZooKeeper {
		c.zooKeepers = []*node{{id: zooKeeperID, role: roleZooKeeper, port: ports[2*count]}}
	}
	for _, n := range c.nodes() {
		n.dir = filepath.Join(c.dir, n.name())
		if err := os.MkdirAll(n.dir, 0o755); err != nil {
			return err
		}
	}
	return c.writeCertificates()
}

func (c *Cluster) writeCertificates() error {
	s := c.config.Security
	if s == nil {
		return nil
	}
	var err error
	if s.authority, err = newAuthority(); err != nil {
		return err
	}
	expiry := time.Now().Add(cmp.Or(s.CertificateLife, certificateLife))
	for _, n := range c.nodes() {
		if err := s.authority.writeStores(n, expiry); err != nil {
			return err
		}
	}
	return nil
}

// Close kills the members and the servers, brokers before controllers, and keeps their files.
func (c *Cluster) Close() error {
	if c.client != nil {
		c.client.Close()
	}
	var errs []error
	for _, m := range c.members {
		errs = append(errs, m.Kill())
	}
	for _, n := range slices.Concat(c.brokers, c.controllers, c.zooKeepers) {
		errs = append(errs, n.kill())
	}
	return errors.Join(errs...)
}

// Tails returns the tail of every server's log.
func (c *Cluster) Tails() string {
	var b strings.Builder
	for _, n := range c.nodes() {
		fmt.Fprintf(&b, "--- %s\n%s\n", n.name(), n.tail())
	}
	return b.String()
}

// Version returns the Kafka version that the cluster is running.
func (c *Cluster) Version() string { return c.config.Version }

// Admin returns an admin client for the plaintext listeners. It is closed with the cluster.
func (c *Cluster) Admin() *kadm.Client { return kadm.NewClient(c.client) }

// Bootstrap returns the plaintext host:port of every broker, running or not.
func (c *Cluster) Bootstrap() []string { return addresses(c.brokers, (*node).address) }

// ControllerBootstrap returns the plaintext host:port of every controller, running or not.
func (c *Cluster) ControllerBootstrap() []string {
	return addresses(c.quorum(), (*node).controllerAddress)
}

// quorum returns the servers that have the controller role.
func (c *Cluster) quorum() []*node {
	if c.config.Combined {
		return c.brokers[:c.config.Controllers]
	}
	return c.controllers
}

func addresses(nodes []*node, address func(*node) string) []string {
	var out []string
	for _, n := range nodes {
		out = append(out, address(n))
	}
	return out
}

// nodes returns the servers in startup order.
func (c *Cluster) nodes() []*node {
	return slices.Concat(c.zooKeepers, c.controllers, c.brokers)
}

// find returns the server with the given node ID. It panics on an unknown ID, which is a bug in the test.
func (c *Cluster) find(id int32) *node {
	for _, n := range c.nodes() {
		if n.id == id {
			return n
		}
	}
	panic(fmt.Sprintf("realkafka: no server with node id %d", id))
}

// randomID returns a random UUID in Kafka's text form. It never starts with a dash, which Kafka rejects on the command
// line.
func randomID() string {
	for {
		var b [16]byte
		rand.Read(b[:])
		if id := base64.RawURLEncoding.EncodeToString(b[:]); id[0] != '-' {
			return id
		}
	}
}
