package humanize

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPartitionsInBrief(t *testing.T) {
	var every []int32
	for p := range int32(20) {
		every = append(every, 3*p)
	}
	assert.Equal(t, "a 0-2, 20 partitions of b", PartitionsInBrief(map[string][]int32{"a": {0, 1, 2}, "b": every}))
}
