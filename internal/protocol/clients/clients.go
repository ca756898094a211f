// Package clients describes the Kafka client libraries: how to recognize each one from a group's records, what its
// settings are called, and which changes make it rejoin.
//
// The descriptions were checked against Java 4.4.0, librdkafka 2.16.0, franz-go 1.22.5, sarama 1.62.0, kafka-go 0.4.51,
// KafkaJS 2.2.4, kafka-python 3.0.13 and aiokafka 0.15.0.
//
// No record names a member's library, so the result of recognition is a Set of candidates. Callers state something as a
// fact only if it holds for the whole set. For example, Java and franz-go send identical subscriptions with the range and
// roundrobin assignors, so a custom client ID makes them indistinguishable.
package clients

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/internal/text/wording"
)

// Set is a set of client libraries, which may be tagged with a framework. The zero value behaves like Unknown.
type Set uint16

// These sets hold one library each.
const (
	Java       Set = 1 << iota
	Librdkafka     // also its bindings, such as confluent-kafka-python
	FranzGo
	Sarama
	KafkaGo
	KafkaJS
	KafkaPython
	Aiokafka

	// Unknown holds every library.
	Unknown = Aiokafka<<1 - 1
)

// Feature is a behavior that only some libraries have.
type Feature uint16

const (
	// SendsPollInterval means that the member's rebalance timeout is its poll interval, and that the member leaves the
	// group when the application does not poll in time.
	SendsPollInterval Feature = 1 << iota
	// HeartbeatsBetweenMessages means that the library has no background heartbeat, so a slow message handler can delay
	// its heartbeats.
	HeartbeatsBetweenMessages
	// EveryMemberWatches means that any member rejoins when its topics change, not only the group leader. Such a member
	// also omits topics that do not exist from its subscription.
	EveryMemberWatches
	// RejoinsOnGrowth, RejoinsOnCreation and RejoinsOnDeletion mean that, with default settings, a classic group
	// rebalances when a subscribed topic gains partitions, is created, or is deleted.
	RejoinsOnGrowth
	RejoinsOnCreation
	RejoinsOnDeletion
	// RejoinsOnRacks means that a classic member with a rack rejoins when the replica racks of its topics change.
	RejoinsOnRacks
	// RejectsMixedAssignors means that a consumer cannot be created with both an eager and a cooperative assignor, so a
	// group cannot switch between them with rolling restarts.
	RejectsMixedAssignors
	// ChecksCachedMetadata means that one timer refreshes the metadata and another compares it, each with the period
	// MetadataRefresh. Noticing a change can therefore take two periods.
	ChecksCachedMetadata
	// ExpiresOwnSession means that a classic member that gets no heartbeat response for its session timeout joins again with a
	// new member ID, even if the coordinator still has the old one.
	ExpiresOwnSession

	rejoinsOnTopics = RejoinsOnGrowth | RejoinsOnCreation | RejoinsOnDeletion
)

// Setting identifies a client setting independently of its name.
type Setting uint8

// These are the settings that advice refers to.
const (
	InstanceID Setting = iota
	SessionTimeout
	PollInterval
	PollRecords
	// CooperativeAssignor is an assignment of a value, such as "partition.assignment.strategy=cooperative-sticky".
	CooperativeAssignor
	Rack
	MetadataRefresh
	numSettings
)

type profile struct {
	name     string
	features Feature
	settings [numSettings]string // empty if the library lacks the setting
	// refreshMs is the default of MetadataRefresh, in milliseconds.
	refreshMs int64
	// watchSetting must be enabled for the library to discover new partitions. It is empty if there is none.
	watchSetting string
}

