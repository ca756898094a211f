//go:build e2e && unix

package e2e

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// onCallEnv holds what an on-call engineer has at hand: kraftside and Kafka's command-line tools.
type onCallEnv struct {
	*stage
	tools   *jvm.Process // runs all of Kafka's tools in one JVM
	readers []*group     // groups that share their coordinator's cached topic hash
}

func newOnCallEnv(t *testing.T, s *stage) *onCallEnv {
	return &onCallEnv{stage: s, tools: s.startTools(t)}
}

// runbook is a runbook page. The test must run every command on it.
type runbook struct {
	*onCallEnv
	t     *testing.T
	text  string
	files map[string]string // in the working directory of kraftside commands
	left  []string          // commands not yet run
}

// typed matches a command in a runbook, either on its own line or inline.
var typed = regexp.MustCompile("(?m)^ {4,}((?:kraftside|kafka-[a-z-]+\\.sh|curl) .+)$|`(kraftside [^`]+)`")

func (d *onCallEnv) open(t *testing.T, alert string) *runbook {
	text, err := os.ReadFile("../../../docs/runbooks/" + alert + ".md")
	require.NoError(t, err)
	p := &runbook{onCallEnv: d, t: t, text: string(text)}
	for _, match := range typed.FindAllStringSubmatch(string(text), -1) {
		p.left = append(p.left, match[1]+match[2])
	}
	require.NotEmpty(t, p.left)
	return p
}

// close checks that every command was run.
func (p *runbook) close() { require.Empty(p.t, p.left, "commands that the test did not run") }

// take removes a command from the runbook's list, and returns its words with the placeholders filled in.
func (p *runbook) take(command string, values ...string) []string {
	p.t.Helper()
	require.Contains(p.t, p.left, command, "the runbook does not contain this command")
	p.left = slices.DeleteFunc(p.left, func(c string) bool { return c == command })
	values = append(values, "HOST:PORT", strings.Join(p.Bootstrap(), ","), "INSTANCE", p.all.Address())
	return strings.Fields(strings.NewReplacer(values...).Replace(command))
}

// kraftside runs a kraftside command that take returned, and requires that its output matches the patterns.
func (p *runbook) kraftside(words []string, prints ...string) {
	p.t.Helper()
	p.require(p.t, check{Command: &commandCheck{Args: words[1:], Files: p.files, Prints: prints}})
}

// tool runs a Kafka tool command that was returned by take.
func (p *runbook) tool(words []string) {
	p.t.Helper()
	out, err := p.tools.Ask(append([]string{classes[words[0]]}, words[1:]...)...)
	require.NoError(p.t, err, "%s\n%s", words, out)
}

// read returns the body at url regardless of the status code, as curl does.
func read(url string) (string, error) {
	resp, err := http.Get(url)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return string(body), err
}

// classes maps Kafka's scripts to their main classes.
var classes = map[string]string{
	"kafka-cluster.sh":             "ClusterTool",
	"kafka-configs.sh":             "ConfigCommand",
	"kafka-leader-election.sh":     "LeaderElectionCommand",
	"kafka-reassign-partitions.sh": "reassign.ReassignPartitionsCommand",
}

// awaitGauge waits until the alert's metric is above limit or, if above is false, until it no longer is.
func (d *onCallEnv) awaitGauge(t *testing.T, name, label string, limit float64, above bool) {
	t.Helper()
	d.awaitCheck(t, "the alert's condition", check{Gauge: &gaugeCheck{Metric: name, Label: label, Limit: limit, Above: above}})
}
