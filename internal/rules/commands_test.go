package rules

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/kafkacmd"
	"github.com/kraftside/kraftside/pipeline"
)

func TestRestoreConfigUsesTheValueRatherThanItsText(t *testing.T) {
	q := &inquiry{diagnosis: &diagnosis{Group: &pipeline.Group{Group: &groups.Group{ID: "g"}}}}
	orders := kafkacmd.Entity{Type: "topics", Name: new("orders")}
	for old, want := range map[string]kafkacmd.Command{
		`"604800000"`: kafkacmd.SetConfig("retention.ms", "604800000", orders), "": kafkacmd.SetConfig("retention.ms", "", orders), "a secret": {},
	} {
		c := change{Change: &delta.Change{Resource: "topic orders", Topic: "orders", Name: "retention.ms", Old: old}}
		assert.Equal(t, want, q.restoreConfig(c), old)
	}
}
