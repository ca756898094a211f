//go:build unix

package realkafka

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const pollInterval = 50 * time.Millisecond

// A StartOption permanently changes a server's configuration before it starts.
type StartOption func(*node)

// WithRack moves a broker to another rack; an empty rack means none.
func WithRack(rack string) StartOption {
	return func(n *node) { n.rack = rack }
}

// StartBroker starts a stopped or killed broker and waits until every running broker sees it. This takes a few seconds,
// because Kafka rejects the registration until the previous session has expired.
func (c *Cluster) StartBroker(id int32, options ...StartOption) error {
	if err := c.run(c.find(id), options...); err != nil {
		return err
	}
	return c.waitReady()
}

// Restart starts a stopped or killed server and waits for that server alone, so the others may be down or paused. It
// may run concurrently with calls that kill, pause, resume or restart other servers.
func (c *Cluster) Restart(id int32, options ...StartOption) error {
	n := c.find(id)
	if err := c.run(n, options...); err != nil {
		return err
	}
	return n.await(c.ctx(), "start", n.started)
}

// Launch is like Restart, but does not wait for the server to finish starting.
func (c *Cluster) Launch(id int32) error { return c.run(c.find(id)) }

// PID returns the ID of a server's current process.
func (c *Cluster) PID(id int32) int { return c.find(id).process.cmd.Process.Pid }

// StopBroker performs a controlled shutdown, in which the broker first transfers its leaderships and leaves its ISRs.
func (c *Cluster) StopBroker(id int32) error { return c.find(id).stop(c.ctx()) }

// KillBroker kills a broker.
func (c *Cluster) KillBroker(id int32) error { return c.find(id).kill() }

// Exited returns a channel that is closed when a server's current process exits.
func (c *Cluster) Exited(id int32) <-chan struct{} { return c.find(id).process.done }

// Pause suspends a server's process until Resume, simulating a long GC pause or a frozen host.
func (c *Cluster) Pause(id int32) error {
	return c.find(id).process.cmd.Process.Signal(syscall.SIGSTOP)
}

// Resume resumes a paused server.
func (c *Cluster) Resume(id int32) error {
	return c.find(id).process.cmd.Process.Signal(syscall.SIGCONT)
}

// Release sets the Kafka version that a server will run after its next restart.
func (c *Cluster) Release(id int32, version string) error {
	java, err := newJava(c.ctx(), version)
	if err == nil {
		c.find(id).java = &java
	}
	return err
}

// StartController starts a stopped or killed controller and waits until it is ready.
func (c *Cluster) StartController(id int32) error {
	if err := c.run(c.find(id)); err != nil {
		return err
	}
	return c.waitReady()
}

// StopController shuts a controller down gracefully.
func (c *Cluster) StopController(id int32) error { return c.find(id).stop(c.ctx()) }

// KillController kills a controller.
func (c *Cluster) KillController(id int32) error { return c.find(id).kill() }

// BrokerIDs returns the node IDs of all brokers, running or not.
func (c *Cluster) BrokerIDs() []int32 { return ids(c.brokers) }

// ControllerIDs returns the node IDs of all controllers, running or not.
func (c *Cluster) ControllerIDs() []int32 { return ids(c.controllers) }

func ids(nodes []*node) []int32 {
	var out []int32
	for _, n := range nodes {
		out = append(out, n.id)
	}
	return out
}

// Address returns the host:port of a server's plaintext listener.
func (c *Cluster) Address(id int32) string { return c.find(id).address() }

// LogDir returns a server's first log directory, which holds meta.properties and partitions such as
// __consumer_offsets-0.
func (c *Cluster) LogDir(id int32) string { return c.find(id).dataDir() }

// MetadataDir returns the directory of a server's copy of the metadata log.
func (c *Cluster) MetadataDir(id int32) string {
	return filepath.Join(c.LogDir(id), "__cluster_metadata-0")
}

// ConfigFile returns the configuration file that a server runs with.
func (c *Cluster) ConfigFile(id int32) string { return c.find(id).configFile() }

// ServerLog returns the path of a server's application log.
func (c *Cluster) ServerLog(id int32) string { return c.find(id).logFile() }

