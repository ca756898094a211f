//go:build unix

package realkafka

import "fmt"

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

// useZooKeeper converts the KRaft configuration p of broker n to ZooKeeper mode.
func (c *Cluster) useZooKeeper(n *node, p map[string]string) {
	for _, key := range []string{
		"node.id", "process.roles", "controller.listener.names", "controller.quorum.voters", "controller.quorum.bootstrap.servers",
	} {
		delete(p, key)
	}
	p["broker.id"] = fmt.Sprint(n.id)
	p["zookeeper.connect"] = c.zooKeepers[0].address()
	p["zookeeper.session.timeout.ms"] = "6000"
	p["zookeeper.connection.timeout.ms"] = "60000"
	if c.config.Security != nil {
		p["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer"
	}
}
