// Package brokerconfig resolves the effective configuration of a broker. The metadata log holds only dynamic
// configuration. The rest comes from each broker's server.properties or its release's defaults, and only the broker
// itself can report it.
//
// The metadata log overrides the reported values, as it does in Kafka. A broker reads server.properties at startup, so it
// is queried once after each registration.
package brokerconfig

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// Config is a static or default broker setting, which is not in the metadata log.
type Config struct {
	Name  string `cbor:"Name"`
	Value string `cbor:"Value"`
	// Default is set if the value is Kafka's default rather than from server.properties. ReadOnly is set if the setting
	// cannot be changed while the broker runs.
	Default  bool `cbor:"Default"`
	ReadOnly bool `cbor:"ReadOnly"`
}

// Broker is the configuration reported by one broker.
type Broker struct {
	ID      kafka.NodeID `cbor:"ID"`
	Configs []Config     `cbor:"Configs"` // sorted by name, with the static value before the default
}

// Told holds the static and default configuration that the brokers have reported. It is immutable. A nil *Told means
// that no broker has reported its configuration.
type Told struct {
	brokers []Broker // sorted by ID
}

// All returns the brokers that have reported their configuration, sorted by ID.
func (t *Told) All() []Broker {
	if t == nil {
		return nil
	}
	return t.brokers
}

// With returns a copy of t in which the given broker has the given configs. Among configs with the same name, the
// effective value must come first.
func (t *Told) With(id kafka.NodeID, configs []Config) *Told {
	configs = sorting.Collect(slices.Values(configs), func(a, b Config) int {
		return cmp.Compare(a.Name, b.Name)
	})
	for _, b := range t.All() {
		if slices.Equal(b.Configs, configs) {
			configs = b.Configs // share the slice, since most clusters configure brokers identically
			break
		}
	}
	n := t.Without(id)
	at, _ := n.find(id)
	n.brokers = slices.Insert(n.brokers, at, Broker{id, configs})
	return n
}

// Without returns a copy of t without a broker's configs.
func (t *Told) Without(id kafka.NodeID) *Told {
	return &Told{slices.DeleteFunc(slices.Clone(t.All()), func(b Broker) bool { return b.ID == id })}
}

func (t *Told) find(id kafka.NodeID) (at int, found bool) {
	return slices.BinarySearchFunc(t.All(), id, func(b Broker, id kafka.NodeID) int { return cmp.Compare(b.ID, id) })
}

// By returns the configuration that a broker reported, or nil.
func (t *Told) By(id kafka.NodeID) *Broker {
	if at, found := t.find(id); found {
		return &t.brokers[at]
	}
	return nil
}

// Of returns the values that a broker reported for a setting, effective value first. If the broker has not reported its
// configuration, Of uses another broker's values, because brokers in a cluster are usually configured alike and a
// sidecar queries only its local broker.
func (t *Told) Of(id kafka.NodeID, name string) []Config {
	if len(t.All()) == 0 {
		return nil
	}
	b := cmp.Or(t.By(id), &t.brokers[0])
	byName := func(c Config, name string) int { return cmp.Compare(c.Name, name) }
	from, _ := slices.BinarySearchFunc(b.Configs, name, byName)
	to := from
	for to < len(b.Configs) && b.Configs[to].Name == name {
		to++
	}
	return b.Configs[from:to]
}

// Configs combines the dynamic configuration in the metadata log with the configuration reported by the brokers.
type Configs struct {
	Log  *image.ConfigurationsImage
	Told *Told
}

// Broker returns a broker's effective value for a setting. Dynamic configuration takes precedence, with a per-broker
// value overriding the cluster-wide one (DynamicBrokerConfig). It returns false if the setting is not in the log and
// was not reported. The value is trimmed, because Kafka stores values as given and trims them when it parses them.
func (c Configs) Broker(id kafka.NodeID, name string) (string, bool) {
	for _, broker := range []string{strconv.Itoa(int(id)), ""} {
		if value, ok := c.Log.Get(image.ConfigResource{Type: image.BrokerConfig, Name: broker}, name); ok {
			return strings.TrimSpace(value), true
		}
	}
	if reported := c.Told.Of(id, name); len(reported) > 0 {
		return strings.TrimSpace(reported[0].Value), true
	}
	return "", false
}
