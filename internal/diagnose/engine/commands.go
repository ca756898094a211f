package engine

import (
	"cmp"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// RestoreConfig returns the command that undoes a change to a config of a topic, a broker or the group.
func (d *Diagnosis) RestoreConfig(c Change) kafkacmd.Command {
	old, err := strconv.Unquote(cmp.Or(c.Old, `""`))
	if isUnusable := err != nil || old == "" && c.Old != ""; isUnusable { // a secret, or a value that the tool cannot express
		return kafkacmd.Command{}
	}
	if d.wasChangedAgain(c) { // the old value may be worse than the current one, such as a shorter retention
		return kafkacmd.Command{}
	}
	of := kafkacmd.Entity{Type: "groups", Name: &d.Subject.Name}
	if id, isOfBroker := strings.CutPrefix(c.Resource, "broker "); isOfBroker {
		of = kafkacmd.Entity{Type: "brokers", Name: &id}
	} else if c.Resource == "default broker" {
		of = kafkacmd.Entity{Type: "brokers"}
	} else if c.Topic != "" {
		of = kafkacmd.Entity{Type: "topics", Name: &c.Topic}
	}
	return kafkacmd.SetConfig(c.Name, old, of)
}

func (d *Diagnosis) wasChangedAgain(c Change) bool {
	return slices.ContainsFunc(d.ChangesBetween(c.At, d.Now, delta.ConfigChanged), func(later Change) bool {
		return later.Offset > c.Offset && later.Resource == c.Resource && later.Name == c.Name
	})
}

func (d *Diagnosis) CommandLine(c kafkacmd.Command) string {
	if c == (kafkacmd.Command{}) {
		return ""
	}
	return c.Line(d.Connection())
}

// internalListeners holds the names that Kafka's examples, Strimzi and Confluent give to listeners that are not for clients.
var internalListeners = []string{"CONTROLLER", "CONTROLPLANE", "REPLICATION"}

// Connection returns how the reader reaches the cluster. A sidecar's loopback address is useless elsewhere, so the advertised address
// of the same listener replaces it.
func (s *Shared) Connection() kafkacmd.Connection {
	to := s.View.Connection
	port := to.Bootstrap[strings.LastIndexByte(to.Bootstrap, ':')+1:]
	isLoopback := slices.ContainsFunc([]string{"localhost:", "127.", "[::1]:"}, func(host string) bool { return strings.HasPrefix(to.Bootstrap, host) })
	if to.Bootstrap != "" && (to.IsUsers || !isLoopback) {
		return to.Connection
	}
	for b := range s.Image.Cluster().Brokers() {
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

// RunsOnStrimzi recognizes the headless service through which Strimzi advertises its brokers.
func (s *Shared) RunsOnStrimzi() bool {
	for b := range s.Image.Cluster().Brokers() {
		if slices.ContainsFunc(b.EndPoints, func(e image.EndPoint) bool { return strings.Contains(e.Host, "-kafka-brokers.") }) {
			return true
		}
	}
	return false
}

// entityTypeFlags maps the type of a quota's entity to the value of --entity-type.
var entityTypeFlags = map[string]string{"user": "users", "client-id": "clients", "ip": "ips"}

// QuotaEntityOf converts a component of a quota's entity, as a record has it. A nil name means the default.
func QuotaEntityOf(entityType string, name *string) kafkacmd.Entity {
	return kafkacmd.Entity{Type: entityTypeFlags[entityType], Name: name}
}

// QuotaEntity matches one component of the Resource of a quota change.
var QuotaEntity = regexp.MustCompile(`([\w-]+) (default|"(?:[^"\\]|\\.)*")`)

// Unquoted returns nil unless the text is a quoted string.
func Unquoted(text string) *string {
	if value, err := strconv.Unquote(text); err == nil {
		return &value
	}
	return nil
}
