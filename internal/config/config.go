// Package config loads and validates the configuration of `kraftside run`.
//
// Every setting has one name, which works as a flag (--store.max-bytes), a YAML key (store: {max-bytes: …}) and an
// environment variable (KRAFTSIDE_STORE_MAX_BYTES). Flags override the environment, which overrides the file, which
// overrides the defaults. An unknown or invalid setting is an error that gives its location and suggests a fix. Secrets
// are read from files, and the few that can be set directly are accepted only from the environment.
//
// Each setting is declared once, next to its subsystem's struct, with its name, syntax and help text.
// docs/configuration.md is generated from these declarations.
package config

import (
	"context"
	"errors"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/kafka"
)

// Config is the configuration of `run`. A Config returned by Load is complete, valid and never modified.
type Config struct {
	// NodeID is the ID of the local broker. It is kafka.NoNode if there is none, or if the ID comes from the log
	// directory.
	NodeID      kafka.NodeID
	ClusterName string
	ManualURL   string // the base URL of links to the manual; empty for the default
	Metadata    Metadata
	Kafka       Kafka
	// Controllers holds the security settings for controllers, including those inherited from Kafka.
	Controllers Security
	Groups      Groups
	Topics      Topics
	Brokers     Brokers
	Offsets     Offsets
	Poll        Poll
	Lag         Lag
	Connect     Connect
	BrokerLog   BrokerLog
	Store       Store
	History     History
	HTTP        HTTP
	Admin       Admin
	Peers       Peers
	Telemetry   Telemetry
	Notify      Notify
	Log         Log
	// Network is not a setting. A simulation sets it to replace the operating system's network for Kafka, the HTTP API,
	// peers and notifications.
	Network Network
	// Volumes is not a setting. A replay sets it to replace the file systems of the local broker's log directories.
	Volumes volume.Reader
	// Focus is not a setting either. It is the group that a one-shot query is about, or empty if the query needs all groups.
	Focus string
}

// Network opens connections and listeners.
type Network interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
	Listen(network, address string) (net.Listener, error)
}

// Default returns the default configuration.
func Default() *Config {
	return &Config{
		NodeID:   kafka.NoNode,
		Metadata: Metadata{Source: SourceAuto, Unknown: UnknownStop},
		Kafka:    Kafka{ProbeListeners: true, ProbeWrites: true, Security: Security{TLS: TLS{Enabled: Auto}, SASL: SASL{Mechanism: NoSASL}}},
		Controllers: Security{
			TLS: TLS{Enabled: Auto}, SASL: SASL{Mechanism: Inherit},
		},
		Groups:  Groups{MaxBytesPerSecond: 10 * MiB},
		Topics:  Topics{Traffic: true},
		Offsets: Offsets{Source: OffsetsKafka},
		Poll:    Poll{Interval: 2 * time.Second},
		Lag: Lag{Source: LagAuto, Interval: 2 * time.Second, Metrics: LagMetrics{
			Worst: 20, Partitions: PartitionsNone, MaxPartitions: 100_000,
		}},
		Store:   Store{MaxBytes: 512 * MiB, MinFree: 64 * MiB, OnMismatch: SetAside},
		History: History{MaxAge: 30 * 24 * time.Hour},
		HTTP:    HTTP{Listen: ":9464", TrustLoopback: true},
		Admin: Admin{Listen: "127.0.0.1:9192", SASL: AdminSASL{Tokens: AdminTokens{Claim: "sub"}},
			MaxStaleness: 5 * time.Second},
		Telemetry: Telemetry{SlowAfter: time.Minute, OTLP: OTLP{MaxAge: time.Hour}},
		Notify: Notify{
			Webhook: Webhook{Format: WebhookJSON, MaxPerHour: 60}, Severity: "critical", For: defaultFor,
			Pause: 90 * time.Second,
		},
		Log: Log{Level: "info", Format: "text"},
	}
}

// section holds the settings under one top-level YAML key.
type section struct {
	name     string // empty for top-level settings
	about    string
	settings []setting
}

