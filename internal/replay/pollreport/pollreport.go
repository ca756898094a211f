// Package pollreport defines the results of polling the brokers and group coordinators that no record can
// express. A report is never stored, because the next poll replaces it. Times are Unix milliseconds.
package pollreport

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// TopicID replaces the topic ID of __consumer_offsets in the identity of polled data. Kafka cannot generate it, because
// it is not a version 4 UUID. Its string form is "polledAAAAAAAAAAAAAAAA".
var TopicID = kafka.TopicID{0xa6, 0x89, 0x65, 0x79, 0xd0}

// Partition is the result of polling the groups of one __consumer_offsets partition. It must not be modified.
type Partition struct {
	// From and Until are the start and end of the last poll that covered the whole partition, or 0 if none has.
	From, Until int64
	// Groups holds the latest result for each group, by group ID.
	Groups map[string]*Group
}

// Group is the result of polling one group. It must not be modified.
type Group struct {
	// Coordinator is the broker that responded for the group, or kafka.NoNode if none did.
	Coordinator kafka.NodeID
	// Rebalancing is set while a classic group is between two generations.
	Rebalancing *Rebalancing
	// MembersProblem is why the group could not be described, and OffsetsProblem is why its committed offsets could not
	// be fetched. Each is empty if the request succeeded.
	MembersProblem, OffsetsProblem string
}

// Rebalancing is a classic group's rebalance in progress.
type Rebalancing struct {
	State string // PreparingRebalance or CompletingRebalance
	// Since is when a poll first saw the rebalance. Consecutive rebalances with no stable poll in between count as one.
	Since   int64
	Members []Member
}

// Member identifies a member of a classic group that is rebalancing.
type Member struct{ MemberID, InstanceID, ClientID, ClientHost string }

// Equal reports whether g and o are the same result. Either may be nil.
func (g *Group) Equal(o *Group) bool {
	if g == nil || o == nil {
		return g == o
	}
	a, b := g.Rebalancing, o.Rebalancing
	return g.Coordinator == o.Coordinator && g.MembersProblem == o.MembersProblem && g.OffsetsProblem == o.OffsetsProblem &&
		(a == b || a != nil && b != nil && a.State == b.State && a.Since == b.Since && slices.Equal(a.Members, b.Members))
}

// MaxAge is the age up to which data counts as current while its next request is waiting for the request budget.
const MaxAge = 10 * time.Minute
