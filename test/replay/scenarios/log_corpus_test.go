//go:build unix

package scenarios

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/test/replay/score"
)

// loggedRun is a scenario with its logs, as they were when the user asked.
type loggedRun struct {
	score.Run
	name  string
	truth score.Truth
	// files holds the logs of the scenario's applications. It has the brokers' logs too, unless the fault concerns only a group.
	files map[string][]byte
}

// loggedRuns returns the recorded scenarios that have any log.
func loggedRuns(t *testing.T) (all []loggedRun) {
	for _, batch := range slices.Sorted(maps.Keys(batches)) {
		if b := batches[batch]; !b.hasClientLogs && !b.hasOpenQuestions && !b.cluster.hasReadings {
			continue
		}
		r, err := simcluster.Open(recordingOf(batch))
		require.NoError(t, err)
		var manifest score.Manifest
		require.NoError(t, json.Unmarshal(r.Manifest, &manifest))
		for _, run := range manifest.Runs {
			one := loggedRun{Run: run, files: make(map[string][]byte)}
			one.name = cmp.Or(run.Scenario, run.Group)
			one.truth = truths()[one.name]
			for name, text := range r.ClientLogs {
				if rest, isOwn := strings.CutPrefix(name, one.name+"."); isOwn && ownLog.MatchString(rest) {
					one.files[name] = score.WrittenUntil(text, run.Asked)
				}
			}
			for i := 0; r.HasReadings() && one.truth.Subject.Kind != "" && i < len(r.ServerLogs); i++ {
				one.files[fmt.Sprintf("kafka-%d.log", r.Brokers()[i])] = score.WrittenUntil(r.ServerLogs[i], run.Asked)
			}
			if len(one.files) > 0 {
				all = append(all, one)
			}
		}
	}
	return all
}

// ownLog matches what follows the scenario's name in the name of a log.
var ownLog = regexp.MustCompile(`^(\d+\.|producer\.)?log$`)

var corpusDir = flag.String("log-corpus", "", "`directory` to which TestWriteLogCorpus writes each scenario's logs")

// TestWriteLogCorpus writes what is needed to label the decisive lines, or to run another tool on the same logs.
func TestWriteLogCorpus(t *testing.T) {
	if *corpusDir == "" {
		t.Skip("needs -log-corpus")
	}
	for _, run := range loggedRuns(t) {
		dir := filepath.Join(*corpusDir, run.name)
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "logs"), 0o755))
		truth := fmt.Sprintf("fault: %s\nsubject: %v\nbegan: %s\nasked: %s\n", run.truth.Fault, run.truth.Subject,
			run.Began.UTC().Format(time.DateTime), run.Asked.UTC().Format(time.DateTime))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "truth.txt"), []byte(truth), 0o644))
		for name, text := range run.files {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "logs", name), text, 0o644))
		}
	}
}
