package assignor

import (
	"fmt"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// Topics is a function that returns the ID and partition count of the named topic. The count is 0 if the topic does not
// exist.
type Topics func(name string) (kafka.TopicID, int32)

// Assignor computes assignments for any number of groups against one fixed view of the topics. It is not safe for
// concurrent use.
type Assignor struct {
	// Racks returns the racks of a partition's replicas. Only the leaders of classic groups use racks, and only if
	// members have client.rack set. If Racks is nil, those assignments are not exact. It must be set, if at all, before
	// the first call to Assign.
	Racks func(topic string, partition int32) []string

	find  Topics
	found map[string]topic
	racks map[string][][]string // cached results of Racks, by topic and partition
	ties  ties
	table table
}

// New returns an Assignor. It calls topics at most once per topic name.
func New(topics Topics) *Assignor {
	return &Assignor{find: topics, found: map[string]topic{}, racks: map[string][][]string{}}
}

// Assignment is the computed assignment of a group. Its slices are indexed like Group.Members.
type Assignment struct {
	// Members holds the predicted Member.Target, or Member.Assigned for a classic group. Streams groups use Tasks
	// instead.
	Members [][]groups.TopicPartitions
	// Tasks holds the predicted StreamsMember.Target.
	Tasks []groups.Tasks
	// Exact is false if Kafka might move different partitions or assign them to different members.
	Exact bool
}

// Assign returns the assignment that the group would get if it rebalanced now. It fails if the group does not use one
// of Kafka's built-in assignors.
func (a *Assignor) Assign(g *groups.Group) (Assignment, error) {
	if len(g.Members) == 0 {
		return Assignment{Exact: true}, nil
	}
	next, err := a.assign(g)
	if err != nil {
		return Assignment{}, fmt.Errorf("assign partitions of %s group %q: %w", g.Type, g.ID, err)
	}
	return next, nil
}

func (a *Assignor) assign(g *groups.Group) (Assignment, error) {
	if g.Type == groups.Streams {
		return a.assignTasks(g)
	}
	assign := a.assignorOf(g)
	if assign == nil {
		return Assignment{}, fmt.Errorf("unknown assignor %q", g.Assignor)
	}
	a.table.load(a, g)
	known := a.loadRacks(g.Assignor)
	next, exact, err := a.withBothTieOrders(func() (list [][]groups.TopicPartitions, err error) {
		err = assign()
		if a.table.sharers != nil {
			return a.table.list(a.table.sharersOf), err
		}
		return a.table.list(a.table.ownerOf), err
	})
	return Assignment{Members: next, Exact: exact && known}, err
}

// withBothTieOrders runs assign and returns its assignment. If the result depended on a hash bucket order that no
// record reveals, it runs assign again with the opposite order, and exact is true only if the two results agree.
func (a *Assignor) withBothTieOrders(assign func() ([][]groups.TopicPartitions, error)) (next [][]groups.TopicPartitions, exact bool, _ error) {
	a.ties = ties{}
	next, err := assign()
	if err != nil || !a.ties.met {
		return next, true, err
	}
	a.ties.reversed = true
	other, err := assign()
	return next, err == nil && sameLists(next, other), nil
}

// assignorOf returns the implementation of the group's assignor, or nil if the assignor is unknown. A consumer group
// without a preference uses the first assignor in the broker configuration, which is "uniform" by default.
func (a *Assignor) assignorOf(g *groups.Group) func() error {
	switch g.Type {
	case groups.Consumer:
		return map[string]func() error{"": a.uniform, "uniform": a.uniform, "range": a.byRange}[g.Assignor]
	case groups.Share:
		return a.simple
	case groups.Classic:
		return map[string]func() error{
			"range": a.byRange, "roundrobin": a.roundRobin, "sticky": a.sticky, "cooperative-sticky": a.cooperativeSticky,
		}[g.Assignor]
	}
	return nil
}
