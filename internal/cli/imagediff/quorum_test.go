package imagediff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

func voters(version int16, ids ...kafka.NodeID) *metadatalog.VoterSet {
	s := &metadatalog.VoterSet{KRaftVersion: version}
	for _, id := range ids {
		s.Voters = append(s.Voters, metadatalog.Voter{ID: id})
	}
	return s
}

// TestQuorum compares quorum states in which one controller is replaced by another after kraft.version has been raised.
func TestQuorum(t *testing.T) {
	var summaries []string
	for _, c := range quorum(voters(0, 100, 101), voters(1, 100, 102)) {
		summaries = append(summaries, c.Summary)
	}
	require.Equal(t, []string{"kraft.version 0 -> 1", "controller 102 became a voter",
		"controller 101 is no longer a voter"}, summaries)
	require.Empty(t, quorum(voters(0), voters(1, 100)), "a snapshot of a static quorum lists no voters")
}
