//go:build e2e && unix

package e2e

import (
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// allowances lists the unavoidable differences between a broker's responses and a sidecar's. internal/serve/admin/DIFFERENCES.md
// is generated from it.
var allowances = []allowance{
	{
		path:   regexp.MustCompile(`^(Brokers|Coordinators)\[.*\]\.(Host|Port)$|^(Host|Port)$`),
		reason: "The sidecar advertises sidecar addresses, so that clients do not connect to brokers.",
	},
	{
		api: "ApiVersions", path: regexp.MustCompile(`^ApiKeys\[.*\]`),
		reason: "The sidecar lists only the APIs that it supports.",
	},
	{
		path:   regexp.MustCompile(`^ControllerID$`),
		reason: "A broker returns a random live broker. The sidecar returns the broker that the request was addressed to.",
	},
	{
		api: "ApiVersions", path: regexp.MustCompile(`^FinalizedFeaturesEpoch$`),
		reason: "The value is the current metadata offset, which advances continuously.",
		when:   near,
	},
	{
		api: "DescribeConfigs", path: regexp.MustCompile(`^Resources\[.*\]\.Configs\[.*\]$`),
		reason: "The sidecar knows only the defaults and server.properties values that apply to topics and groups.",
		when: func(d difference) bool {
			c, ok := d.broker.(kmsg.DescribeConfigsResponseResourceConfig)
			return ok && unknownHere(d) && static(c.Source)
		},
	},
	{
		api: "DescribeConfigs", path: regexp.MustCompile(`^Resources\[GROUP.*\]\.Configs\[(share|streams)\..*\](\.(Source|Value))?$`),
		reason: "Before Kafka 4.3, a broker returns Kafka's defaults instead of its server.properties values if the group has config overrides.",
		older:  true,
	},
	{
		api: "DescribeConfigs", path: regexp.MustCompile(`^Resources\[BROKER.*\]\.Configs\[.*\.replication\.throttled\.rate\]\.ReadOnly$`),
		reason:    "Kafka 4.1 incorrectly reports these configs as read-only.",
		sometimes: true,
	},
	{
		api: "DescribeQuorum", path: regexp.MustCompile(`^Topics\[.*\]\.Partitions\[.*\]\.Observers\[.*\]$`),
		reason: "Only the quorum leader knows the observers.",
		when:   unknownHere,
	},
	{
		api: "DescribeQuorum", path: regexp.MustCompile(`^Topics\[.*\]\.Partitions\[.*\]\.CurrentVoters\[.*\]\.(LogEndOffset|LastFetchTimestamp|LastCaughtUpTimestamp)$`),
		reason: "Only the quorum leader knows each voter's progress.",
	},
	{
		api: "DescribeQuorum", path: regexp.MustCompile(`^Topics\[.*\]\.Partitions\[.*\]\.HighWatermark$`),
		reason: "The high watermark advances continuously.",
		when:   near,
	},
	{
		api: "StreamsGroupDescribe", path: regexp.MustCompile(`^Groups\[.*\]\.Topology\.Subtopologies\[.*\]\.(RepartitionSourceTopics|StateChangelogTopics)\[.*\]\.NumPartitions$`),
		reason: "A coordinator that has just loaded the group reports 0 until a member sends a heartbeat. The sidecar reports the topic's partition count.",
		when:   func(d difference) bool { return d.broker == int32(0) }, sometimes: true,
	},
	{
		path:   regexp.MustCompile(`^ErrorMessage$`),
		reason: "A broker that denies DescribeAcls or ListPartitionReassignments includes its internal request object in the message.",
		when:   func(d difference) bool { return strings.Contains(show(d.broker), "Request(processor=") }, refused: true,
	},
	{
		api: "DescribeDelegationToken", path: regexp.MustCompile(`^ErrorCode$`),
		reason: "Only server.properties shows whether delegation tokens are enabled. The sidecar returns an empty list instead of an error.",
		when: func(d difference) bool {
			return d.broker == kerr.DelegationTokenAuthDisabled.Code && d.other == int16(0)
		}, refused: true,
	},
	{
		api: "DescribeUserSCRAMCredentials", path: regexp.MustCompile(`^Results\[(#\d+)?\]$`),
		reason: "A broker that denies the request repeats the error for each requested user, without the user name.",
		when:   unknownHere, refused: true,
	},
	{
		api: "ListPartitionReassignments", path: regexp.MustCompile(`^Topics\[.*\]$`),
		reason: "A broker that denies the request returns an empty entry for each requested topic.",
		when:   unknownHere, refused: true,
	},
}

// unknownHere reports whether the element is missing from the sidecar's response.
func unknownHere(d difference) bool { return d.other == missing{} }

// static reports whether a config value is a default or comes from server.properties.
func static(s kmsg.ConfigSource) bool {
	return s == kmsg.ConfigSourceDefaultConfig || s == kmsg.ConfigSourceStaticBrokerConfig
}

// near reports whether the broker's and the sidecar's offsets in d are within a few records of each other.
func near(d difference) bool {
	a, isNumber := d.broker.(int64)
	b, too := d.other.(int64)
	return isNumber && too && max(a-b, b-a) <= 10
}