// ActiveController returns the node ID of the metadata quorum leader.
func (c *Cluster) ActiveController(ctx context.Context) (int32, error) {
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = []kmsg.DescribeQuorumRequestTopicPartition{kmsg.NewDescribeQuorumRequestTopicPartition()}
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return 0, fmt.Errorf("describe quorum: %w", err)
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return 0, fmt.Errorf("describe quorum: %w", err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, errors.New("describe quorum: no partition in the response")
	}
	p := resp.Topics[0].Partitions[0]
	return p.LeaderID, kerr.ErrorForCode(p.ErrorCode)
}

// Upgrade stops all servers and restarts them on another Kafka version with the same data. It leaves metadata.version
// unchanged.
func (c *Cluster) Upgrade(version string) error {
	java, err := newJava(c.ctx(), version)
	if err != nil {
		return err
	}
	for _, nodes := range [][]*node{c.brokers, c.controllers} {
		for _, n := range nodes {
			if err := n.stop(c.ctx()); err != nil {
				return err
			}
		}
	}
	c.config.Version, c.java = version, java
	return c.runAll()
}

// Replace kills all servers and starts a new cluster at the same addresses, with a new cluster ID and empty logs.
func (c *Cluster) Replace() error {
	var errs []error
	var all []int32
	for _, n := range c.nodes() {
		errs, all = append(errs, n.kill()), append(all, n.id)
	}
	c.ID = randomID()
	if err := errors.Join(append(errs, c.FormatAgain(all...))...); err != nil {
		return err
	}
	return c.runAll()
}

// UnregisterBroker removes the registration of a broker that is not running.
func (c *Cluster) UnregisterBroker(ctx context.Context, id int32) error {
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = id
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return fmt.Errorf("unregister broker %d: %w", id, err)
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return fmt.Errorf("unregister broker %d: %w", id, err)
	}
	return nil
}

// run writes a server's configuration and starts its process.
func (c *Cluster) run(n *node, options ...StartOption) error {
	for _, o := range options {
		o(n)
	}
	if err := n.writeConfig(c.properties(n)); err != nil {
		return err
	}
	java := c.java
	if n.java != nil {
		java = *n.java
	}
	javaOptions := c.config.JavaOptions
	if c.config.ServerOptions != nil {
		javaOptions = slices.Concat(javaOptions, c.config.ServerOptions(n.id))
	}
	return n.start(java.server(n, javaOptions...))
}

// waitReady waits until every server that should be running has started and the running brokers all see each other.
func (c *Cluster) waitReady() error {
	alive := 0
	for _, n := range c.nodes() {
		if !n.wanted {
			continue
		}
		if err := n.await(c.ctx(), "start", n.started); err != nil {
			return err
		}
		if n.role == roleBroker {
			alive++
		}
	}
	for _, n := range c.brokers {
		if !n.wanted {
			continue
		}
		if err := n.awaitBrokers(c.ctx(), alive); err != nil {
			return err
		}
	}
	return nil
}

// awaitBrokers waits until the broker's own metadata lists at least the given number of live brokers.
func (n *node) awaitBrokers(ctx context.Context, alive int) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(n.address()))
	if err != nil {
		return err
	}
	defer cl.Close()
	return n.await(ctx, fmt.Sprintf("see %d brokers", alive), func() (bool, error) {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = []kmsg.MetadataRequestTopic{}
		resp, err := cl.SeedBrokers()[0].Request(ctx, req)
		if err != nil {
			return false, err
		}
		return len(resp.(*kmsg.MetadataResponse).Brokers) >= alive, nil
	})
}

// await polls until ok returns true. It fails if ok returns an error, the server exits, or ctx is done.
func (n *node) await(ctx context.Context, what string, ok func() (bool, error)) error {
	for {
		done, err := ok()
		if err != nil {
			return fmt.Errorf("wait for %s to %s: %w\n%s", n.name(), what, err, n.tail())
		}
		if done {
			return nil
		}
		select {
		case <-time.After(pollInterval):
		case <-n.process.done:
			return fmt.Errorf("%s exited before it could %s: %w\n%s", n.name(), what, n.process.err, n.tail())
		case <-ctx.Done():
			return fmt.Errorf("wait for %s to %s: %w\n%s", n.name(), what, ctx.Err(), n.tail())
		}
	}
}
