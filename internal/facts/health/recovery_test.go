package health

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
)

// Brokers 2 and 3 are down, and broker 1 is running.
func TestRecovery(t *testing.T) {
	base := imageOf(t, image.Empty(), three+"\n"+fence3+`
	BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`)
	const lostOn3 = `,"directories":["AAAAAAAAAAEAAAAAAAAAEQ","AAAAAAAAAAEAAAAAAAAAEg","AAAAAAAAAAEAAAAAAAAAFw"]`
	for name, c := range map[string]struct {
		elr, lastLeader, more string
		anyOf, afterCrash     ids
	}{
		"two eligible replicas":                 {"3,2", "2", "", ids{3, 2}, ids{2, 3}},
		"only the last leader is eligible":      {"2", "2", "", ids{2}, ids{2}},
		"the last leader is back after a crash": {"2", "1", "", ids{2}, ids{2}},
		"the last leader crashed twice":         {"2", "3", "", ids{2}, ids{2, 3}},
		"the ELR is empty":                      {"", "3", "", nil, ids{3}},
		"no last known leader":                  {"2,3", "", "", ids{2, 3}, nil},
		"the last leader's disk failed":         {"2", "3", lostOn3, ids{2}, nil},
	} {
		h := Of(imageOf(t, base, fmt.Sprintf(`PartitionRecord {`+topic+`,"partitionId":0,"replicas":[1,2,3],"isr":[],`+
			`"leader":-1,"eligibleLeaderReplicas":[%s],"lastKnownElr":[%s]%s}`, c.elr, c.lastLeader, c.more)), nil)
		require.Equal(t, []Partition{{"orders", 0, c.anyOf, c.afterCrash}}, h.Leaderless.First, name)
	}
}
