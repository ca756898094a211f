//go:build e2e && unix

package access

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

var report = flag.String("report", "", "`file` for the output of every command")

// incident is one thing that happens to a group, and the statements about it that are true.
type incident struct {
	// causes lists the true causes of the newest rebalance as KIND or KIND/FIELD, and finding is the true finding.
	causes  []string
	finding string
	// fromMetadata is set if only the metadata shows the cause.
	fromMetadata bool
}

// incidents holds the incident of each group. A group consumes the topic of the same name.
var incidents = map[string]incident{
	"rack":           {causes: []string{"metadata/racks"}, fromMetadata: true},
	"growth":         {causes: []string{"metadata/partitions"}, fromMetadata: true},
	"growth-classic": {causes: []string{"metadata/partitions"}, fromMetadata: true},
	"killed":         {causes: []string{"memberTimedOut", "memberLeft"}},
	"killed-classic": {causes: []string{"memberTimedOut", "memberLeft"}},
	"poison":         {finding: "stuck"},
	"poison-classic": {finding: "stuck"},
	"reset":          {finding: "offsetsRewound"},
	"reset-classic":  {finding: "offsetsRewound"},
}

type explanation struct {
	Rebalances []api.Rebalance
	Diagnosis  *api.Diagnosis
}

// TestLevels watches the same incidents at all three levels.
func TestLevels(t *testing.T) {
	w := newWorld(t, realkafka.Config{Version: jvm.Newest, Controllers: 1, Brokers: 2})
	sidecars, stores := make(map[string]*sidecar), make(map[string]string)
	w.createTopic(t, "first", 1)
	w.join(t, "first", "first").awaitPartitions(t, 1)
	for _, level := range levels {
		stores[level] = t.TempDir()
		args := append(w.connection(level), "--store.dir", stores[level])
		if level == full { // the brokers advertise the controller's plaintext listener
			args = append(args, "--bootstrap-controller", w.SecuredControllerBootstrap()[0])
		}
		sidecars[level] = startSidecar(t, args...)
		if status := sidecars[level].awaitReady(t); level != full {
			require.Equal(t, level, status.Access.Level)
		}
	}
	var table, transcript strings.Builder
	check := func(groups ...string) {
		for _, group := range groups {
			fmt.Fprintf(&table, "\n| %s |", group)
			for _, level := range levels {
				fmt.Fprintf(&table, " %s |", checkIncident(t, sidecars[level], level, group))
				text, err := sidecars[level].Text(t, "explain", group)
				require.NoError(t, err)
				fmt.Fprintf(&transcript, "=== %s: explain %s\n%s\n", level, group, text)
			}
		}
	}
	defer func() {
		t.Logf("\n| group | %s |%s", strings.Join(levels, " | "), &table)
		if *report != "" {
			require.NoError(t, os.WriteFile(*report, []byte(transcript.String()), 0o644))
		}
	}()

	w.causeGroupIncidents(t, sidecars)
	check("growth", "growth-classic", "killed", "killed-classic", "reset", "reset-classic", "poison", "poison-classic")
	require.NoError(t, w.StopBroker(2))
	require.NoError(t, w.StartBroker(2, realkafka.WithRack("rack-9")))
	check("rack")

	requireEqualHashes(t, sidecars[full], sidecars[offsetsTopic])
	for _, level := range levels {
		for _, command := range []string{"status", "groups", "history -o wide", "topics", "whatif --restart-broker 1"} {
			text, err := sidecars[level].Text(t, strings.Fields(command)...)
			requireAnswer(t, text, err)
			assert.NotRegexp(t, polledOffset, text, "%s at level %s", command, level)
			fmt.Fprintf(&transcript, "=== %s: %s\n%s\n", level, command, text)
		}
		for _, command := range []string{"status", "groups", "explain poison", "whatif --add-partitions growth=9"} {
			text, notes, err := testbed.Answer(t, append(strings.Fields(command), w.connection(level)...)...)
			requireAnswer(t, text, err)
			assert.Contains(t, notes, "a single look cannot")
			if strings.HasPrefix(command, "whatif") {
				assert.Equal(t, level == polling, strings.Contains(text, "will probably rebalance"), text)
			}
			fmt.Fprintf(&transcript, "=== %s, one-shot: %s\n%s%s\n", level, command, text, notes)
		}
		text, _, err := testbed.Answer(t, append([]string{"config", "check", "--connect"}, w.connection(level)...)...)
		require.NoError(t, err)
		fmt.Fprintf(&transcript, "=== %s: config check --connect\n%s\n", level, text)
	}
	for _, s := range sidecars {
		s.Stop(t)
	}
	w.changeLevels(t, stores[full], &transcript)
}

