package api

import (
	"encoding/json"

	"github.com/kraftside/kraftside/kafka"
)

// RiskKinds lists the values of [Risk.Kind], worst first.
var RiskKinds = []string{
	"singleReplica", "controllerFailure", "noSpareReplica", "diskRunningOut", "certificateRunningOut", "offsetsRunningOut",
	"pauseNearRetention", "uncleanElection", "singleRack", "rackMajority", "singleCopyWrites", "leftoverThrottle", "settingsDiffer",
	"dataUnbalanced", "leadersUnbalanced",
}

// RiskList is the response of /v1/risks.
type RiskList struct {
	// Risks lists the risks, worst first. It is empty in a local response.
	Risks []Risk `json:"risks"`
	// Accepted is the number of topics, groups and brokers that are omitted from a risk, because a rule accepts it for them.
	Accepted int `json:"accepted"`
	// NotChecked lists what may hide further risks, as sentences. Their wording may change.
	NotChecked []string `json:"notChecked,omitempty"`
	// Facts holds the instance's contribution. Only a local response has it.
	Facts *RiskFacts `json:"facts,omitempty"`
	Completeness
}

// Risk is something that will cause an outage or a loss after a foreseeable event. Its text is escaped, and its wording may change.
type Risk struct {
	// Kind is the type of risk. It is one of:
	//   - singleReplica, noSpareReplica: one broker's failure takes partitions offline, or below min.insync.replicas.
	//   - singleRack, rackMajority: the same for one rack.
	//   - singleCopyWrites, uncleanElection: one failure loses acknowledged messages if the followers are out of sync.
	//   - controllerFailure: the quorum does not survive the failure of one controller or rack.
	//   - diskRunningOut, certificateRunningOut, offsetsRunningOut: time alone causes the harm.
	//   - pauseNearRetention: a group has paused for at least half of a topic's retention.
	//   - leftoverThrottle, settingsDiffer, dataUnbalanced, leadersUnbalanced: brokers behave or are loaded unevenly.
	Kind string `json:"kind"`
	// Summary states the weakness.
	Summary string `json:"summary"`
	// Trigger is the event that turns it into harm.
	Trigger string `json:"trigger"`
	// Effect says what happens then, and to whom.
	Effect string `json:"effect"`
	// Count is the number of topics, groups or brokers that have the risk.
	Count int `json:"count"`
	// Topics lists up to 50 of the topics involved, sorted by name.
	Topics []string `json:"topics,omitempty"`
	// Groups lists up to 50 of the groups that would be harmed, sorted by ID.
	Groups []string `json:"groups,omitempty"`
	// Brokers lists the brokers or controllers that have the risk, or whose failure triggers it, sorted by ID.
	Brokers []kafka.NodeID `json:"brokers,omitempty"`
	// Fix removes the risk.
	Fix RiskFix `json:"fix"`
}

// RiskFix says how to remove a risk.
type RiskFix struct {
	// Steps lists what to do, in order.
	Steps []FixStep `json:"steps"`
	// File is the name under which the commands expect [RiskFix.Reassignment].
	File string `json:"file,omitempty"`
	// Reassignment is a plan for kafka-reassign-partitions.sh.
	Reassignment json.RawMessage `json:"reassignment,omitempty"`
	// Safety is the verdict of /v1/whatif on all steps. It is absent if they are not changes that it judges. The steps of an unsafe fix
	// have no commands.
	Safety *Safety `json:"safety,omitempty"`
}

// FixStep is one step of a fix.
type FixStep struct {
	// Text is the instruction, in complete sentences.
	Text string `json:"text"`
	// Command carries it out. It is one line for a POSIX shell.
	Command string `json:"command,omitempty"`
}

// RiskFacts holds what only one instance knows about risks.
type RiskFacts struct {
	// Pauses lists up to 200 groups whose pauses come close to a topic's retention.
	Pauses []LongPause `json:"pauses,omitempty"`
	// ExpiringGroups lists up to 200 groups whose offsets expire within a day.
	ExpiringGroups []string `json:"expiringGroups,omitempty"`
	// Settings has an entry for each running broker whose configuration the instance has read.
	Settings []BrokerSettings `json:"settings,omitempty"`
}

// LongPause is a group's longest recent pause, beside the retention of one of its topics.
type LongPause struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Topic is the topic name.
	Topic string `json:"topic"`
	// PauseMs is the length of the pause.
	PauseMs int64 `json:"pauseMs"`
	// RetentionMs is the topic's retention.ms.
	RetentionMs int64 `json:"retentionMs"`
}

// BrokerSettings holds a broker's settings that should be the same on all brokers.
type BrokerSettings struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// Values maps the names of the settings to their values, unless those are Kafka's defaults.
	Values map[string]string `json:"values"`
}
