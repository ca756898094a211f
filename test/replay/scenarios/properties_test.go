//go:build unix

package scenarios

import (
	"flag"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/replay/score"
)

var propertyBatches = flag.String("batches", "*", "`pattern` of the recordings on which TestProperties runs")

// gradedForProperties holds the grades from TestProperties. If TestScore runs afterward, it does not repeat those replays.
var gradedForProperties = make(score.Board)

// TestProperties checks that no cause, place, exclusion or fix is false at any time, that less input never makes one stronger,
// and that unrelated changes do not affect them.
func TestProperties(t *testing.T) {
	sampling.Skip(t)
	recordings, err := filepath.Glob("testdata/" + *propertyBatches + ".zip")
	require.NoError(t, err)
	require.NotEmpty(t, recordings)
	for _, path := range recordings { // one at a time, because the samples of all would not fit into memory
		if *propertyBatches == "*" && batches[strings.TrimSuffix(filepath.Base(path), ".zip")].failsProperties {
			continue
		}
		board := score.ReplayInDetail(t, []string{path}, truths(), score.PropertyModes())
		for _, violation := range reproducible(t, path, board.Violations()) {
			t.Error(violation)
		}
		gradedForProperties.Keep(board)
	}
}

// betweenModes matches a violation that is a difference between two modes, and captures their names.
var betweenModes = regexp.MustCompile(`: (\w+), but not (\w+): `)

// reproducible omits the differences between two modes that some further replay lacks. An effect of the input shows in every replay.
// The order of two requests at the same instant does not, and can move a rate across a threshold. A false assertion always counts.
func reproducible(t *testing.T, path string, violations []string) []string {
	const maxReplays = 8
	for range maxReplays {
		var modes []string
		for _, v := range violations {
			if match := betweenModes.FindStringSubmatch(v); match != nil {
				modes = append(modes, match[1:]...)
			}
		}
		if len(modes) == 0 {
			break
		}
		slices.Sort(modes)
		again := score.ReplayInDetail(t, []string{path}, truths(), slices.Compact(modes)).Violations()
		violations = slices.DeleteFunc(violations, func(v string) bool { return betweenModes.MatchString(v) && !slices.Contains(again, v) })
	}
	return violations
}

// TestTwins grades each twin's answers against the truth of the other.
func TestTwins(t *testing.T) {
	swapped, all := truths(), twins()
	require.GreaterOrEqual(t, len(all), 2*10)
	for i := 0; i < len(all); i += 2 {
		if !isCaseOf(all[i].name, "deleted") { // the messages' timestamps tell these two apart
			swapped[all[i].name], swapped[all[i+1].name] = swapped[all[i+1].name], swapped[all[i].name]
		}
	}
	board := score.ReplayInDetail(t, []string{"testdata/twins.zip"}, swapped, []string{score.FullMode})
	assert.Empty(t, strings.Join(board.Violations(), "\n"))
}
