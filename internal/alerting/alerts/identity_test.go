package alerts

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// Another key would page again for an alert that a store holds, and change its ID.
func TestKeyKinds(t *testing.T) {
	down, replication := [2]string{"brokerDown", "brokerDown"}, [2]string{"underReplicated", "underMinIsr"}
	shared := map[diagnose.Kind][2]string{ // of a warning, and of a critical finding
		"brokerFlapping": down, "brokersDown": down, "brokersUnstable": down, "brokerUnresponsive": down,
		"isrFlapping": replication, "leaderUnreachable": replication, "replicaLagging": replication,
		"reassignmentStuck":     {"reassignmentStuck", "underMinIsr"},
		"underMinIsrPartitions": {"underMinIsr", "underMinIsr"},
		"offlinePartitions":     {"partitionsOffline", "partitionsOffline"},
	}
	for _, kind := range engine.Kinds() {
		want, isShared := shared[kind]
		if !isShared {
			want = [2]string{string(kind), string(kind)}
		}
		if kind.About() != subject.Group {
			require.Equal(t, want, [2]string{keyKind(kind, diagnose.Warning), keyKind(kind, diagnose.Critical)}, kind)
		}
	}
}
