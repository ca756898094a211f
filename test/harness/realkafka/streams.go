//go:build unix

package realkafka

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// A Topology selects how a StreamsMember processes its source topics.
type Topology string

const (
	// Pass copies the sources to the sink.
	Pass Topology = "pass"
	// Count counts records by value, which makes the broker create a repartition topic and a changelog topic.
	Count Topology = "count"
)

// StreamsMember is a member of a streams group (KIP-1071). It is a Java program, because no Go client implements that
// protocol. It is not safe for concurrent use, and is killed when the cluster is closed.
type StreamsMember struct {
	process *jvm.Process
}

// NewStreamsMember starts a streams member process without joining the group. The client ID must be unique in the
// cluster.
func (c *Cluster) NewStreamsMember(ctx context.Context, group, clientID string) (*StreamsMember, error) {
	p, err := c.StartMember(ctx, "StreamsMember", group, clientID, filepath.Join(c.dir, "streams-"+clientID))
	return &StreamsMember{process: p}, err
}

// StartMember starts a Java program from package jvm that joins groups on command. The program receives the bootstrap
// servers, the group, the client ID and extraArgs as arguments. The client ID must be unique in the cluster. The
// program is killed when the cluster is closed. On a Kafka 3.x cluster, it runs with the newest clients.
func (c *Cluster) StartMember(
	ctx context.Context, program, group, clientID string, extraArgs ...string,
) (*jvm.Process, error) {
	version, options := c.config.Version, c.java.options
	if before(version, "4.0") {
		version, options = jvm.Newest, fastStartOptions
	}
	options = append([]string{"-Xmx192m"}, options...)
	p, err := jvm.StartProcess(ctx, version, program, c.MemberLog(clientID), options,
		append([]string{strings.Join(c.Bootstrap(), ","), group, clientID}, extraArgs...)...)
	if err == nil {
		c.members = append(c.members, p)
	}
	return p, err
}

// MemberLog returns the path of the log file of the member with the given client ID.
func (c *Cluster) MemberLog(clientID string) string { return filepath.Join(c.dir, clientID+".log") }

// Set sets a client property, such as group.instance.id, for the next Start.
func (m *StreamsMember) Set(key, value string) error {
	_, err := m.process.Ask("set", key, value)
	return err
}

// Start joins the group with a topology that reads the source topics and writes to the sink topic.
func (m *StreamsMember) Start(topology Topology, sink string, sources ...string) error {
	_, err := m.process.Ask(append([]string{"start", string(topology), sink}, sources...)...)
	return err
}

// State returns the client's state: NONE before Start, then REBALANCING, RUNNING and so on.
func (m *StreamsMember) State() (string, error) { return m.process.Ask("state") }

// Stop makes the member leave the group. Call Start to rejoin.
func (m *StreamsMember) Stop() error {
	_, err := m.process.Ask("stop")
	return err
}

// Kill kills the member without leaving the group. The coordinator removes it when its session times out.
func (m *StreamsMember) Kill() error { return m.process.Kill() }
