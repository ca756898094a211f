package api

import (
	"slices"
	"sort"

	"github.com/kraftside/kraftside/kafka"
)

// Safety says whether a plan can be applied now.
type Safety struct {
	// Verdict is the worst verdict of [Safety.Checks]:
	//   - safe: the plan is predicted to cause no outage, and to lose no message. It may cause rebalances.
	//   - unsafe: it causes an outage, loses messages or state, fills a disk, or costs partitions or the quorum their redundancy.
	//   - unknown: something that decides the verdict could not be checked.
	Verdict string `json:"verdict"`
	// Reason gives the main reason for the verdict, in complete sentences. Its wording may change.
	Reason string `json:"reason"`
	// Checks lists what was checked: first the unsafe results, then the unknown ones, and then the safe ones. A name can recur.
	Checks []SafetyCheck `json:"checks"`
	// Limits lists what kraftside can never check for such a plan, as sentences. It does not affect the verdict.
	Limits []string `json:"limits,omitempty"`
	// Costs lists the durability that the plan gives up, the data that it copies and the coordinators that it moves, as sentences.
	// It omits the rebalances.
	Costs []string `json:"costs,omitempty"`
	// MaxLostMessages bounds the unconsumed messages that a shorter retention deletes or an offset reset skips, summed over the groups,
	// as of their last measured lag. It is absent for other plans, and if it is unknown.
	MaxLostMessages *int64 `json:"maxLostMessages,omitempty"`
}

// SafetyCheck is one result on which a verdict rests.
type SafetyCheck struct {
	// Name is "availability", "messages", "keys", "quorum", "writes", "applications", "disks", "completion", "redundancy", "settings",
	// "problems", "brokers" or "data". Later releases may add names.
	Name string `json:"name"`
	// Verdict is as in [Safety.Verdict].
	Verdict string `json:"verdict"`
	// Text states the result, in complete sentences. Its wording may change.
	Text string `json:"text"`
	// Advice says what to do before the plan, if the result is not safe. Its wording may change.
	Advice string `json:"advice,omitempty"`
}

// Copying describes the replicas that a plan's reassignments add. Tiered storage copies only the local part of a log.
type Copying struct {
	// Replicas is the number of new replicas.
	Replicas int `json:"replicas"`
	// Measured is the number of new replicas whose size is known.
	Measured int `json:"measured"`
	// Bytes is the total size of the measured replicas.
	Bytes int64 `json:"bytes"`
	// IsThrottled is true if a throttle applies to any of them.
	IsThrottled bool `json:"isThrottled,omitempty"`
	// Seconds is how long the throttle needs for those bytes. New messages add to that. It is absent without a throttle.
	Seconds float64 `json:"seconds,omitempty"`
	// Brokers lists the sources and the destinations, sorted by ID.
	Brokers []CopyingBroker `json:"brokers"`
	// Problem says why some sizes are unknown, if that is known. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// CopyingBroker is one broker's part in a reassignment.
type CopyingBroker struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// IsDestination is true if the broker gets a new replica.
	IsDestination bool `json:"isDestination"`
	// ReceivedBytes is the size of its new replicas, as far as they are measured.
	ReceivedBytes int64 `json:"receivedBytes"`
	// CompetingReplicas is the number of replicas that other reassignments are still copying to it.
	CompetingReplicas int `json:"competingReplicas,omitempty"`
	// CompetingMeasured is the number of those replicas whose size is known.
	CompetingMeasured int `json:"competingMeasured,omitempty"`
	// CompetingBytes is their full size, including the part that has already been copied.
	CompetingBytes int64 `json:"competingBytes,omitempty"`
	// ReceivingSeconds is how long its follower throttle needs for them.
	ReceivingSeconds float64 `json:"receivingSeconds,omitempty"`
	// SendingSeconds is how long its leader throttle needs for the replicas that are copied from it.
	SendingSeconds float64 `json:"sendingSeconds,omitempty"`
	// Volumes lists the file systems of a destination's log directories. It is absent if they are unknown.
	Volumes []Volume `json:"volumes,omitempty"`
}

// Volume is a file system that holds log directories.
type Volume struct {
	// TotalBytes is its size.
	TotalBytes int64 `json:"totalBytes"`
	// AvailableBytes is its free space.
	AvailableBytes int64 `json:"availableBytes"`
}

// Broker returns the entry of a broker, which it adds if necessary. The next call may move the entry.
func (c *Copying) Broker(id kafka.NodeID) *CopyingBroker {
	if at := slices.IndexFunc(c.Brokers, func(b CopyingBroker) bool { return b.Broker == id }); at >= 0 {
		return &c.Brokers[at]
	}
	c.Brokers = append(c.Brokers, CopyingBroker{Broker: id})
	// slices.SortFunc would add a copy of the algorithm to the sidecar's binary.
	sort.Slice(c.Brokers, func(i, j int) bool { return c.Brokers[i].Broker < c.Brokers[j].Broker })
	return c.Broker(id)
}
