package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
	"github.com/stretchr/testify/assert"
	"testing"
)

func TestRestoreConfigUsesTheValueRatherThanItsText(t *testing.T) {
	q := &inquiry{diagnosis: healthy(newCluster(t))}
	orders := kafkacmd.Entity{Type: "topics", Name: new("orders")}
	for old, want := range map[string]kafkacmd.Command{
		`"604800000"`: kafkacmd.SetConfig("retention.ms", "604800000", orders), "": kafkacmd.SetConfig("retention.ms", "", orders), "a secret": {},
	} {
		c := engine.Change{Change: &delta.Change{Resource: "topic orders", Topic: "orders", Name: "retention.ms", Old: old}}
		assert.Equal(t, want, q.RestoreConfig(c), old)
	}
}

func TestRestoreConfigDoesNotOverwriteALaterChange(t *testing.T) {
	d := healthy(newCluster(t))
	retention := func(old string, offset kafka.Offset) engine.Change {
		c := &delta.Change{Kind: delta.ConfigChanged, Resource: "topic orders", Topic: "orders", Name: "retention.ms", Old: old}
		return engine.Change{Change: c, At: now - minute, Offset: offset}
	}
	lowered, raised := retention(`"604800000"`, 1), retention(`"1000"`, 2)
	d.Changes = func() []engine.Change { return []engine.Change{raised, lowered} }
	assert.Zero(t, d.RestoreConfig(lowered))
	assert.NotZero(t, d.RestoreConfig(raised))
}