// polledOffset matches the numbers that stand for polls internally, except as the last part of an ID.
var polledOffset = regexp.MustCompile(`[^/\d]14[2-9]\d{12}\b`)

// causeGroupIncidents starts the groups, and causes every incident that needs no broker restart.
func (w *world) causeGroupIncidents(t *testing.T, sidecars map[string]*sidecar) {
	members := make(map[string]*member)
	for group := range incidents {
		partitions := int32(2)
		if incidents[group].finding != "" {
			partitions = 1
		}
		w.createTopic(t, group, partitions)
		members[group] = w.join(t, group, group)
		members[group].awaitPartitions(t, partitions)
	}
	for _, suffix := range []string{"", "-classic"} {
		w.join(t, "killed"+suffix, "killed"+suffix).awaitPartitions(t, 1)
		for _, group := range []string{"poison" + suffix, "reset" + suffix} {
			w.produce(t, group, slices.Repeat([]string{"ok"}, 20)...)
			w.awaitCommit(t, group, group, 20)
		}
	}
	// Polls only see states that last, so every sidecar must have seen the state before the incidents.
	for _, s := range sidecars {
		awaitGroups(t, s, func(g *api.Group) bool {
			return g.State == "Stable" && (!strings.HasPrefix(g.Group, "killed") || len(g.Members) == 2) &&
				(incidents[g.Group].finding == "" || hasLag(g, 0))
		})
	}
	for _, suffix := range []string{"", "-classic"} {
		w.produce(t, "poison"+suffix, poison, "ok", "ok")
		_, err := w.Admin().UpdatePartitions(t.Context(), 3, "growth"+suffix)
		require.NoError(t, err)
		members["killed"+suffix].Kill()
		members["reset"+suffix].Close()
		var offsets kadm.Offsets
		offsets.AddOffset("reset"+suffix, 0, 5, -1)
		await.Until(t, "the offsets are reset", func() error {
			return w.Admin().CommitAllOffsets(t.Context(), "reset"+suffix, offsets)
		})
	}
}

// awaitGroups waits until a sidecar reports the group of every incident, and ok holds for each.
func awaitGroups(t *testing.T, s *sidecar, ok func(*api.Group) bool) {
	for id := range incidents {
		await.Until(t, "the sidecar has seen group "+id, func() error {
			g, err := s.group(t, id)
			if err != nil || ok(g) {
				return err
			}
			return fmt.Errorf("%+v", g)
		})
	}
}

// checkIncident waits until a sidecar reports a group's incident, checks the report, and returns a summary of it.
func checkIncident(t *testing.T, s *sidecar, level, group string) (summary string) {
	want := incidents[group]
	var confidence string
	await.Until(t, fmt.Sprintf("level %s reports the incident of %s", level, group), func() error {
		var e explanation
		if err := s.Decode(t, &e, "explain", group); err != nil {
			return err
		}
		if summary, confidence = want.in(&e); summary == "" {
			text, _ := s.Text(t, "explain", group) // only for the message
			return fmt.Errorf("%s", text)
		}
		return nil
	})
	if level == polling || level == offsetsTopic && want.fromMetadata {
		assert.Equal(t, "likely", confidence, "%s at level %s", group, level)
	}
	text, err := s.Text(t, "explain", group, "--since", "1h", "-o", "json")
	require.NoError(t, err)
	assert.NotRegexp(t, polledOffset, text)
	assert.NotContains(t, text, `"drift"`)
	if level == polling {
		assert.NotContains(t, text, `"certain"`)
	}
	return summary + ", " + confidence
}

