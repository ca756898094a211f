//go:build unix

package realkafka

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
)

// mode is where a server keeps the cluster metadata.
type mode int

const (
	kraftMode mode = iota
	zooKeeperMode
	// migrationMode is a ZooKeeper-mode broker or a KRaft controller that takes part in a migration (KIP-866).
	migrationMode
)

// zooKeeperProperties returns the configuration of a standalone ZooKeeper server.
func zooKeeperProperties(n *node) map[string]string {
	return map[string]string{
		"dataDir":            n.dataDir(),
		"clientPortAddress":  "127.0.0.1",
		"clientPort":         fmt.Sprint(n.port),
		"tickTime":           "500",
		"preAllocSize":       "1024",
		"admin.enableServer": "false",
	}
}

// useZooKeeper converts the KRaft configuration p of server n to ZooKeeper mode or migration mode.
func (c *Cluster) useZooKeeper(n *node, p map[string]string) {
	p["zookeeper.connect"] = c.zooKeepers[0].address()
	p["zookeeper.session.timeout.ms"] = "6000"
	p["zookeeper.connection.timeout.ms"] = "60000"
	if n.mode == migrationMode {
		p["zookeeper.metadata.migration.enable"] = "true"
		p["inter.broker.listener.name"] = plainListener
	} else {
		delete(p, "controller.listener.names")
		delete(p, "controller.quorum.voters")
	}
	if n.role == roleController {
		return
	}
	delete(p, "node.id")
	delete(p, "process.roles")
	p["broker.id"] = fmt.Sprint(n.id)
	if c.config.Security != nil {
		p["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer"
	}
}

// BeginMigration starts to migrate a ZooKeeper-mode cluster without Security to KRaft (KIP-866). It adds one
// controller, restarts each broker with the migration enabled, and waits until the controller has copied the metadata.
func (c *Cluster) BeginMigration() error {
	ports, err := FreePorts(1)
	if err != nil {
		return err
	}
	n := &node{id: firstController, role: roleController, mode: migrationMode, port: ports[0]}
	n.dir = filepath.Join(c.dir, n.name())
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return err
	}
	c.controllers = []*node{n}
	if err := c.format(c.controllers); err != nil {
		return err
	}
	if err := c.StartController(n.id); err != nil {
		return err
	}
	if err := c.roll(c.brokers, migrationMode); err != nil {
		return err
	}
	return n.await(c.ctx(), "copy the metadata", func() (bool, error) {
		log, err := os.ReadFile(n.logFile())
		return bytes.Contains(log, []byte("to DUAL_WRITE state")), err
	})
}

// FinishMigration restarts each broker in KRaft mode after BeginMigration, and then finalizes the migration by
// restarting the controller without ZooKeeper.
func (c *Cluster) FinishMigration() error {
	if err := c.roll(c.brokers, kraftMode); err != nil {
		return err
	}
	c.config.ZooKeeper = false
	return c.roll(c.controllers, kraftMode)
}

// roll restarts servers in another mode, one at a time.
func (c *Cluster) roll(nodes []*node, to mode) error {
	for _, n := range nodes {
		if err := n.stop(c.ctx()); err != nil {
			return err
		}
		n.mode = to
		if err := c.run(n); err != nil {
			return err
		}
		if err := c.waitReady(); err != nil {
			return err
		}
	}
	return nil
}
