//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/jvm"
)

// desk is where an engineer sits who has got an alert: with kraftside, and with Kafka's own tools.
type desk struct {
	*stage
	kraftside program
	tools     *jvm.Process // all of Kafka's, in one virtual machine
	readers   []*group     // whose coordinator has one hash of their topic for both
}

func newDesk(t *testing.T, s *stage) *desk {
	d := &desk{stage: s, kraftside: build(t).with("KRAFTSIDE_SERVER=http://" + s.all.Address())}
	var err error
	d.tools, err = jvm.StartProcess(t.Context(), s.Version(), "Tools", filepath.Join(t.TempDir(), "log"), []string{"-XX:TieredStopAtLevel=1", "-Xmx128m"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, d.tools.Kill()) })
	return d
}

// page is a runbook, of which every command has to be typed.
type page struct {
	*desk
	t    *testing.T
	text string
	left []string // commands that nobody has typed yet
}

// typed matches what a runbook has people type: a line of its own, or words within a sentence.
var typed = regexp.MustCompile("(?m)^ {4,}((?:kraftside|kafka-[a-z-]+\\.sh|curl) .+)$|`(kraftside [^`]+)`")

func (d *desk) open(t *testing.T, alert string) *page {
	text, err := os.ReadFile("../../docs/runbooks/" + alert + ".md")
	require.NoError(t, err)
	p := &page{desk: d, t: t, text: string(text)}
	for _, match := range typed.FindAllStringSubmatch(string(text), -1) {
		p.left = append(p.left, match[1]+match[2])
	}
	require.NotEmpty(t, p.left)
	return p
}

// close: no command was left out.
func (p *page) close() { require.Empty(p.t, p.left, "commands that the test did not type") }

// types types a command of the page, with values for its words in capitals, and returns the words that it printed.
func (p *page) types(command string, values ...string) string {
	p.t.Helper()
	require.Contains(p.t, p.left, command, "the page has other commands")
	p.left = slices.DeleteFunc(p.left, func(c string) bool { return c == command })
	line := strings.NewReplacer(append(values, "HOST:PORT", strings.Join(p.Bootstrap(), ","), "INSTANCE", p.all.Address())...).Replace(command)
	words := strings.Fields(line)
	var out string
	var err error
	switch words[0] {
	case "kraftside":
		out, err = p.ask(words[1:])
	case "curl":
		out, err = read(words[1])
	default:
		out, err = p.tools.Ask(append([]string{classes[words[0]]}, words[1:]...)...)
		out = strings.ReplaceAll(out, `\n`, "\n")
	}
	require.NoError(p.t, err, "%s\n%s", line, out)
	p.t.Logf("$ %s\n%s", line, out)
	return strings.Join(strings.Fields(out), " ") // lines end where the terminal does
}

// read does what curl does: an answer of 503 has a text, too.
func read(url string) (string, error) {
	resp, err := http.Get(url)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return string(body), err
}

// classes are those behind Kafka's scripts.
var classes = map[string]string{
	"kafka-cluster.sh":             "ClusterTool",
	"kafka-configs.sh":             "ConfigCommand",
	"kafka-leader-election.sh":     "LeaderElectionCommand",
	"kafka-reassign-partitions.sh": "reassign.ReassignPartitionsCommand",
}

// ask runs kraftside. That it found something is no failure.
func (d *desk) ask(args []string) (string, error) {
	cmd := exec.Command(d.kraftside.path, args...)
	cmd.Env = append(os.Environ(), d.kraftside.env...)
	out, err := cmd.CombinedOutput()
	const found = 3
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) && failed.ExitCode() == found {
		err = nil
	}
	return string(out), err
}

// gauge is what the alert looks at: the sum of a metric's series that have a label.
func (d *desk) gauge(t *testing.T, name, label string) (sum float64) {
	t.Helper()
	for line := range strings.Lines(string(get(t, d.all.Address(), "/metrics"))) {
		line = strings.TrimSpace(line)
		series, value := line[:strings.LastIndex(line, " ")+1], line[strings.LastIndex(line, " ")+1:]
		if metric, labels, _ := strings.Cut(series, "{"); strings.TrimSpace(metric) == name && strings.Contains(labels, label) {
			v, err := strconv.ParseFloat(value, 64)
			require.NoError(t, err, line)
			sum += v
		}
	}
	return sum
}

// awaitGauge waits until the alert's metric is above a limit, or not any more.
func (d *desk) awaitGauge(t *testing.T, name, label string, limit float64, above bool) {
	t.Helper()
	eventually(t, fmt.Sprintf("%s{%s} is above %g: %t", name, label, limit, above), func() error {
		if v := d.gauge(t, name, label); (v > limit) != above {
			return fmt.Errorf("it is %g", v)
		}
		return nil
	})
}
