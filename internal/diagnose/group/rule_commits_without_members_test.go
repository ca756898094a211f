package group

import (
	"testing"
)

func TestCommitsWithoutMembers(t *testing.T) {
	testRule(t, "commitsWithoutMembers", cases{
		"Flink job": {func(d *diagnosis) { d.empty(0); d.Classic = nil }, []string{"info commitsWithoutMembers"}},
	},
		describeCommitsWithoutMembers("g", 41_000),
	)
}
