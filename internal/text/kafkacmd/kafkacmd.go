// Package kafkacmd builds the invocations of Kafka's command-line tools that kraftside prints. TestPrintedCommands in test/live/e2e and
// TestRisks in test/live/safety run them on real Kafka.
package kafkacmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Connection says how a tool reaches the cluster.
type Connection struct {
	// Bootstrap is a broker's address. If it is empty, a command refers to the environment variable BOOTSTRAP.
	Bootstrap string
	// ConfigFile is the path of the client properties, or empty if the cluster needs none.
	ConfigFile string
}

// Source is the connection of the process that builds the commands.
type Source struct {
	Connection
	// IsUsers is set if the reader has supplied it, so that it works on the reader's machine.
	IsUsers bool
}

// AdminProperties stands for the reader's own client properties. A sidecar's credentials are read-only, and are not on the reader's machine.
const AdminProperties = "admin.properties"

// Command is an invocation without its connection flags. The zero value is no command.
type Command struct {
	prepare, tool, args string
	// configFlag replaces --command-config, which some tools lack before Kafka 4.2.
	configFlag string
	// StrimziResource is the kind of resource from which Strimzi's operators would revert the command's change, or "".
	StrimziResource string
	// Aside, if not empty, is a sentence that introduces the command. The step is then complete without both.
	Aside string
}

// Line returns the command as one line for a POSIX shell, or "" for the zero value.
func (c Command) Line(to Connection) string {
	if c.tool == "" {
		return ""
	}
	line := c.prepare + c.tool + ` --bootstrap-server "$BOOTSTRAP"`
	if to.Bootstrap != "" {
		line = c.prepare + c.tool + " " + option("bootstrap-server", to.Bootstrap)
	}
	if to.ConfigFile != "" {
		line += " " + option(cmp.Or(c.configFlag, "command-config"), to.ConfigFile)
	}
	return line + " " + c.args
}

// option returns a flag with its value. The tools would take a separate value that starts with a dash for a flag.
func option(name, value string) string {
	if strings.HasPrefix(value, "-") {
		return "--" + name + "=" + humanize.ShellWord(value)
	}
	return "--" + name + " " + humanize.ShellWord(value)
}

// Group identifies a group. Type is "classic", "consumer", "share" or "streams".
type Group struct{ ID, Type string }

// command uses the tool for the group's type, because each tool refuses the other types.
func (g Group) command(action, args string) Command {
	tool := map[string]string{"share": "kafka-share-groups.sh", "streams": "kafka-streams-groups.sh"}[g.Type]
	return Command{tool: cmp.Or(tool, "kafka-consumer-groups.sh"), args: strings.TrimSpace(action + " " + option("group", g.ID) + " " + args)}
}

// Delete deletes an empty group with its offsets.
func (g Group) Delete() Command { return g.command("--delete", "") }

// DeleteOffsets deletes a running group's offsets in a topic that it no longer subscribes to. There is no command for a share group,
// because Kafka deletes its offsets only while it is empty.
func (g Group) DeleteOffsets(topic string) Command {
	switch g.Type {
	case "share":
		return Command{}
	case "streams":
		return g.command("--delete-offsets", option("input-topic", topic))
	}
	return g.command("--delete-offsets", option("topic", topic))
}

// Offset is an offset in a partition.
type Offset struct {
	Topic     string
	Partition int32
	Offset    int64
}

// ResetOffsets sets the offsets of an empty group.
func (g Group) ResetOffsets(offsets []Offset) Command {
	c := g.command("--reset-offsets", "--from-file offsets.csv --execute")
	c.prepare = `printf '%s\n'`
	for _, o := range offsets {
		c.prepare += " " + humanize.ShellWord(fmt.Sprintf("%s,%d,%d", o.Topic, o.Partition, o.Offset))
	}
	c.prepare += " > offsets.csv && "
	return c
}

// AddACL adds the ACL that the flags of aclset.ACL.Flags select.
func AddACL(flags string) Command {
	return Command{tool: "kafka-acls.sh", args: "--add " + flags, StrimziResource: "KafkaUser"}
}