// profiles is indexed by the position of the library's bit in a Set.
var profiles = [...]profile{{
	name: "Java", features: SendsPollInterval | rejoinsOnTopics | RejoinsOnRacks, refreshMs: 300_000,
	settings: [...]string{
		InstanceID: "group.instance.id", SessionTimeout: "session.timeout.ms", PollInterval: "max.poll.interval.ms",
		PollRecords: "max.poll.records", Rack: "client.rack", MetadataRefresh: "metadata.max.age.ms",
		CooperativeAssignor: "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
	},
}, {
	name: "librdkafka", refreshMs: 300_000,
	features: SendsPollInterval | EveryMemberWatches | rejoinsOnTopics | RejoinsOnRacks | RejectsMixedAssignors | ExpiresOwnSession,
	settings: [...]string{
		InstanceID: "group.instance.id", SessionTimeout: "session.timeout.ms", PollInterval: "max.poll.interval.ms",
		Rack: "client.rack", MetadataRefresh: "topic.metadata.refresh.interval.ms",
		CooperativeAssignor: "partition.assignment.strategy=cooperative-sticky",
	},
}, {
	name: "franz-go", features: RejoinsOnGrowth | RejoinsOnCreation, refreshMs: 300_000,
	settings: [...]string{
		InstanceID: "kgo.InstanceID", SessionTimeout: "kgo.SessionTimeout", Rack: "kgo.Rack",
		MetadataRefresh: "kgo.MetadataMaxAge", CooperativeAssignor: "kgo.Balancers(kgo.CooperativeStickyBalancer())",
	},
}, {
	name: "sarama", features: RejoinsOnGrowth | ChecksCachedMetadata, refreshMs: 600_000,
	settings: [...]string{
		InstanceID: "Consumer.Group.InstanceId", SessionTimeout: "Consumer.Group.Session.Timeout", Rack: "RackID",
		MetadataRefresh:     "Metadata.RefreshFrequency",
		CooperativeAssignor: "NewBalanceStrategyCooperativeSticky() since 1.61",
	},
}, {
	name: "kafka-go", refreshMs: 5000, watchSetting: "WatchPartitionChanges",
	settings: [...]string{SessionTimeout: "SessionTimeout", MetadataRefresh: "PartitionWatchInterval"},
}, {
	name: "KafkaJS", features: HeartbeatsBetweenMessages | RejoinsOnGrowth, refreshMs: 300_000,
	settings: [...]string{SessionTimeout: "sessionTimeout", Rack: "rackId", MetadataRefresh: "metadataMaxAge"},
}, {
	name: "kafka-python", features: SendsPollInterval | rejoinsOnTopics | RejectsMixedAssignors, refreshMs: 300_000,
	settings: [...]string{
		InstanceID: "group_instance_id", SessionTimeout: "session_timeout_ms", PollInterval: "max_poll_interval_ms",
		PollRecords: "max_poll_records", Rack: "client_rack", MetadataRefresh: "metadata_max_age_ms",
		CooperativeAssignor: "partition_assignment_strategy=[CooperativeStickyAssignor] in recent releases",
	},
}, {
	name: "aiokafka", features: rejoinsOnTopics, refreshMs: 300_000,
	settings: [...]string{
		InstanceID: "group_instance_id", SessionTimeout: "session_timeout_ms", PollInterval: "max_poll_interval_ms",
		PollRecords: "max_poll_records", Rack: "client_rack", MetadataRefresh: "metadata_max_age_ms",
	},
}}

// all yields each library in s with its profile.
func (s Set) all() iter.Seq2[Set, *profile] {
	return func(yield func(Set, *profile) bool) {
		for i := range profiles {
			if one := Set(1) << i; s.MayBe(one) && !yield(one, &profiles[i]) {
				return
			}
		}
	}
}

// MayBe reports whether s holds any of the given libraries.
func (s Set) MayBe(libraries Set) bool { return s == 0 || s&libraries != 0 }

// Narrow returns the libraries that are in both sets, or s if there are none.
func (s Set) Narrow(other Set) Set {
	switch {
	case s == 0:
		return other
	case (s & other).Libraries() == 0:
		return s
	}
	return s&other | (s|other)&^(Unknown|Unconfirmed)
}

// Names returns the names of the libraries in s.
func (s Set) Names() (names []string) {
	for _, p := range s.all() {
		names = append(names, p.name)
	}
	return names
}

// IsConfirmed reports whether the members certainly use one of the libraries in s, unless they imitate it.
func (s Set) IsConfirmed() bool { return s&Unconfirmed == 0 && s != 0 && s != Unknown }

// Name returns the name of the library if s is confirmed to be exactly one, and "" otherwise.
func (s Set) Name() string {
	if one := s.Libraries(); !s.IsConfirmed() || one == 0 || one&(one-1) != 0 {
		return ""
	}
	return s.Names()[0]
}

// With returns the libraries in s that have feature f. ok is false if there are none.
func (s Set) With(f Feature) (with Set, ok bool) {
	for one, p := range s.all() {
		if p.features&f != 0 {
			with |= one
		}
	}
	return with, with != 0
}

// Without returns the names of the libraries in s that lack feature f.
func (s Set) Without(f Feature) (names []string) {
	for _, p := range s.all() {
		if p.features&f == 0 {
			names = append(names, p.name)
		}
	}
	return names
}

