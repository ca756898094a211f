package kubernetes

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
)

// The files under testdata/preflight are scenarios in one namespace. Commands:
//
//	objects      adds objects, as YAML documents
//	remove       removes the objects with these paths
//	absent       sets the API path that the server does not serve
//	sidecar      sets the injected container, as YAML; empty input disables injection
//	stale        injects the previous image into "runs" dry runs, or else for two poll intervals
//	deny         sets the forbidden operations, one "verb resource" per line
//	refuse       sets the rejection message for new pods with a sidecar; with "all", for every pod
//	pull         sets the status of pull pods by node, as YAML
//	preflight    runs the checks; "json" prints JSON, "only" prints the rows of one check,
//	             "pull" pulls the image onto the nodes, and "selector" selects the pods
func TestPreflight(t *testing.T) {
	datadriven.Walk(t, filepath.Join("testdata", "preflight"), func(t *testing.T, path string) {
		s := newServer(t)
		c := s.connect()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "objects":
				s.add(d.Input)
			case "remove":
				for name := range strings.SplitSeq(d.Input, "\n") {
					delete(s.objects, name)
				}
			case "absent":
				s.absent = d.Input
			case "sidecar":
				s.sidecar = nil
				if d.Input != "" {
					s.sidecar = parse(t, d.Input)
				}
			case "stale":
				if s.staleRuns = 0; !d.MaybeScanArgs(t, "runs", &s.staleRuns) {
					c.poll = 200 * time.Millisecond
					s.staleUntil = time.Now().Add(2 * c.poll)
				}
			case "deny":
				s.denied = strings.Split(d.Input, "\n")
			case "refuse":
				s.refusal, s.refusalOfAll, s.smallTaken = d.Input, "", d.HasArg("small-taken")
				if d.HasArg("all") {
					s.refusal, s.refusalOfAll = "", d.Input
				}
			case "pull":
				s.pulls = map[string]object{}
				for node, status := range parse(t, d.Input) {
					s.pulls[node] = status.(object)
				}
			case "preflight":
				clear(s.lists)
				text := preflightText(t, c, d)
				for _, of := range []string{"/api/v1/nodes", "/apis/storage.k8s.io/v1/storageclasses", "/apis/storage.k8s.io/v1/volumeattachments"} {
					require.LessOrEqual(t, s.lists[of], 1, "%s is the same for all brokers", of)
				}
				return text
			default:
				d.Fatalf(t, "unknown command %s", d.Cmd)
			}
			return ""
		})
	})
}

func preflightText(t *testing.T, c *Cluster, d *datadriven.TestData) string {
	b := Brokers{Cluster: "prod", Flavour: flavours[0]}
	if d.HasArg("selector") {
		b = Brokers{Flavour: flavours[len(flavours)-1]}
		d.ScanArgs(t, "selector", &b.Selector)
	}
	p, err := c.Preflight(context.Background(), b, d.HasArg("pull"))
	if err != nil {
		return "error: " + err.Error() + "\n"
	}
	var text strings.Builder
	out := &display.Output{Out: &text, Format: display.TextFormat}
	if d.HasArg("json") {
		out.Format = display.JSONFormat
	}
	if d.HasArg("only") {
		var only string
		d.ScanArgs(t, "only", &only)
		p.Checks = slices.DeleteFunc(p.Checks, func(c Check) bool {
			return strings.ReplaceAll(c.Check, " ", "-") != only
		})
	}
	require.NoError(t, out.Print(p, p.Text))
	return text.String() + "worst: " + string(p.Worst()) + "\n"
}
