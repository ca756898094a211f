package group

import (
	"github.com/kraftside/kraftside/kafka"
	"testing"
)

func TestCoordinatorUnavailable(t *testing.T) {
	testRule(t, "coordinatorUnavailable", cases{
		"no coordinator": {func(d *diagnosis) { d.Coordinator = kafka.NoNode; d.stall(0, 9, hour) }, []string{"critical coordinatorUnavailable"}},
	},
		describeCoordinatorUnavailable("g", 7),
	)
}