// Having returns the names of the libraries in s that have feature f.
func (s Set) Having(f Feature) []string {
	if with, ok := s.With(f); ok {
		return with.Names()
	}
	return nil
}

// Any reports whether any library in s has feature f.
func (s Set) Any(f Feature) bool {
	_, ok := s.With(f)
	return ok
}

// All reports whether every library in s has feature f.
func (s Set) All(f Feature) bool {
	with, ok := s.With(f)
	return ok && with == s.Libraries()
}

// Supports reports whether any library in s has the setting.
func (s Set) Supports(setting Setting) bool {
	if setting == InstanceID && frameworks[s.Framework()].sharesSettings {
		return false
	}
	for _, p := range s.all() {
		if p.settings[setting] != "" {
			return true
		}
	}
	return false
}

// Describe returns the name of a setting, for use in a sentence. If the libraries in s differ, the result says which
// name applies to which library, and which libraries lack the setting. It returns "" if all of them lack it.
func (s Set) Describe(setting Setting) string {
	var variants []wording.SettingName
	var lacking []string
	if s&Unconfirmed != 0 && s.Supports(setting) { // libraries without a profile tend to follow Kafka's documentation
		s |= Java
	}
	for _, p := range s.all() {
		name := p.settings[setting]
		switch i := slices.IndexFunc(variants, func(v wording.SettingName) bool { return v.Name == name }); {
		case name == "":
			lacking = append(lacking, p.name)
		case i < 0:
			variants = append(variants, wording.SettingName{Name: name, Libraries: []string{p.name}})
		default:
			variants[i].Libraries = append(variants[i].Libraries, p.name)
		}
	}
	return s.inFramework(wording.ClientSetting(variants, lacking))
}

// PollLimit describes what a rebalance timeout, in milliseconds, means to the libraries in s.
func (s Set) PollLimit(rebalanceTimeoutMs int32) wording.PollLimit {
	l := wording.PollLimit{Ms: rebalanceTimeoutMs, IsPollInterval: s.Any(SendsPollInterval)}
	if s == KafkaPython || s == Aiokafka {
		l.Setting = s.Describe(PollInterval)
	}
	return l
}

// Session describes where a classic member configures its session timeout. rebalanceTimeoutMs is the member's rebalance
// timeout in milliseconds, or 0 if it is unknown.
func (s Set) Session(rebalanceTimeoutMs int32) wording.Session {
	session := wording.Session{GroupType: "classic", ClientSetting: s.Describe(SessionTimeout)}
	if s.MayBe(Librdkafka) {
		session.LibrdkafkaPollMs = int64(rebalanceTimeoutMs)
	}
	return session
}

// PollSettings returns the names of the settings that limit the time between polls, for the libraries in s.
func (s Set) PollSettings() wording.PollSettings {
	names := wording.PollSettings{Interval: s.Describe(PollInterval)}
	for one, p := range s.all() {
		if p.settings[PollRecords] != "" {
			names.Records = frameworks[s.Framework()].prefix + p.settings[PollRecords]
			if one != s.Libraries() {
				names.RecordsLibrary = p.name
			}
			break
		}
	}
	return names
}

// DiscoveryTime returns how long a classic group that uses the libraries in s takes at most to discover new partitions by default,
// in milliseconds. It is 0 for a library that does not look for them, and Java's default if the library is not known.
func (s Set) DiscoveryTime() int64 {
	if s.Name() == "" {
		s = Java
	}
	var longest int64
	for _, p := range s.all() {
		switch {
		case p.features&ChecksCachedMetadata != 0:
			longest = 2 * p.refreshMs
		case p.watchSetting == "":
			longest = p.refreshMs
		}
	}
	return longest
}

// PartitionDiscovery returns a clause, without a final period, that says how a classic group that uses the libraries in
// s discovers new partitions. For an unknown library, the clause covers all candidates.
func (s Set) PartitionDiscovery() string {
	d := wording.Discovery{Slower: s.Having(ChecksCachedMetadata)}
	var refreshing Set
	for one, p := range s.all() {
		if p.watchSetting != "" {
			d.OptInLibrary, d.OptInSetting = p.name, p.watchSetting
			continue
		}
		refreshing, d.DefaultMs = refreshing|one, max(d.DefaultMs, p.refreshMs)
		if d.Setting == "" {
			d.Setting, d.Library = p.settings[MetadataRefresh], p.name
		}
	}
	d.Several = refreshing != 0 && (refreshing|s&Unconfirmed).Name() == ""
	return wording.PartitionDiscovery(d)
}
