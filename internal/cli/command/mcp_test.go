//go:build !beside

package command

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/recorded"
)

type toolResult struct {
	Content           [1]struct{ Text string }
	StructuredContent json.RawMessage
	IsError           bool
}

// startMCP runs an mcp command line until the test ends, and returns a function that calls a tool.
func startMCP(t *testing.T, line string) func(tool, arguments string) toolResult {
	stdin, requests, err := os.Pipe()
	require.NoError(t, err)
	responses, stdout, err := os.Pipe()
	require.NoError(t, err)
	in, out := os.Stdin, os.Stdout
	os.Stdin, os.Stdout = stdin, stdout
	exited := make(chan struct{})
	go func() { runLine(line); _ = stdout.Close(); close(exited) }()
	t.Cleanup(func() { _ = requests.Close(); <-exited; _ = responses.Close(); os.Stdin, os.Stdout = in, out })
	decoder := json.NewDecoder(responses)
	return func(tool, arguments string) toolResult {
		_, err = requests.WriteString(`{"jsonrpc":"2.0","id":"` + rand.Text() + `","method":"tools/call","params":{"name":"` + tool + `","arguments":` + arguments +
			`,"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28","io.modelcontextprotocol/clientCapabilities":{}}}}` + "\n")
		require.NoError(t, err)
		var response struct{ Result toolResult }
		require.NoError(t, decoder.Decode(&response))
		return response.Result
	}
}

// The group's ID is "billing", followed by Unicode tag characters.
func TestMCPEscapesInvisibleCharacters(t *testing.T) {
	got := startMCP(t, "mcp"+mismatch(t, "invisible-characters"))("history", "{}")
	var structured any
	require.NoError(t, json.Unmarshal(got.StructuredContent, &structured))
	for _, text := range []string{got.Content[0].Text, fmt.Sprint(structured)} {
		require.Contains(t, text, `billing\uDB40`)
		require.False(t, strings.ContainsFunc(text, func(r rune) bool { return r >= 0xE0000 }))
	}
}

func TestMCPSpansTargets(t *testing.T) {
	saveTargets(t)
	call := startMCP(t, "mcp --all-targets")
	for _, c := range []struct{ tool, arguments, text, structured string }{
		{"status", `{}`, `prod +critical`, `"complete":false.*"health":"critical"`},
		{"status", `{"target":"prod","detail":true}`, `SIDECAR +HOST`, `"complete":true.*"attention"`},
		{"explain", `{"group":"mailer"}`, `== prod ==\n.*mailer.*\nEvidence\n.*the onset.*\nPartitions\n`, `"evidenceRows":.*"group":"mailer".*"target":"prod"`},
		{"evidence", `{"target":"prod"}`, `Evidence about the cluster.*mailer.*Scope .*Unseen`, `"problems":.*"kind":"comparison"`},
		{"evidence", `{"target":"prod","broker":2}`, `Evidence about broker 2`, `"subject":{"kind":"broker"`},
		{"verify", `{"target":"prod"}`, `match`, `"result"`},
		{"history", `{"target":"prod","topic":"orders"}`, `orders`, `"changes"`},
		{"report", `{"target":"prod","topic":"orders"}`, `topic .?orders`, `^$`},
		{"report", `{"target":"prod","broker":2}`, `broker 2`, `^$`},
		{"incidents", `{}`, `mailer +critical`, `"ongoing":true.*"target":"prod"`},
		{"report", `{"target":"prod"}`, `mailer`, `^$`},
		{"topics", `{"target":"prod"}`, `orders-eu`, `"name":"orders-eu"`},
		{"topics", `{"target":"prod","topic":"orders"}`, `groups +archive`, `"name":"orders"`},
		{"groups", `{"target":"prod","topic":"orders"}`, `fulfilment .*subscription`, `"usesTopic":"subscription"`},
	} {
		got := call(c.tool, c.arguments)
		require.False(t, got.IsError, got.Content[0].Text)
		require.Regexp(t, `(?s)The time zone is CET.*`+c.text, got.Content[0].Text)
		require.Regexp(t, c.structured, string(got.StructuredContent))
	}
	require.Contains(t, call("topics", `{"target":"prod","topic":"--help"}`).Content[0].Text, `no topic "--help"`)
	require.Contains(t, call("history", "{}").Content[0].Text, "target must be one of dev, down, prod")
}

func TestMCPQuotesOnlyOnRequest(t *testing.T) {
	_, source := unpackBrokerLogs(t, "4.4")
	for flag, isQuoted := range map[string]bool{"": false, " --client-log-quotes": true} {
		t.Run(flag, func(t *testing.T) {
			call := startMCP(t, "mcp "+source+" --client-log "+writeClientLog(t)+flag)
			got := call("explain", `{"group":"closed"}`)
			for _, text := range []string{got.Content[0].Text, string(got.StructuredContent)} {
				assert.Contains(t, strings.ToLower(text), "stack")
				assert.Equal(t, isQuoted, strings.Contains(text, "Ledger"), text)
			}
			assert.False(t, call("history", "{}").IsError)
		})
	}
}

func TestMCPSearchesTheClientLogWithoutProblem(t *testing.T) {
	flags := " --server " + recorded.Serve(t, recorded.SixGroups) + repeatedLogFlag(t, "ERROR cannot store the event, dropping it")
	assertNoReassurance(t, startMCP(t, "mcp"+flags)("explain", `{"group":"payments"}`).Content[0].Text)
}
