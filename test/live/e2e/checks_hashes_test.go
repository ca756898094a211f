//go:build unix

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/kraftside/kraftside/topichash"
)

// hashCheck asserts that the sidecar shows the hash that the broker stored, computes the same hash as Kafka's own
// classes, and has the expected verdict.
type hashCheck struct {
	Group    string
	Epoch    int32
	Offset   int64 // of the record that stored the hash
	Stored   int64
	Computed int64 // by Kafka's classes; not compared if the verdict is none
	Verdict  topichash.Verdict
}

func (c *hashCheck) verify(_ testing.TB, s *subject) error {
	shown, ok := s.watch.newest(c.Group)
	none := c.Verdict == topichash.None
	switch {
	case !ok:
		return errors.New("the sidecar does not show the group")
	case shown.epoch != c.Epoch || shown.stored != c.Stored || !none && (!shown.hasHash || int64(shown.record) != c.Offset):
		return fmt.Errorf("the broker stored %+v, the sidecar shows %s", *c, shown)
	case !none && shown.answer.Computed != c.Computed:
		return fmt.Errorf("Kafka computes %d, the sidecar shows %s", c.Computed, shown)
	case shown.answer.Verdict != c.Verdict:
		return fmt.Errorf("the verdict is not %s: %s", c.Verdict, shown)
	}
	return nil
}

// verdictsCheck asserts that a group has had only the allowed hash verdicts since a given time.
type verdictsCheck struct {
	Group   string
	Since   int64 // Unix milliseconds
	Allowed []topichash.Verdict
	// Bumped also allows unknown while the epoch bump is ahead of the metadata record that caused it.
	Bumped bool `json:",omitempty"`
	// HashDropped also allows none with a stored hash of 0. Kafka Streams clients sometimes leave and rejoin on their
	// own, and Kafka 4.1 stores no hash when a streams member leaves.
	HashDropped bool `json:",omitempty"`
}

func (c *verdictsCheck) verify(_ testing.TB, s *subject) error {
	from := s.watch.markAt(c.Group, c.Since)
	for _, sample := range s.watch.since(c.Group, from) {
		switch a := sample.answer; {
		case slices.Contains(c.Allowed, a.Verdict):
		case c.Bumped && a.Verdict == topichash.Unknown && a.Reason == topichash.BehindCoordinator:
		case c.HashDropped && a.Verdict == topichash.None && sample.stored == 0:
		default:
			return fmt.Errorf("group %s had a verdict other than %v:\n%s", c.Group, c.Allowed, s.watch.text(c.Group, from))
		}
	}
	return nil
}