// RemoveACL removes the one ACL that the flags of aclset.ACL.Flags select. Without --force, the tool asks for confirmation, and throws a
// NullPointerException if it has no terminal.
func RemoveACL(flags string) Command {
	return Command{tool: "kafka-acls.sh", args: "--remove --force " + flags, StrimziResource: "KafkaUser"}
}

// Entity is one part of what a config or a quota belongs to. Type is "topics", "brokers", "groups", "users", "clients" or "ips". A nil
// Name means the default.
type Entity struct {
	Type string
	Name *string
}

// SetConfig sets a config or a quota, or removes it if value is empty.
func SetConfig(name, value string, of ...Entity) Command {
	c := Command{tool: "kafka-configs.sh", args: "--alter"}
	for _, e := range of {
		if c.args += " --entity-type " + e.Type; e.Name == nil {
			c.args += " --entity-default"
		} else {
			c.args += " " + option("entity-name", *e.Name)
			c.StrimziResource = cmp.Or(c.StrimziResource, map[string]string{"topics": "KafkaTopic", "users": "KafkaUser"}[e.Type])
		}
	}
	c.args += " " + alteration(name, value)
	return c
}

func alteration(name, value string) string {
	switch {
	case value == "":
		return option("delete-config", name)
	case strings.Contains(value, ","):
		return option("add-config", name+"=["+value+"]")
	}
	return option("add-config", name+"="+value)
}

// DeleteTopicConfigs removes configs from several topics. The tool fails for a topic that lacks one of them.
func DeleteTopicConfigs(names, topics []string) Command {
	return SetTopicConfig(strings.Join(names, ","), "", topics)
}

// SetTopicConfig is like SetConfig, for one or more topics.
func SetTopicConfig(name, value string, topics []string) Command {
	c := SetConfig(name, value, Entity{"topics", &topics[0]})
	if len(topics) == 1 {
		return c
	}
	c.prepare = "for topic in"
	for _, topic := range topics {
		c.prepare += " " + humanize.ShellWord(topic)
	}
	c.prepare += "; do "
	c.args = `--alter --entity-type topics --entity-name="$topic" ` + alteration(name, value) + "; done"
	return c
}

// Reassign starts the reassignment in a file.
func Reassign(file string) Command { return reassignmentTool(file, "--execute") }

// VerifyReassignment shows the progress of the reassignment in a file. By default, the tool would remove all brokers' throttles.
func VerifyReassignment(file string) Command {
	return reassignmentTool(file, "--verify --preserve-throttles")
}

func reassignmentTool(file, action string) Command {
	return Command{tool: "kafka-reassign-partitions.sh", args: option("reassignment-json-file", file) + " " + action}
}

// ElectPreferredLeaders gives every partition its preferred leader.
func ElectPreferredLeaders() Command {
	return Command{tool: "kafka-leader-election.sh", configFlag: "admin.config", args: "--election-type preferred --all-topic-partitions"}
}

// DescribeProducers lists a partition's producers, with the start of their open transactions.
func DescribeProducers(topic string, partition int32) Command {
	return Command{tool: "kafka-transactions.sh", args: fmt.Sprintf("describe-producers %s --partition %d", option("topic", topic), partition)}
}

// ListTransactions lists each transactional.id with its coordinator, its producer ID and the state of its transaction.
func ListTransactions() Command { return Command{tool: "kafka-transactions.sh", args: "list"} }

// ShowMessages prints a number of messages from an offset on. It commits nothing, whatever the reader's client properties say. If
// they have a group.id, the tool refuses to run (ConsoleConsumerOptions).
func ShowMessages(topic string, partition int32, offset int64, count int) Command {
	return Command{
		tool: "kafka-console-consumer.sh", configFlag: "consumer.config",
		args: fmt.Sprintf("%s --partition %d --offset %d --max-messages %d --consumer-property enable.auto.commit=false",
			option("topic", topic), partition, offset, count),
	}
}

// ListUnderMinISR lists the partitions that have fewer in-sync replicas than min.insync.replicas.
func ListUnderMinISR() Command {
	return Command{tool: "kafka-topics.sh", args: "--describe --under-min-isr-partitions"}
}
