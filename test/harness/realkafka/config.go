//go:build unix

package realkafka

import (
	"fmt"
	"go/version"
	"maps"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// Broker IDs start at 1, and controller IDs start at 3001.
const (
	firstBroker     = 1
	firstController = 3001
	zooKeeperID     = 2181
)

// Config describes the cluster to start. The zero value is three controllers and three brokers of the newest Kafka
// version, with each broker in its own rack and no security.
type Config struct {
	// Version is a Kafka release, for example "4.1.2". Empty means jvm.Newest.
	Version string
	// ZooKeeper runs the brokers in ZooKeeper mode, with one ZooKeeper server and no controllers. It requires
	// Kafka 3.x.
	ZooKeeper bool
	// Controllers and Brokers are the number of servers in each role. Zero means 3.
	Controllers, Brokers int
	// Combined runs the controllers inside the first brokers, under the brokers' node IDs. It implies StaticQuorum, and
	// does not support Security.
	Combined bool
	// Racks holds the rack of each broker, in order of node id. Nil means rack-1, rack-2 and so on; an empty string
	// or a missing entry means no rack.
	Racks []string
	// Properties is added to every server's configuration and overrides this package's defaults.
	Properties map[string]string
	// EditBroker, if not nil, may change a broker's complete configuration before each of its starts.
	EditBroker func(id int32, properties map[string]string)
	// EditController is like EditBroker, for the controllers.
	EditController func(id int32, properties map[string]string)
	// JavaOptions follow and override the default JVM options, which favor fast startup and a small footprint.
	JavaOptions []string
	// ServerOptions, if not nil, returns further JVM options for one server, such as a Java agent with its own port.
	ServerOptions func(id int32) []string
	// LogDirs is the number of log directories per broker. Zero means 1. The first one holds the metadata log.
	LogDirs int
	// StaticQuorum lists the voters in the configuration, as before Kafka 3.9, instead of in the metadata log. It
	// is implied for those versions.
	StaticQuorum bool
	// FormatOptions are extra arguments for the storage tool, such as --feature.
	FormatOptions []string
	// Security, if not nil, adds secured listeners alongside the plaintext ones.
	Security *Security
}

// AsDeployed returns JavaOptions that resemble Kafka's start script, with the given heap size (such as "2g"). Use it
// when benchmarking a broker.
func AsDeployed(heap string) []string {
	return []string{
		"-Xms" + heap, "-Xmx" + heap, "-XX:TieredStopAtLevel=4", "-XX:-UseSerialGC", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
		"-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
	}
}

func (c Config) withDefaults() Config {
	if c.Version == "" {
		c.Version = jvm.Newest
	}
	if c.ZooKeeper {
		c.Controllers = 0
	} else if c.Controllers == 0 {
		c.Controllers = 3
	}
	c.StaticQuorum = c.StaticQuorum || c.Combined || c.ZooKeeper || before(c.Version, "3.9")
	if c.Brokers == 0 {
		c.Brokers = 3
	}
	if c.Racks == nil {
		for i := range c.Brokers {
			c.Racks = append(c.Racks, fmt.Sprintf("rack-%d", i+1))
		}
	}
	if c.Security != nil {
		own := *c.Security // copied because each cluster gets its own CA
		c.Security = &own
	}
	return c
}

// before reports whether a Kafka version is older than a minor release such as "3.9".
func before(release, minor string) bool { return version.Compare("go"+release, "go"+minor) < 0 }

// earlyAccess reports whether this Kafka version requires unstable features to enable share and streams groups.
func (c Config) earlyAccess() bool {
	return strings.HasPrefix(c.Version, "4.1.")
}

// formatFeatures returns the storage tool arguments that enable every group type in the Kafka version. Share groups
// stay disabled in 4.0, where their records have a different format and no hash.
func (c Config) formatFeatures() []string {
	if !c.earlyAccess() {
		return nil
	}
	const level41IV1 = "metadata.version=27"
	var args []string
	for _, f := range []string{level41IV1, "group.version=1", "share.version=1", "streams.version=1"} {
		args = append(args, "--feature", f)
	}
	return args
}

// shared returns the properties common to all servers. They make changes visible quickly (short heartbeats and
// sessions, frequent snapshots) and keep servers small (few partitions, threads and buffers). Kafka ignores properties
// that it does not recognize.
func (c Config) shared() map[string]string {
	replication := fmt.Sprint(min(3, c.Brokers))
	p := map[string]string{
		"controller.listener.names":              controllerListener,
		"broker.session.timeout.ms":              "5000",
		"broker.heartbeat.interval.ms":           "1500",
		"initial.broker.registration.timeout.ms": "180000",
		"num.network.threads":                    "1",
		"num.io.threads":                         "2",
		"background.threads":                     "2",
		"num.replica.fetchers":                   "1",
		"log.cleaner.dedupe.buffer.size":         "1500000",
		"log.cleaner.io.buffer.size":             "65536",
		"log.initial.task.delay.ms":              "1000",
		"replica.lag.time.max.ms":                "4000",
		"offsets.topic.num.partitions":           "4",
		"offsets.topic.replication.factor":       replication,

		"transaction.state.log.num.partitions":             "2",
		"transaction.state.log.replication.factor":         replication,
		"transaction.state.log.min.isr":                    "1",
		"share.coordinator.state.topic.num.partitions":     "2",
		"share.coordinator.state.topic.replication.factor": replication,
		"share.coordinator.state.topic.min.isr":            "1",

		"metadata.log.max.record.bytes.between.snapshots": "20000",

		"group.coordinator.threads":                "1",
		"group.initial.rebalance.delay.ms":         "0",
		"group.streams.initial.rebalance.delay.ms": "0",
	}
	for _, kind := range []string{"consumer", "share", "streams"} {
		p["group."+kind+".heartbeat.interval.ms"] = "500"
		p["group."+kind+".min.heartbeat.interval.ms"] = "250"
		p["group."+kind+".session.timeout.ms"] = "10000"
		p["group."+kind+".min.session.timeout.ms"] = "3000"
	}
	if c.earlyAccess() {
		p["group.coordinator.rebalance.protocols"] = "classic,consumer,share,streams"
		p["unstable.feature.versions.enable"] = "true"
		p["unstable.api.versions.enable"] = "true"
	}
	return p
}

// properties returns the complete configuration of one server.
func (c *Cluster) properties(n *node) map[string]string {
	if n.role == roleZooKeeper {
		return zooKeeperProperties(n)
	}
	p := c.config.shared()
	p["node.id"] = fmt.Sprint(n.id)
	p["process.roles"] = n.role
	p["log.dirs"] = strings.Join(n.dataDirs(), ",")
	if c.config.StaticQuorum {
		p["controller.quorum.voters"] = strings.Join(c.voters(func(v *node) string { return "" }), ",")
	} else {
		p["controller.quorum.bootstrap.servers"] = strings.Join(c.ControllerBootstrap(), ",")
	}
	p["listeners"] = n.listeners()
	if n.role == roleBroker {
		p["advertised.listeners"] = n.listeners()
		p["inter.broker.listener.name"] = plainListener
		if n.rack != "" {
			p["broker.rack"] = n.rack
		}
	}
	if n.combinedPort != 0 {
		p["process.roles"] += "," + roleController
		p["listeners"] += "," + controllerListener + "://" + n.controllerAddress()
	}
	if c.config.Security != nil {
		maps.Copy(p, c.config.Security.properties(n))
	} else {
		p["listener.security.protocol.map"] = plainMap
	}
	if n.mode != kraftMode {
		c.useZooKeeper(n, p)
	}
	maps.Copy(p, c.config.Properties)
	if n.role == roleBroker && c.config.EditBroker != nil {
		c.config.EditBroker(n.id, p)
	}
	if n.role == roleController && c.config.EditController != nil {
		c.config.EditController(n.id, p)
	}
	return p
}
