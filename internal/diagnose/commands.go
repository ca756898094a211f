package diagnose

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
)

// This file supplies what the commands in remedies need to know about the cluster.

// checkCommands holds the commands that carry out a hypothesis's Check, by its name.
var checkCommands = map[string]func(*inquiry) kafkacmd.Command{
	"partitionUnavailable": func(*inquiry) kafkacmd.Command { return kafkacmd.ListUnderMinISR() },
	"pendingCommit":        func(q *inquiry) kafkacmd.Command { return kafkacmd.DescribeProducers(kafka.OffsetsTopic, q.Partition) },
	"openTransaction": func(q *inquiry) kafkacmd.Command {
		if len(q.affected) == 0 {
			return kafkacmd.Command{}
		}
		return kafkacmd.DescribeProducers(q.affected[0].Topic, q.affected[0].Number)
	},
}

func (q *inquiry) checkCommand(j *judgment) kafkacmd.Command {
	if command := checkCommands[j.Name]; command != nil {
		return command(q)
	}
	return kafkacmd.Command{}
}

func (d *diagnosis) commandGroup() kafkacmd.Group {
	return kafkacmd.Group{ID: d.ID, Type: d.Type.String()}
}

// restoreQuota returns the command that undoes the change that set a quota.
func restoreQuota(quota image.ClientQuota, c change) kafkacmd.Command {
	var of []kafkacmd.Entity
	for _, e := range quota.Entity {
		of = append(of, quotaEntityOf(e.Type, e.Name))
	}
	return kafkacmd.SetConfig(quota.Key, c.Old, of...)
}

// restoreConfig returns the command that undoes a change to a config of a topic, a broker or the group.
func (d *diagnosis) restoreConfig(c change) kafkacmd.Command {
	old, err := strconv.Unquote(cmp.Or(c.Old, `""`))
	if isUnusable := err != nil || old == "" && c.Old != ""; isUnusable { // a secret, or a value that the tool cannot express
		return kafkacmd.Command{}
	}
	if d.wasChangedAgain(c) { // the old value may be worse than the current one, such as a shorter retention
		return kafkacmd.Command{}
	}
	of := kafkacmd.Entity{Type: "groups", Name: &d.ID}
	if id, isOfBroker := strings.CutPrefix(c.Resource, "broker "); isOfBroker {
		of = kafkacmd.Entity{Type: "brokers", Name: &id}
	} else if c.Resource == "default broker" {
		of = kafkacmd.Entity{Type: "brokers"}
	} else if c.Topic != "" {
		of = kafkacmd.Entity{Type: "topics", Name: &c.Topic}
	}
	return kafkacmd.SetConfig(c.Name, old, of)
}

func (d *diagnosis) wasChangedAgain(c change) bool {
	return slices.ContainsFunc(d.changesBetween(c.at, d.now, delta.ConfigChanged), func(later change) bool {
		return later.offset > c.offset && later.Resource == c.Resource && later.Name == c.Name
	})
}

func (d *diagnosis) commandLine(c kafkacmd.Command) string {
	if c == (kafkacmd.Command{}) {
		return ""
	}
	return c.Line(d.surroundings.connection())
}

// internalListeners holds the names that Kafka's examples, Strimzi and Confluent give to listeners that are not for clients.
var internalListeners = []string{"CONTROLLER", "CONTROLPLANE", "REPLICATION"}

// connection returns how the reader reaches the cluster. A sidecar's loopback address is useless elsewhere, so the advertised address
// of the same listener replaces it.
func (s *surroundings) connection() kafkacmd.Connection {
	to := s.source
	port := to.Bootstrap[strings.LastIndexByte(to.Bootstrap, ':')+1:]
	isLoopback := slices.ContainsFunc([]string{"localhost:", "127.", "[::1]:"}, func(host string) bool { return strings.HasPrefix(to.Bootstrap, host) })
	if to.Bootstrap != "" && (to.IsUsers || !isLoopback) {
		return to.Connection
	}
	for b := range s.image.Cluster().Brokers() {
		for _, e := range b.EndPoints {
			isInternal := slices.ContainsFunc(internalListeners, func(name string) bool { return strings.HasPrefix(e.Name, name) })
			if number := strconv.Itoa(int(e.Port)); !b.Fenced && (number == port || port == "" && !isInternal) {
				if port == "" && e.SecurityProtocol != 0 { // not PLAINTEXT
					to.ConfigFile = kafkacmd.AdminProperties
				}
				if to.Bootstrap = e.Host + ":" + number; strings.Contains(e.Host, ":") {
					to.Bootstrap = "[" + e.Host + "]:" + number
				}
				return to.Connection
			}
		}
	}
	return to.Connection
}

// runsOnStrimzi recognizes the headless service through which Strimzi advertises its brokers.
func (s *surroundings) runsOnStrimzi() bool {
	for b := range s.image.Cluster().Brokers() {
		if slices.ContainsFunc(b.EndPoints, func(e image.EndPoint) bool { return strings.Contains(e.Host, "-kafka-brokers.") }) {
			return true
		}
	}
	return false
}

// entityTypeFlags maps the type of a quota's entity to the value of --entity-type.
var entityTypeFlags = map[string]string{"user": "users", "client-id": "clients", "ip": "ips"}

// quotaEntityOf converts a component of a quota's entity, as a record has it. A nil name means the default.
func quotaEntityOf(entityType string, name *string) kafkacmd.Entity {
	return kafkacmd.Entity{Type: entityTypeFlags[entityType], Name: name}
}
