package score

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
)

// The scoreboard grades fields. Transcripts let a reader grade the sentences and the advice too.
var transcripts = flag.String("transcripts", "", "`directory` for the output of explain and the notifications, as MODE/SCENARIO.txt")

// badUsage is the exit code of a usage error.
const badUsage = 2

// runExplain returns the output of the real explain command in a directory. Simulated time is paused while the command runs.
func runExplain(t *testing.T, client *http.Client, group, dir string, flags []string) []byte {
	return runQuery(t, client, dir, "explain", slices.Concat(flags, []string{"--", group})...)
}

// explainSubject returns the command that asks about a subject, and its output.
func explainSubject(t *testing.T, client *http.Client, s Subject, flags []string) []byte {
	args := []string{"status"}
	if s != WholeCluster {
		args = slices.Concat([]string{"explain", "--" + s.Kind, s.Name}, flags)
	}
	return fmt.Appendf(nil, "\n$ kraftside %s\n%s", strings.Join(args, " "), runQuery(t, client, "", args[0], args[1:]...))
}

// serveOnLoopback makes a simulated sidecar available to other processes.
func serveOnLoopback(t *testing.T, client *http.Client) *httptest.Server {
	return httptest.NewServer(&httputil.ReverseProxy{
		Transport: client.Transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: apiAddress})
			if r.Out.Body != nil { // the proxy's server closes the body when the response begins, which would abort the request
				body, err := io.ReadAll(r.In.Body)
				assert.NoError(t, err)
				r.Out.Body = io.NopCloser(bytes.NewReader(body))
			}
		},
		ModifyResponse: func(r *http.Response) error { // the command then measures ages from the simulated time
			r.Header.Set("Kraftside-Recording-Time", time.Now().UTC().Format(time.RFC3339Nano))
			return nil
		},
	})
}

func runQuery(t *testing.T, client *http.Client, dir, command string, flags ...string) []byte {
	server := serveOnLoopback(t, client)
	defer server.Close()
	args := append([]string{command, "--utc", "--server", server.URL}, flags...)
	explain := exec.Command(kraftsidebin.Path(t), args...)
	explain.Dir, explain.Env = dir, append(os.Environ(), "LC_ALL=C.UTF-8", "TZ=UTC")
	output, err := explain.CombinedOutput()
	assert.NotEmpty(t, output, "%v", err)
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() == badUsage {
		t.Errorf("kraftside %s rejected the flags %q", command, flags)
	}
	return output
}

// writeTranscript saves what a user saw of one scenario in one mode.
func (o *observation) writeTranscript(t *testing.T, mode string, run *Run) {
	dir := filepath.Join(*transcripts, mode)
	require.NoError(t, os.MkdirAll(dir, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, run.name()+".txt"), []byte(o.transcript(run, nil, "")), 0o644))
}

// transcript returns the events of a scenario and the notifications about it in order, and then the output of explain.
// note follows the event of the answer.
func (o *observation) transcript(run *Run, flags []string, note string) string {
	type event struct {
		at   time.Time
		text string
	}
	events := []event{
		{run.Started, "the workload started"}, {run.Began, "the fault began"}, {run.Asked, "the user asked"},
		{run.Repaired, "the repair began"}, {run.Recovered, "the group had caught up"}, {run.Ended, "the workload began to stop"},
		{o.watchedFrom, "kraftside started without a history"}, {o.answeredAt, "kraftside gave the answer below" + note},
	}
	for _, n := range slices.Concat(o.notifications, o.mentions) {
		events = append(events, event{n.at, fmt.Sprintf("notification: %s %s: %s", n.Status, n.Severity, strings.Join([]string{n.Summary, n.Evidence, n.Remedy}, " | "))})
	}
	events = slices.DeleteFunc(events, func(e event) bool { return e.at.IsZero() })
	slices.SortStableFunc(events, func(a, b event) int { return a.at.Compare(b.at) })
	command := strings.Join(slices.Concat([]string{"$ kraftside explain", run.Group}, flags), " ")
	var text strings.Builder
	for _, e := range events {
		fmt.Fprintf(&text, "%s %7s  %s\n", e.at.UTC().Format(time.TimeOnly), e.at.Sub(run.origin()).Round(time.Second), e.text)
	}
	return fmt.Sprintf("%s\n%s\n%s", &text, command, o.explanation)
}
