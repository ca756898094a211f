//go:build unix

package scenarios

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
)

// awaitGroup polls the coordinator until ok accepts the group. condition completes the sentence "group G ...".
func (s *reproduction) awaitGroup(condition string, ok func(*groupState) bool) {
	s.t.Helper()
	await.Until(s.t, "group "+s.group+" "+condition, func() error {
		time.Sleep(pollInterval)
		g, err := s.describe()
		if err == nil && !ok(g) {
			err = fmt.Errorf("%+v", *g)
		}
		return err
	})
}

// settle waits until the group has been stable with the given number of members for two seconds.
func (s *reproduction) settle(members int) {
	s.t.Helper()
	var since time.Time
	s.awaitGroup(fmt.Sprintf("is stable with %d members", members), func(g *groupState) bool {
		if len(g.members) != members || members > 0 && g.state != "Stable" {
			since = time.Time{}
			return false
		}
		if since.IsZero() {
			since = time.Now()
		}
		return time.Since(since) >= 2*time.Second
	})
}

// awaitRebalancing waits until a classic group is waiting for members to rejoin.
func (s *reproduction) awaitRebalancing() {
	s.t.Helper()
	s.awaitGroup("is rebalancing", func(g *groupState) bool { return g.state == "PreparingRebalance" })
}

// reach waits until the epoch of a consumer (KIP-848) group is at least epoch.
func (s *reproduction) reach(epoch int32) {
	s.t.Helper()
	s.awaitGroup(fmt.Sprintf("is at epoch %d", epoch), func(g *groupState) bool { return g.epoch >= epoch })
}

// awaitAssigned waits until the members own the given number of partitions in total.
func (s *reproduction) awaitAssigned(count int) {
	s.t.Helper()
	s.awaitGroup(fmt.Sprintf("has assigned %d partitions", count), func(g *groupState) bool {
		total := 0
		for _, m := range g.members {
			for _, partitions := range m.assigned {
				total += len(partitions)
			}
		}
		return total == count
	})
}

// awaitCommits waits until the given number of partitions have a positive committed offset.
func (s *reproduction) awaitCommits(partitions int) {
	await.Until(s.t, "the group has committed", func() error {
		time.Sleep(time.Second)
		offsets, err := s.Admin().FetchOffsets(s.t.Context(), s.group)
		committed := slices.DeleteFunc(offsets.Sorted(), func(o kadm.OffsetResponse) bool { return o.At <= 0 })
		if err == nil && len(committed) < partitions {
			err = fmt.Errorf("%d partitions have an offset", len(committed))
		}
		return err
	})
}

// awaitEnd waits until the next message that is written to a partition gets at least the given offset.
func (s *reproduction) awaitEnd(topic string, partition int32, offset int64) {
	s.t.Helper()
	await.Until(s.t, fmt.Sprintf("%s-%d ends at offset %d", topic, partition, offset), func() error {
		time.Sleep(pollInterval)
		ends, err := s.Admin().ListEndOffsets(s.t.Context(), topic)
		if end := ends[topic][partition].Offset; err == nil && end < offset {
			err = fmt.Errorf("the log end offset is %d", end)
		}
		return err
	})
}
