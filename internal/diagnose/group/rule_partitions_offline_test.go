package group

import (
	"testing"
)

func TestPartitionsOffline(t *testing.T) {
	testRule(t, "partitionsOffline", cases{
		"no leader": {func(d *diagnosis) { d.subscribe("offline") }, []string{"critical partitionsOffline"}},
	},
		describePartitionsOffline("g", samplePartitions),
	)
}
