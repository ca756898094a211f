package score

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// This file gives a question the applications' files that existed when it was asked.

// WrittenUntil returns the start of a log, up to a time.
func WrittenUntil(text []byte, until time.Time) []byte {
	var parser logline.Parser
	length := 0
	for line := range bytes.Lines(text) {
		if at := parser.Parse(line).When(); at.Form >= logline.Local && at.At > until.UnixMilli() {
			break
		}
		length += len(line)
	}
	return text[:length]
}

// writeFiles writes the selected logs and dumps to a new directory, and returns it with the flags that pass them.
func writeFiles(t *testing.T, r *simcluster.Recording, until time.Time, selects func(name string) bool) (dir string, flags []string) {
	dir = t.TempDir()
	for name, text := range r.ClientLogs {
		if strings.HasSuffix(name, ".log") {
			text = WrittenUntil(text, until)
		}
		// Any other file is a thread dump from the last question of its recording.
		if selects(name) && len(text) > 0 && (strings.HasSuffix(name, ".log") || strings.HasSuffix(name, ".dump")) {
			assert.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o644))
			flags = append(flags, "--client-log="+name)
		}
	}
	slices.Sort(flags)
	return dir, flags
}

// These match what follows a scenario's name in the names of its files.
var (
	consumerFile = regexp.MustCompile(`^\.((\d+\.)?log|dump)$`)
	producerFile = regexp.MustCompile(`^\.producer\.log$`)
)

func filesOf(scenario string, kind *regexp.Regexp) func(name string) bool {
	return func(name string) bool {
		rest, isOwn := strings.CutPrefix(name, scenario)
		return isOwn && kind.MatchString(rest)
	}
}

// defaultAnswer returns what explain prints about the subject of a run, with the files of its consumers or its producers.
func defaultAnswer(t *testing.T, client *http.Client, r *simcluster.Recording, run *Run, subject Subject) string {
	switch {
	case subject == Subject{}:
		dir, flags := writeFiles(t, r, run.Asked, filesOf(run.name(), consumerFile))
		return string(runExplain(t, client, run.Group, dir, flags))
	case subject == WholeCluster:
		return string(runQuery(t, client, "", "explain", "--cluster"))
	case subject == Topic(subject.Name):
		dir, flags := writeFiles(t, r, run.Asked, filesOf(run.name(), producerFile))
		return string(runQuery(t, client, dir, "explain", append(flags, "--topic", subject.Name)...))
	}
	return string(runQuery(t, client, "", "explain", "--"+subject.Kind, subject.Name))
}

// fullestMode returns the name of the mode in which kraftside reads the most of a recording.
func fullestMode(r *simcluster.Recording) string {
	switch {
	case r.HasReadings():
		return peerModes[0].name
	case r.ServerLogs != nil:
		return withBrokerLog.name
	}
	return FullMode
}
