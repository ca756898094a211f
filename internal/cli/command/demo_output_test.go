//go:build !beside

package command

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/test/harness/podfaults"
	"github.com/kraftside/kraftside/web/api"
)

// TestDemoOutput compares the demo's output with a golden file, and its narration with the recording.
func TestDemoOutput(t *testing.T) {
	story, steps := startDemo(t)
	checkDemoServes(t, story, steps)
	address := demoURL.FindString(steps)
	withDefaults := strings.NewReplacer(" --server "+address, "", address, "http://"+defaultListen).Replace(steps)
	output := story + regexp.MustCompile(`use [0-9.:]+`).ReplaceAllString(withDefaults, "use "+defaultAdminListen)
	const path = "testdata/demo.txt"
	if flag.Lookup("rewrite").Value.String() == "true" {
		require.NoError(t, os.WriteFile(path, []byte(output), 0o644))
	}
	golden, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(golden), output, "run go test -run TestDemoOutput -rewrite, and review the diff")
	assert.LessOrEqual(t, strings.Count(output, "\n"), 100, "the demo must be short enough to read")
	assert.NotContains(t, output, "Unknown")

	// The broker is diagnosed and the rebalance is predicted while payments is stale, before the rebalance is explained.
	assert.Regexp(t, `explain --broker 3 WARNING Broker 3 has been out of sync for at least 2 min 59 s .* is throttled .*`+
		`kraftside verify .* 1 stale.* payments consumer .* kraftside explain payments`, unwrapped(story))

	answers := regexp.MustCompile(`(?s)\n\$ kraftside explain \w.*?\nMore: `).FindAllString(story, -1)
	require.Len(t, answers, len(podfaults.Demo))
	for i, c := range podfaults.Demo {
		_, answer, _ := strings.Cut(answers[i][1:], "\n")
		c.Check(t, answer, podfaults.Settled, nil)
	}

	assert.Regexp(t, `mailer .* Stable +2\n`, runLine("groups --server "+address).stdout)
	assert.Contains(t, unwrapped(runLine("explain mailer --at 9m --server "+address).stdout), "It was detected only at ")
	late := runArgsAt(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC), strings.Fields("explain mailer --at 2099-01-01 --server "+address)).stdout
	assert.Regexp(t, `^UNKNOWN The log ends at .* mailer may still have had`, unwrapped(late))
	var payments api.Rebalances
	getJSON(t, address+"/v1/groups/payments/rebalances", &payments)
	last := payments.Rebalances[0]
	require.Equal(t, "RegisterBrokerRecord", last.Causes[0].Evidence[0].Record)
	assert.Equal(t, 10*time.Minute, (time.Duration(last.StartedAt-*last.Causes[0].Evidence[0].Timestamp) * time.Millisecond).Round(time.Minute))
}

// startDemo plays the demo and serves it until the test ends. It returns the narration and the suggested next steps.
func startDemo(t *testing.T) (story, nextSteps string) {
	d := startDemoWith(t, demoFlags{})
	return d.story, d.nextSteps
}

// checkDemoServes checks that the suggested commands work, and that the demo serves the recording like a sidecar.
func checkDemoServes(t *testing.T, story, steps string) {
	address := demoURL.FindString(steps)
	commands := regexp.MustCompile(`(?m)^  kraftside (.+)$`).FindAllStringSubmatch(steps, -1)
	require.Len(t, commands, 3)
	for _, command := range commands {
		o := runLine(command[1] + " --utc")
		require.Contains(t, []cli.Code{cli.OK, cli.Found}, o.code, command[1])
		require.Greater(t, strings.Count(o.stdout, "\n"), 3, "%s prints too little: %s", command[1], o.stdout)
	}

	var groups struct{ Groups []api.Group }
	getJSON(t, address+"/v1/groups", &groups)
	require.NotEmpty(t, groups.Groups)
	for _, g := range groups.Groups {
		require.Contains(t, story, g.Group)
	}
	var ready struct{ Ready bool }
	getJSON(t, address+"/readyz", &ready)
	require.True(t, ready.Ready)

	bootstrap := demoBootstrap.FindStringSubmatch(steps)
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap[1]))
	require.NoError(t, err)
	defer client.Close()
	listed, err := kadm.NewClient(client).ListGroups(t.Context())
	require.NoError(t, err)
	require.Len(t, listed, len(groups.Groups))
}
