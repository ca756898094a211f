//go:build unix

package realkafka

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// format formats the servers' storage. The controllers become the voters of a dynamic quorum unless Config.StaticQuorum
// is set.
func (c *Cluster) format(nodes []*node) error {
	var lines []string
	for _, n := range nodes {
		if err := n.writeConfig(c.properties(n)); err != nil {
			return err
		}
		args := append([]string{"format", "-t", c.ID, "-c", n.configFile(), "--ignore-formatted"}, c.formatQuorum(n)...)
		args = slices.Concat(args, c.config.formatFeatures(), c.config.FormatOptions)
		switch {
		case c.config.ZooKeeper && n.role != roleController: // these servers initialize their own directories
		case before(c.config.Version, "3.9"): // the storage tool exits the JVM after each server
			if err := c.java.storageTool(c.ctx(), args...); err != nil {
				return err
			}
		default:
			lines = append(lines, strings.Join(args, "\t"))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	file := filepath.Join(c.dir, "format.txt")
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		return err
	}
	cmd, err := jvm.Command(c.ctx(), c.config.Version, "Format", c.java.options, file)
	if err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("format storage: %w\n%s", err, out)
	}
	return nil
}

// formatQuorum returns the storage tool arguments that determine whether a server is an initial voter.
func (c *Cluster) formatQuorum(n *node) []string {
	switch {
	case c.config.StaticQuorum:
		return nil
	case n.role == roleController && n.directoryID != "":
		return []string{"--initial-controllers", strings.Join(c.voters(func(v *node) string { return ":" + v.directoryID }), ",")}
	}
	return []string{"--no-initial-controllers"}
}

// voters returns id@host:port for each controller, followed by the result of suffix.
func (c *Cluster) voters(suffix func(*node) string) []string {
	var all []string
	for _, n := range c.quorum() {
		all = append(all, fmt.Sprintf("%d@%s%s", n.id, n.controllerAddress(), suffix(n)))
	}
	return all
}

// FormatAgain wipes and reformats the disks of stopped servers, as in a disk replacement. Reformatting all controllers
// together creates a new quorum with the same cluster ID and an empty metadata log. A controller that is reformatted
// alone is no longer a voter.
func (c *Cluster) FormatAgain(ids ...int32) error {
	var nodes []*node
	for _, id := range ids {
		n := c.find(id)
		for _, dir := range n.dataDirs() {
			if err := os.RemoveAll(dir); err != nil {
				return err
			}
		}
		if n.role == roleController {
			n.directoryID = ""
			if len(ids) >= len(c.controllers) {
				n.directoryID = randomID()
			}
		}
		nodes = append(nodes, n)
	}
	return c.format(nodes)
}

// FormatDisks formats a server's unformatted log directories.
func (c *Cluster) FormatDisks(id int32) error { return c.format([]*node{c.find(id)}) }

// AddBroker adds a broker with the next node ID and starts it.
func (c *Cluster) AddBroker(options ...StartOption) (int32, error) {
	ports, err := FreePorts(1)
	if err != nil {
		return 0, err
	}
	n := &node{id: firstBroker + int32(len(c.brokers)), role: roleBroker, logDirs: c.config.LogDirs, port: ports[0]}
	n.mode, n.dir = c.brokers[0].mode, filepath.Join(c.dir, n.name())
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return 0, err
	}
	if err := c.format([]*node{n}); err != nil {
		return 0, err
	}
	c.brokers = append(c.brokers, n)
	return n.id, c.StartBroker(n.id, options...)
}

// LogDirs returns all of a server's log directories. The first one holds the metadata log.
func (c *Cluster) LogDirs(id int32) []string { return c.find(id).dataDirs() }

// DirectoryID returns the ID that Kafka assigned to a log directory when formatting it.
func DirectoryID(dir string) (string, error) {
	b, err := os.ReadFile(filepath.Join(dir, "meta.properties"))
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(b)) {
		if id, ok := strings.CutPrefix(strings.TrimSpace(line), "directory.id="); ok {
			return strings.ReplaceAll(id, `\`, ""), nil
		}
	}
	return "", errors.New(dir + " has no directory.id")
}
