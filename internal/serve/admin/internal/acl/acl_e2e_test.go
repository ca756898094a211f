//go:build e2e && unix

package acl

import (
	"flag"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

var (
	aclSeed = flag.Int("acl-seed", 2, "seed of the random ACLs in TestLiveDecisions")
	aclSets = flag.Int("acl-sets", 1000, "number of ACL sets in TestLiveDecisions, each with 80 requests")
)

// TestLiveDecisions compares kraftside's authorization decisions with those of Kafka's StandardAuthorizer, using more
// ACLs than testdata contains.
func TestLiveDecisions(t *testing.T) {
	file := filepath.Join(t.TempDir(), "decisions.jsonl")
	cmd, err := jvm.Command(await.Context(t), jvm.Newest, "AclDecisions", []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"},
		file, strconv.Itoa(*aclSeed), strconv.Itoa(*aclSets))
	require.NoError(t, err)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out[max(0, len(out)-2000):])
	require.Equal(t, 80**aclSets, compareDecisions(t, file))
}
