package score

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/test/harness/logforms"
)

var formsPerLog = flag.Int("log-forms", 2, "`number` of forms in which each application's log is passed again; the scenarios take turns")

// checkLogForms checks that an application's log leads to the same causes and evidence as an export, with a prefix or in an archive.
func (m *replay) checkLogForms(t *testing.T, o *observation, client *http.Client, id string) {
	files, own := m.clientFiles, m.clientFiles.ofGroup[id]
	stamped, err := os.ReadFile(filepath.Join(files.dir, "stamped-"+files.scenarios[own]+".log"))
	if os.IsNotExist(err) || len(stamped) == 0 {
		return
	}
	require.NoError(t, err)
	lines, err := logforms.ParseStamped(stamped)
	require.NoError(t, err)
	forms := logforms.All()
	for turn := range min(*formsPerLog, len(forms)) {
		form := forms[(own**formsPerLog+turn)%len(forms)]
		if form.IsOnlyReversed() && !hasTimestamps(lines) { // nothing can show the order
			continue
		}
		mode := ClientLogMode
		if form.HasTimes {
			mode = stampedMode
		}
		flags := files.flags(mode, id)
		flags[1] = files.scenarios[own] + "-" + form.Name
		path := filepath.Join(files.dir, flags[1])
		require.NoError(t, os.WriteFile(path, form.Write(lines), 0o644))
		var answer answerWithLog
		output := runExplain(t, client, id, files.dir, append(flags, "-o", "json"))
		assert.NoError(t, json.NewDecoder(bytes.NewReader(output)).Decode(&answer), "%s", output)
		assert.Equal(t, causesOf(o.withClientLog[mode].group.Diagnosis), causesOf(answer.Diagnosis), flags[1])
		assert.Equal(t, o.withClientLog[mode].logEvidence, answer.evidence(), flags[1])
		require.NoError(t, os.Remove(path))
	}
}

// causesOf returns the cause and the suspects of each finding.
func causesOf(d diagnosis) (causes []string) {
	for _, f := range d.Findings {
		if f.Differential == nil {
			continue
		}
		cause := "unknown"
		if f.Differential.Cause != nil {
			cause = *f.Differential.Cause
		}
		for _, suspect := range f.Differential.Suspects {
			cause += ", or " + suspect
		}
		causes = append(causes, cause)
	}
	return causes
}

func hasTimestamps(lines []logforms.Line) bool {
	var p logline.Parser
	return slices.ContainsFunc(lines, func(l logforms.Line) bool { return p.Parse([]byte(l.Text)).When().Form != logline.Absent })
}
