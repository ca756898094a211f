package api

// Whatif is the response of /v1/whatif.
//
// P is either Prediction or its encoded form.
type Whatif[P any] struct {
	// Safety is the verdict. Only the first page has it, unless the request is local.
	Safety *Safety `json:"safety,omitempty"`
	// Copying is present on the first page if the plan adds replicas.
	Copying *Copying `json:"copying,omitempty"`
	// Checks holds one instance's contribution to the verdict. Only the first page of a local response has it.
	Checks []SafetyCheck `json:"checks,omitempty"`
	// EmptyPartitions counts, for each topic that the plan deletes, the partitions that the instance has found to have no messages.
	// It accompanies [Whatif.Checks].
	EmptyPartitions map[string]int `json:"emptyPartitions,omitempty"`
	// PlanBacklogs accompanies [Whatif.Checks] if the plan shortens a retention or resets offsets.
	PlanBacklogs *PlanBacklogs `json:"planBacklogs,omitempty"`
	Harm
	// DeletedTopics has an entry for each topic that the plan deletes, sorted by name. Every page repeats it.
	DeletedTopics []DeletedTopic `json:"deletedTopics,omitempty"`
	// Groups lists the groups that the plan affects, sorted by ID.
	Groups []P `json:"groups"`
	// Examined counts all examined groups, including unaffected groups, per __consumer_offsets partition, in ascending
	// partition order. Every page repeats it.
	Examined []Examined `json:"examined"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// Examined is the number of groups examined in one __consumer_offsets partition.
type Examined struct {
	// OffsetsPartition is the partition of __consumer_offsets.
	OffsetsPartition int32 `json:"offsetsPartition"`
	// Groups is the number of groups examined.
	Groups int `json:"groups"`
}

// Prediction describes the predicted effect of a plan on a group.
type Prediction struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Members is the number of members.
	Members int `json:"members"`
	// Bump predicts whether the group will rebalance:
	//   - certain: yes, whenever its members send heartbeats.
	//   - likely: the same, for a group that is only known from polling.
	//   - ifHeartbeatFallsInside: it depends on whether a heartbeat arrives between the steps of the plan. For a classic
	//     group, it depends on the clients.
	//   - atNextEvent: later, when a subscribed topic's metadata changes or the coordinator moves.
	//   - no: the group will not rebalance, although that might be expected; see [Prediction.Why].
	Bump string `json:"bump"`
	// Bumps is the predicted number of rebalances, including a rebalance at the next event.
	Bumps Bumps `json:"bumps"`
	// Ends is true if the plan makes a Kafka Streams application stop with an exception. [Prediction.Why] then starts
	// with the reason.
	Ends bool `json:"ends"`
	// Advice suggests an alternative if the plan would stop the application or keep it from starting again.
	Advice *string `json:"advice,omitempty"`
	// Moves describes the partitions or tasks that move. It is absent if the moves are unknown or the group does not
	// rebalance.
	Moves *Moves `json:"moves,omitempty"`
	// Steps lists the rebalances that occur if a member sends a heartbeat after every step of the plan.
	Steps []PredictedBump `json:"steps"`
	// Final holds the group's stored hash before and after the plan.
	Final PredictedOutcome `json:"final"`
	// Why explains the prediction, one reason per entry.
	Why []string `json:"why"`
	// ReadAt is the position in both logs that the entry reflects.
	ReadAt ReadAt `json:"readAt"`
}

// Moves describes how the predicted rebalances reassign a group's partitions, or the active tasks of a Kafka Streams
// application.
type Moves struct {
	// Partitions is the number of partitions assigned after the last rebalance.
	Partitions int `json:"partitions"`
	// Moved is the number of partitions that move from one member to another.
	Moved int `json:"moved"`
	// Gone is the number of partitions that are no longer assigned because their topic is deleted.
	Gone int `json:"gone"`
	// StoppedMembers is the number of members that pause for the moves. In a classic group all members pause, unless
	// the group uses cooperative rebalancing.
	StoppedMembers int `json:"stoppedMembers"`
	// Exact is false if Kafka may move the same number of partitions, but different ones. [Moves.List] is then empty.
	Exact bool `json:"exact"`
	// List holds the first 100 moves.
	List []Move `json:"list"`
}

// Move is a partition that moves between two members.
type Move struct {
	// Topic is the topic name or, for a task, the subtopology.
	Topic string `json:"topic"`
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// From is the ID of the member that owns the partition now.
	From string `json:"from"`
	// To is the ID of the member that will own the partition.
	To string `json:"to"`
}

// Bumps is the predicted range for the number of epoch bumps of a group.
type Bumps struct {
	// Min is the lowest possible number of epoch bumps.
	Min int `json:"min"`
	// Max is the highest possible number of epoch bumps.
	Max int `json:"max"`
}

// PredictedBump is an epoch bump that occurs if a member sends a heartbeat after every step of the plan.
type PredictedBump struct {
	// After is the step that causes the epoch bump.
	After string `json:"after"`
	// Hash is the hash that the coordinator will store. It is null if it depends on a decision of the controller.
	Hash *Hash `json:"hash"`
}

// PredictedOutcome holds the group's stored metadata hash before and after a plan.
type PredictedOutcome struct {
	// Before is the stored hash before the plan, or null if there is none.
	Before *Hash `json:"before"`
	// After is the stored hash after the plan, or null if it cannot be predicted.
	After *Hash `json:"after"`
	// Reason explains why the hash cannot be predicted, or is null.
	Reason *string `json:"reason"`
}