// in returns how an explanation reports the incident, or "" if it does not.
func (i *incident) in(e *explanation) (kind, confidence string) {
	if i.finding != "" && e.Diagnosis != nil {
		for _, f := range e.Diagnosis.Findings {
			if f.Kind == i.finding {
				return f.Kind, f.Confidence
			}
		}
	}
	if len(e.Rebalances) == 0 || !e.Rebalances[0].Settled {
		return "", ""
	}
	c := &e.Rebalances[0].Causes[0]
	if kind = c.Kind; c.Field != nil {
		kind += "/" + *c.Field
	}
	if !slices.Contains(i.causes, kind) {
		return "", ""
	}
	return kind, c.Confidence
}

// requireEqualHashes checks that two sidecars compute the hash that the coordinator stored for each group with members.
func requireEqualHashes(t *testing.T, a, b *sidecar) {
	for _, id := range []string{"first", "rack", "growth", "killed", "poison"} {
		await.Until(t, "the hashes of group "+id+" are equal", func() error {
			var hashes []api.Hash
			for _, s := range []*sidecar{a, b} {
				g, err := s.group(t, id)
				if err != nil {
					return err
				}
				if g.MetadataHash.Verdict != string(topichash.Match) {
					return fmt.Errorf("the verdict is %s", topichash.Verdict(g.MetadataHash.Verdict))
				}
				hashes = append(hashes, *g.MetadataHash.Computed)
			}
			if hashes[0] != hashes[1] {
				return fmt.Errorf("%v", hashes)
			}
			return nil
		})
	}
}

// changeLevels opens a store that was written at the full level at every level in turn. It must keep its history.
func (w *world) changeLevels(t *testing.T, store string, transcript *strings.Builder) {
	for _, level := range []string{offsetsTopic, polling, offsetsTopic, full} {
		args := append(w.connection(level), "--store.dir", store)
		if level == full {
			args = append(args, "--bootstrap-controller", w.SecuredControllerBootstrap()[0])
		}
		s := startSidecar(t, args...)
		s.awaitReady(t)
		var history string
		await.Until(t, "the change of source is durable, and therefore in the history", func() (err error) {
			if history, err = s.Text(t, "history", "-o", "wide"); err == nil && !strings.Contains(history, "kraftside switched") {
				err = fmt.Errorf("%s", history)
			}
			return err
		})
		fmt.Fprintf(transcript, "=== history after a change to level %s\n%s\n", level, history)
		assert.Len(t, regexp.MustCompile(`metadata \d+\* +topic growth grew`).FindAllString(history, -1), 1, level)
		var all struct{ Rebalances []api.Rebalance }
		require.NoError(t, s.Decode(t, &all, "explain", "growth", "--since", "1h"))
		grew := slices.DeleteFunc(all.Rebalances, func(r api.Rebalance) bool {
			return !r.Settled || r.Causes[0].Field == nil || *r.Causes[0].Field != "partitions"
		})
		if assert.Len(t, grew, 1, level) {
			assert.Equal(t, "certain", grew[0].Causes[0].Confidence, level)
		}
		assert.NotContains(t, s.Process.Log(), "set aside")
		s.Stop(t)
	}
}

// requireAnswer accepts the exit code of an unknown verdict, unless the command has also noted that its result is incomplete.
func requireAnswer(t *testing.T, text string, err error) {
	if err != nil && strings.HasPrefix(text, "UNKNOWN") && strings.Contains(err.Error(), "[whatif ") {
		require.NotContains(t, err.Error(), "incomplete:")
		return
	}
	require.NoError(t, err)
}
