package diagnose

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
)

func TestRestoreConfigUsesTheValueRatherThanItsText(t *testing.T) {
	q := &inquiry{diagnosis: healthy(newCluster(t))}
	orders := kafkacmd.Entity{Type: "topics", Name: new("orders")}
	for old, want := range map[string]kafkacmd.Command{
		`"604800000"`: kafkacmd.SetConfig("retention.ms", "604800000", orders), "": kafkacmd.SetConfig("retention.ms", "", orders), "a secret": {},
	} {
		c := change{Change: &delta.Change{Resource: "topic orders", Topic: "orders", Name: "retention.ms", Old: old}}
		assert.Equal(t, want, q.restoreConfig(c), old)
	}
}

func TestRestoreConfigDoesNotOverwriteALaterChange(t *testing.T) {
	d := healthy(newCluster(t))
	retention := func(old string, offset kafka.Offset) change {
		c := &delta.Change{Kind: delta.ConfigChanged, Resource: "topic orders", Topic: "orders", Name: "retention.ms", Old: old}
		return change{Change: c, at: now - minute, offset: offset}
	}
	lowered, raised := retention(`"604800000"`, 1), retention(`"1000"`, 2)
	d.surroundings.changes = func() []change { return []change{raised, lowered} }
	assert.Zero(t, d.restoreConfig(lowered))
	assert.NotZero(t, d.restoreConfig(raised))
}
