package command

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// serveGroups returns a function that runs a command against groups that have rebalanced once. Each ID is JSON text.
func serveGroups(t *testing.T, ids ...string) func(args ...string) outcome {
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	for _, id := range ids {
		c.Groups(0, `5 {"groupId":"`+id+`","memberId":"m"} {}`, `3 {"groupId":"`+id+`"} {"epoch":2}`)
	}
	handler, err := web.New(web.Options{View: c.View, Now: c.Now})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return func(args ...string) outcome { return runArgs(append(args, "--server", server.URL)) }
}

func TestEscapedGroupIDs(t *testing.T) {
	run := serveGroups(t, `a\nb`, `-it's`, `x\u001b`, `x\\u001B`)
	for typed, shown := range map[string]string{
		`a\u000Ab`:        `"a\u000Ab"`,
		`"a\u000Ab"`:      `"a\u000Ab"`,
		`a\nb`:            `"a\u000Ab"`,
		`\u002Dit\u0027s`: `-it's`,
		`x\u001B`:         `"x\\u001B"`, // the literal name takes precedence
	} {
		for _, command := range []string{"explain", "groups", "history --since 2020-01-01 --group", "advise"} {
			got := run(append(strings.Fields(command), typed)...)
			require.Empty(t, got.stderr, "%s %s", command, typed)
			if command != "advise" { // which names a group only if it has advice
				require.Contains(t, got.stdout, shown, "%s %s", command, typed)
			}
		}
	}
	require.Contains(t, run("explain", `c\u000Ad`).stderr, `no group "c\\u000Ad"`)
}

func TestEmptySelectionIsNotAnEmptyHistory(t *testing.T) {
	run := serveGroups(t, "g")
	require.Contains(t, run("explain", "g", "--since", "1ms").stdout, "no rebalances are known in the last 1ms\n")
	require.Contains(t, run("explain", "g", "--epoch", "1").stdout, "no rebalances are known for epoch or generation 1\n")
}