// sections returns all sections, in documentation order.
func (c *Config) sections() []section {
	return []section{
		{"", "", []setting{
			{"node-id", node(&c.NodeID), "node.id of the local broker (0 is a valid ID); default: " +
				"the ID of the broker whose log directory is read, if any"},
			{"cluster-name", text(&c.ClusterName, "NAME"), "display name of the cluster, shown next to the cluster ID"},
			{"manual-url",
				checked(&c.ManualURL, "URL", "an http:// or https:// URL without credentials, a query or a fragment", isBaseURL),
				"URL of your copy of the docs directory, for manualUrl in JSON and runbook_url in alerts; default: " +
					"the project's repository"},
		}},
		{"metadata", "Where to get the cluster metadata.", c.Metadata.settings()},
		{"kafka", "How to connect to brokers.", c.Kafka.settings()},
		{"controllers", "How to connect to controllers. Unset values are inherited from `kafka`. A username and its " +
			"password are inherited only as a pair, as are a certificate and its key.", c.Controllers.settings()},
		{"groups", "Which groups to follow, and their labels and objectives: see [group-rules.md](group-rules.md).", c.Groups.settings()},
		{"topics", "See [topic rules](group-rules.md#topics).", c.Topics.settings()},
		{"brokers", "See [planned work](group-rules.md#planned-work).", c.Brokers.settings()},
		{"offsets", "Where to read the offsets topic, `__consumer_offsets`.", c.Offsets.settings()},
		{"poll", "Polling, for clusters whose logs cannot be read: see [access-levels.md](access-levels.md). The limits " +
			"apply unless both logs are configured as sources.", c.Poll.settings()},
		{"lag", "Consumer lag monitoring: see [lag.md](lag.md).", c.Lag.settings()},
		{"broker-log", "The broker's application log: see [broker-log.md](broker-log.md).", c.BrokerLog.settings()},
		{"connect", "Kafka Connect: see [frameworks.md](frameworks.md#kafka-connect).", c.Connect.settings()},
		{"store", "On-disk state that survives restarts.", c.Store.settings()},
		{"history", "Retention of metadata changes and rebalances. History is kept in the store, if one is configured.",
			c.History.settings()},
		{"http", "The HTTP server. `/healthz`, `/readyz` and `/metrics` are open to any client. All other paths are " +
			"restricted to the local host, unless a setting below grants wider access.", c.HTTP.settings()},
		{"admin", "The Admin API endpoint. kadm, Kafka's command-line tools and dashboards can query it instead of " +
			"the brokers: see [admin.md](admin.md).", c.Admin.settings()},
		{"peers", "The cluster's other sidecars, which are queried so that each response covers the whole cluster.",
			c.Peers.settings()},
		{"telemetry", "Rebalance metrics, traces and logs: see [metrics.md](metrics.md) and [traces.md](traces.md).",
			c.Telemetry.settings()},
		{"notify", "Notifications, which are off until a receiver has a URL: see [notifications.md](notifications.md).",
			c.Notify.settings()},
		{"log", "Logging to standard error.", c.Log.settings()},
	}
}

// isBaseURL reports whether s is empty, or a URL to which a path can be appended and that is safe to publish.
func isBaseURL(s string) bool {
	u, err := url.Parse(s)
	if err != nil || u.User != nil || strings.ContainsAny(s, "?# ") {
		return false
	}
	return s == "" || (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != ""
}

// settings returns all settings, with fully qualified keys.
func (c *Config) settings() []setting {
	var all []setting
	for _, s := range c.sections() {
		for _, one := range s.settings {
			if s.name != "" {
				one.key = s.name + "." + one.key
			}
			all = append(all, one)
		}
	}
	return all
}

// complete fills in the values that are derived from other settings.
func (c *Config) complete() {
	c.Kafka.TLS.decide()
	c.Controllers.inherit(&c.Kafka.Security)
}

// Validate reports all conflicts between settings. Individual values are validated when they are parsed.
func (c *Config) Validate() error {
	return errors.Join(
		c.validateMetadata(),
		c.validateSecurity(),
		c.validateGroups(),
		c.validatePoll(),
		c.validateLag(),
		c.validateConnect(),
		c.BrokerLog.validate(),
		c.History.validate(),
		c.HTTP.validate(),
		c.validateAdmin(),
		c.Notify.validate(),
	)
}
