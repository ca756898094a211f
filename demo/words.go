package demo

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// recordText names the main evidence of a cause: its last metadata record, or else its first record.
func recordText(list []rebalance.Evidence) string {
	if len(list) == 0 {
		return ""
	}
	e := list[0]
	for _, other := range list {
		if other.Log == rebalance.MetadataLog {
			e = other
		}
	}
	return fmt.Sprintf("%s %d", e.Log, e.Offset)
}

func brokerText(id kafka.NodeID) string {
	if id == kafka.NoNode {
		return "none"
	}
	return fmt.Sprintf("broker %d", id)
}

// staleText describes what will trigger the rebalance of a group whose coordinator has an outdated hash.
func staleText(g *pipeline.Group) string {
	move := "it gets a coordinator"
	if g.Coordinator != kafka.NoNode {
		move = fmt.Sprintf("its coordinator moves off broker %d", g.Coordinator)
	}
	return fmt.Sprintf("will rebalance when the metadata of %s changes, or when %s",
		human.Or(human.Limit(human.Names(g.Answer.Outdated), 1)), move)
}

// sameChange reports whether two causes describe one change to different partitions of a topic: they cite the same
// broker registrations, and either both or neither cite a reassignment.
func sameChange(a, b *rebalance.Cause) bool {
	details := func(c *rebalance.Cause) (offsets []kafka.Offset, reassigned bool) {
		for _, e := range c.Evidence {
			if e.Log == rebalance.MetadataLog && e.Detail != "" {
				offsets = append(offsets, e.Offset)
			}
			reassigned = reassigned || e.Log == rebalance.MetadataLog && e.Detail == ""
		}
		return offsets, reassigned
	}
	offsetsA, reassignedA := details(a)
	offsetsB, reassignedB := details(b)
	return a.Field == rebalance.FieldRacks && b.Field == a.Field && a.Topic == b.Topic &&
		reassignedA == reassignedB && slices.Equal(offsetsA, offsetsB)
}
