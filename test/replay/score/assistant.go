package score

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/web/api"
)

// ToolResult is what an AI assistant gets from one call of the evidence tool.
type ToolResult struct {
	Text string
	// HasLog is set if the application's files were offered to the tool.
	HasLog bool
	// Aliases maps the scenario's names, which often give the fault away, to neutral ones.
	Aliases map[string]string
}

// Neutral returns the text with the aliases.
func (r *ToolResult) Neutral() string {
	longestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b)) }
	var pairs []string
	for _, name := range slices.SortedFunc(maps.Keys(r.Aliases), longestFirst) {
		pairs = append(pairs, name, r.Aliases[name])
	}
	return strings.NewReplacer(pairs...).Replace(r.Text)
}

// ToolResults replays a recording, and calls the evidence tool of the real MCP server when the user of each of the scenarios asks. If the
// recording has broker faults, the call is about the whole cluster, with all applications' logs. Otherwise it is about the scenario's group,
// with its own files. mode is one of Modes, or "" for the one that reads the most. The result is keyed by scenario.
func ToolResults(t *testing.T, path, mode string, scenarios []string) map[string]*ToolResult {
	recording, err := simcluster.Open(path)
	require.NoError(t, err)
	var manifest, asked Manifest
	require.NoError(t, json.Unmarshal(recording.Manifest, &manifest))
	r := newReplay(t, modeNamed(t, cmp.Or(mode, fullestMode(recording))), recording, &manifest)
	results, runs := make(map[string]*ToolResult), make(map[string]Run)
	var last time.Time
	for _, run := range manifest.Runs {
		if !slices.Contains(scenarios, run.name()) {
			continue
		}
		results[run.name()], runs[run.Group] = new(ToolResult), run
		asked.Runs = append(asked.Runs, Run{Group: run.Group, Asked: run.Asked, Ended: run.Asked.Add(answerDelay)})
		if run.Asked.After(last) {
			last = run.Asked
		}
	}
	require.Len(t, results, len(scenarios), "%s lacks one of %v; record it with make record WHAT=scenarios", path, scenarios)
	asked.SidecarRestarts = slices.DeleteFunc(manifest.SidecarRestarts, func(s SidecarRestart) bool { return s.At.After(last) })
	asked.SidecarOutages = manifest.SidecarOutages
	r.onQuestion = func(t *testing.T, client *http.Client, group string) {
		run, arguments := runs[group], map[string]string{"group": group}
		selects := filesOf(run.name(), consumerFile)
		if recording.HasReadings() {
			selects, arguments = func(string) bool { return true }, map[string]string{}
		}
		dir, flags := writeFiles(t, recording, run.Asked, selects)
		result := results[run.name()]
		result.Text, result.HasLog = callEvidenceTool(t, client, arguments, dir, flags), flags != nil
		result.Aliases = aliases(t, client, group, manifest.Runs)
	}
	r.observe(t, &asked)
	return results
}

// callEvidenceTool starts kraftside mcp in a directory, and returns the text of one call.
func callEvidenceTool(t *testing.T, client *http.Client, arguments map[string]string, dir string, flags []string) string {
	server := serveOnLoopback(t, client)
	defer server.Close()
	args := append([]string{"mcp", "--utc", "--server", server.URL, "--client-log-quotes"}, flags...)
	request, err := json.Marshal(map[string]any{
		"jsonrpc": "2.0", "id": 1, "method": "tools/call",
		"params": map[string]any{
			"name": "evidence", "arguments": arguments,
			"_meta": map[string]any{
				"io.modelcontextprotocol/protocolVersion": "2026-07-28", "io.modelcontextprotocol/clientCapabilities": struct{}{},
			},
		},
	})
	assert.NoError(t, err)
	mcp := exec.Command(kraftsidebin.Path(t), args...)
	mcp.Dir, mcp.Env, mcp.Stderr = dir, append(os.Environ(), "LC_ALL=C.UTF-8", "TZ=UTC"), os.Stderr
	requests, err := mcp.StdinPipe()
	assert.NoError(t, err)
	responses, err := mcp.StdoutPipe()
	if !assert.NoError(t, err) || !assert.NoError(t, mcp.Start()) {
		return ""
	}
	_, err = fmt.Fprintf(requests, "%s\n", request)
	assert.NoError(t, err)
	var response struct {
		Result struct{ Content [1]struct{ Text string } }
	}
	assert.NoError(t, json.NewDecoder(responses).Decode(&response))
	assert.NoError(t, requests.Close())
	assert.NoError(t, mcp.Wait())
	return response.Result.Content[0].Text
}

var numberedName = regexp.MustCompile(`^(.+)-(\d+)$`)

// aliases returns neutral names for a group, for its topics and members, and for the recording's other groups.
func aliases(t *testing.T, client *http.Client, group string, runs []Run) map[string]string {
	all, counts := map[string]string{group: "app"}, make(map[string]int)
	add := func(kind, name string) {
		// Replacing a plain word, such as a library's default client ID, would also change sentences.
		isPlainWord := !strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
		if all[name] == "" && !isPlainWord {
			counts[kind]++
			all[name] = fmt.Sprint(kind, counts[kind])
		}
	}
	addMember := func(clientID string, instanceID *string) {
		numbered := numberedName.FindStringSubmatch(clientID)
		if looksLikePartition := numbered != nil && all[numbered[1]] != ""; !looksLikePartition {
			add("client", clientID)
		} else { // only its context tells it from that partition
			for _, form := range []string{"%s (", "%s-", "client %s", "clientId=%s"} {
				all[fmt.Sprintf(form, clientID)] = fmt.Sprintf(form, "worker"+numbered[2])
			}
		}
		if instanceID != nil {
			add("instance", *instanceID)
		}
	}
	var now api.Group
	var history api.Rebalances
	get(t, client, "/v1/groups/"+url.PathEscape(group), &now)
	get(t, client, "/v1/groups/"+url.PathEscape(group)+"/rebalances?last=100", &history)
	for _, topic := range now.SubscribedTopics {
		add("topic", topic)
	}
	for i := 0; now.Lag != nil && i < len(now.Lag.Partitions); i++ {
		add("topic", now.Lag.Partitions[i].Topic)
	}
	for _, m := range now.Members {
		addMember(m.ClientID, m.InstanceID)
	}
	for _, r := range history.Rebalances {
		for _, m := range r.Members {
			addMember(m.ClientID, m.InstanceID)
		}
	}
	for _, run := range runs {
		if run.Group == group && run.Scenario != "" {
			add("service", run.Scenario)
		}
		add("other", run.Group)
	}
	return all
}
