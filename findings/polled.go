package findings

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// qualifyPolled lowers the confidence of a polled group's findings, because the group may have changed between polls.
func (d *diagnosis) qualifyPolled() {
	for i := 0; d.Polled && i < len(d.Findings); i++ {
		d.Findings[i].Confidence = rebalance.Likely
	}
}

// mayHaveCoordinator reports whether a group without a known coordinator may still have one. Only the metadata of
// __consumer_offsets proves the opposite, and a polled cluster may hide that topic.
func (d *diagnosis) mayHaveCoordinator() bool {
	_, visible := d.topics.ByName(kafka.OffsetsTopic)
	return d.Polled && !visible
}

// isPolled reports whether an offset event was found by polling.
func isPolled(e *groups.OffsetEvent) bool { return kafka.IsPolled(e.RecordOffset) }
