//go:build unix

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// transcriptCheck selects the rebalances of one scenario. requireTranscripts compares their transcript with the
// golden file once all scenarios have run.
type transcriptCheck struct {
	Scenario string
	Scene    sceneName
	Groups   []groupSince

	text string // set by verify
}

// groupSince selects a group's rebalances, omitting the first Skip of them.
type groupSince struct {
	Group string
	Skip  int
}

func (c *transcriptCheck) verify(t testing.TB, s *subject) error {
	c.text = ""
	for _, g := range c.Groups {
		all := rebalances(t, s.address, g.Group)
		if len(all) < g.Skip || !settled(all) {
			return fmt.Errorf("want at least %d rebalances of %s, all settled:\n%s", g.Skip, g.Group, c.Scene.transcript(all))
		}
		if len(c.Groups) > 1 {
			c.text += "group " + c.Scene.anonymous(g.Group) + "\n"
		}
		c.text += c.Scene.transcript(all[g.Skip:])
	}
	return nil
}

// expectations is the directory of the expected transcripts, with one file per Kafka version.
const expectations = "testdata/causes"

// requireTranscripts compares a run's transcripts, if any, with the golden file for its Kafka version.
func (r *recording) requireTranscripts(t *testing.T, version string) {
	texts := map[string]string{}
	for _, c := range r.checkpoints {
		if c.Transcript != nil {
			texts[c.Transcript.Scenario] = c.Transcript.text
		}
	}
	if len(texts) == 0 {
		return
	}
	var expected []string
	file := filepath.Join(expectations, version)
	datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
		require.Equal(t, "explain", d.Cmd)
		expected = append(expected, d.CmdArgs[0].Key)
		require.Contains(t, texts, d.CmdArgs[0].Key, "the scenario did not run")
		return texts[d.CmdArgs[0].Key]
	})
	for name, text := range texts {
		assert.Contains(t, expected, name, "%s lacks this scenario:\n%s", file, text)
	}
}

// triggersCheck asserts the causes of a group's latest rebalances. Each cause is given as its kind and its trigger's
// summary.
type triggersCheck struct {
	groupSince
	Causes []string
}

func (c *triggersCheck) verify(t testing.TB, s *subject) error {
	all := rebalances(t, s.address, c.Group)
	var got []string
	for _, r := range all[min(c.Skip, len(all)):] {
		for _, cause := range r.Causes {
			got = append(got, string(cause.Kind))
			if cause.Trigger != nil {
				got[len(got)-1] += ": " + cause.Trigger.Summary
			}
		}
	}
	if len(all) < c.Skip || !slices.Equal(got, c.Causes) {
		return fmt.Errorf("group %s after %d of %d rebalances:\nwant %s\n got %s",
			c.Group, c.Skip, len(all), strings.Join(c.Causes, "; "), strings.Join(got, "; "))
	}
	return nil
}
