package cluster

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// These let the external tests, which diagnose a whole cluster, reach the package's internals.

const (
	MinStill        = minStill
	LogHeadStart    = logHeadStart
	ElectionPending = electionPending
)

// ClearReplicationFacts keeps the rules from finding a running broker at fault.
func ClearReplicationFacts(s *State) { s.replication = new(replicationFacts) }

// AdviseOnFiller returns the next step for a disk of broker 1 that is filling.
func AdviseOnFiller(shared engine.Shared, disk *readings.Disk) string {
	d := diagnosis{Shared: shared, Subject: subject.OfBroker(1)}
	_, next := d.describeFiller(disk, true)
	return next
}
