//go:build e2e && unix

package mcp

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

const sdk = "mcp==2.4.1"

var calls = []struct {
	Tool, Arguments string
	want            string // a regular expression
	fails           bool
}{
	{"status", `{}`, `(?s)incomplete.*down +unreachable`, false},
	{"status", `{"target":"demo"}`, "groups need attention", false},
	{"explain", `{"target":"demo","group":"payments","detail":true}`, "Group +consumer group", false},
	{"explain", `{"target":"demo","group":"mailer"}`, `(?s)CRITICAL.*\nEvidence\n.*the onset.*\nPartitions\n`, false},
	{"explain", `{"target":"demo","group":"payments","at":"1m"}`, "Lag +(up to|none)", false},
	{"evidence", `{"target":"demo"}`, "(?s)Evidence about the cluster.*mailer.*Scope", false},
	{"verify", `{"target":"demo"}`, "match", false},
	{"incidents", `{}`, "(?s)== demo ==.*mailer +critical", false},
	{"report", `{"target":"demo"}`, "# Incident report", false},
	{"history", `{"target":"demo","since":"1h"}`, "rack-9", false},
	{"whatif", `{"target":"demo","addPartitions":["orders=6"]}`, "4 of 6 groups will rebalance", false},
	{"whatif", `{"target":"demo","reassignment":"{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[2]}]}"}`, "orders", false},
	{"whatif", `{"target":"demo","reassignment":"client.py"}`, "cannot use - as a JSON", true},
	{"explain", `{"target":"demo","group":"--help"}`, `no group "--help"`, true},
	{"explain", `{"group":"payments"}`, "(?s)incomplete.*== demo ==.*payments", false},
	{"history", `{}`, "target must be one of demo, down", true},
	{"status", `{"target":"unlisted"}`, "target must be one of demo, down", true},
	{"status", `{"target":"down"}`, "refused|listening", true},
	{"history", `{"target":"demo","since":"` + strings.Repeat("x", 100_000) + `"}`, "middle is omitted", true},
}

func output(t *testing.T, input []byte, name string, args ...string) []byte {
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), os.Stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s", out)
	return out
}

func TestPythonClient(t *testing.T) {
	packages, err := jvm.Cached(sdk+"-"+jvm.Digest(output(t, nil, "python3", "--version")), func(dir string) error {
		output(t, nil, "python3", "-m", "pip", "install", "--quiet", "--target", dir, sdk)
		return nil
	})
	require.NoError(t, err)
	program := kraftsidebin.Path(t)
	t.Setenv("PYTHONPATH", packages)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	up, down := recorded.Serve(t, recorded.SixGroups), fmt.Sprint("127.0.0.1:", ports[0])
	for name, address := range map[string]string{"demo": up, "down": down, "unlisted": up} {
		output(t, nil, program, "target", "add", name, "--server", address)
	}

	var got struct {
		Tools []struct {
			Name        string
			Annotations struct{ ReadOnlyHint bool }
		}
		Results []struct {
			Content           [1]struct{ Text string }
			StructuredContent struct{ TimeZone string }
			IsError           bool
		}
	}
	input, err := json.Marshal(calls)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(output(t, input, "python3", "client.py", program, "mcp", "--target", "demo,down", "--timeout", "1m"), &got))
	assert.Equal(t, "[{brokers {true}} {evidence {true}} {explain {true}} {groups {true}} {history {true}} {incidents {true}} "+
		"{report {true}} {risks {true}} {status {true}} {topics {true}} {verify {true}} {whatif {true}}]", fmt.Sprint(got.Tools))
	require.Len(t, got.Results, len(calls))
	for i, c := range calls {
		text := got.Results[i].Content[0].Text
		assert.Regexp(t, c.want, text)
		assert.Equal(t, c.fails, got.Results[i].IsError, text)
		assert.LessOrEqual(t, len(text), 32<<10)
		assert.Equal(t, c.fails || c.Tool == "report", got.Results[i].StructuredContent.TimeZone == "", text)
		assert.True(t, c.fails || strings.Contains(text, "\n<untrusted-data-"), text)
	}
}
