package engine

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
)

// Change is a change in the cluster's metadata.
type Change struct {
	*delta.Change
	At     int64
	Offset kafka.Offset
}

// MayConcern reports whether a change of partitions may include p. A change of several names only the first.
func (c Change) MayConcern(p lag.Partition) bool {
	return c.Topic == p.Topic && (c.Partition == p.Number || c.Partitions > 1)
}

// listChanges returns the changes whose time is known, newest first. A polled change has the latest time that it can have.
func listChanges(entries []*history.Entry) (all []Change) {
	for _, e := range entries {
		at := e.Time
		if _, until, isPolled := e.Polled(); isPolled {
			at = until
		} else if e.Snapshot {
			continue
		}
		for i := range e.Changes {
			all = append(all, Change{&e.Changes[i], at, e.Offset})
		}
	}
	return all
}

// KnowsChanges reports whether changes has every ACL, quota and setting that has changed since a time.
func (s *Shared) KnowsChanges(since int64) bool {
	for _, e := range s.History() {
		if e.Time < since {
			break
		}
		_, _, isPolled := e.Polled()
		// An earlier release stored only the text of an ACL.
		lacksACL := slices.ContainsFunc(e.Changes, func(c delta.Change) bool {
			return (c.Kind == delta.AclCreated || c.Kind == delta.AclDeleted) && c.Acl == nil
		})
		if e.More > 0 || lacksACL || isPolled || e.Snapshot {
			return false
		}
	}
	return s.HistorySince <= since
}

// ChangesBetween returns the changes of the given kinds in a period, newest first.
func (s *Shared) ChangesBetween(from, until int64, kinds ...delta.ChangeKind) (found []Change) {
	for _, c := range s.Changes() {
		if c.At < from {
			break
		}
		if c.At <= until && slices.Contains(kinds, c.Kind) {
			found = append(found, c)
		}
	}
	return found
}

// HasReturnedSince reports whether a broker has been unfenced since a time.
func (s *Shared) HasReturnedSince(id kafka.NodeID, at int64) bool {
	return slices.ContainsFunc(s.ChangesBetween(at, s.Now, delta.BrokerUnfenced), func(c Change) bool { return c.Broker == id })
}
