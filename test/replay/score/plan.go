package score

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// Selection names the modes in which a recording is replayed. A mode that is in both lists is replayed once.
type Selection struct {
	// Scored holds some of Modes, or ClientLogMode.
	Scored []string
	// Compared holds some of PropertyModes.
	Compared []string
	// WithAnswers requests the default answers about the faults. They come from the scored mode that reads the most.
	WithAnswers bool
}

// DefaultAnswer is what explain prints about a fault's subject, with the application's files.
type DefaultAnswer struct {
	Text string
	// NamesCause is set if the grade on the board is right.
	NamesCause bool
}

// Result is the outcome of the replays of one recording.
type Result struct {
	// Board holds the grades of the scored modes.
	Board Board
	// Violations holds the violations of the properties in the compared modes.
	Violations []Violation
	// Answers is keyed by scenario.
	Answers map[string]DefaultAnswer
}

// Replay replays a recording in the selected modes. Each replay is a parallel subtest, which logs the details of its errors.
func Replay(t *testing.T, path string, truths map[string]Truth, selection Selection) Result {
	recording, err := simcluster.Open(path)
	require.NoError(t, err)
	b := batch{name: strings.TrimSuffix(filepath.Base(path), ".zip"), recording: recording, truths: truths}
	if selection.WithAnswers {
		b.answers = make(map[string]DefaultAnswer)
	}
	require.NoError(t, json.Unmarshal(recording.Manifest, &b.manifest))
	scored, compared := make(Board), make(Board)
	var mu sync.Mutex
	t.Run(b.name, func(t *testing.T) {
		for _, p := range b.plan(t, selection) {
			t.Run(p.name, func(t *testing.T) {
				t.Parallel()
				ownScored, ownCompared := b.grade(t, p)
				mu.Lock()
				defer mu.Unlock()
				scored.Add(t, ownScored)
				compared.Add(t, ownCompared)
			})
		}
	})
	compared.omitReconnects(recording)
	violations := compared.violations()
	for _, v := range violations {
		t.Logf("violation: %s: %s (%s)", b.name, v.Key(), v.Details)
	}
	return Result{Board: scored, Violations: violations, Answers: b.answers}
}

// batch is a recording with the truths of its scenarios.
type batch struct {
	name      string
	recording *simcluster.Recording
	manifest  Manifest
	truths    map[string]Truth
	// answers is nil unless they are requested. Only one pass writes them.
	answers map[string]DefaultAnswer
}

// firstProblem returns when the first fault begins that may deserve a notification, or else the end of the recording.
func (b *batch) firstProblem() time.Time {
	first := b.recording.End()
	for _, run := range b.manifest.Runs {
		if truth := b.truths[run.name()]; (truth.Pages || truth.MayPage || truth.Warns) && run.Began.Before(first) {
			first = run.Began
		}
	}
	return first
}

// pass is one replay of a batch.
type pass struct {
	mode
	// isScored is set if the grades go on the board.
	isScored bool
	// comparedAs is the name under which the properties see this replay, or "" if they do not.
	comparedAs string
}

// plan returns the fewest passes that serve a selection. Reading a group's candidates, which the properties need, does not change
// a sidecar's state, and neither does explaining it with client logs. So two modes share a pass if the sidecar has the same input.
func (b *batch) plan(t *testing.T, selection Selection) (passes []pass) {
	hasRestarts := b.manifest.SidecarRestarts != nil
	for _, name := range selection.Compared {
		if m := modeNamed(t, name); b.supports(&m) {
			passes = append(passes, pass{mode: m, comparedAs: name})
		}
	}
	for _, name := range selection.Scored {
		m := modeNamed(t, name)
		if !b.supports(&m) || m.watchesByPolling() && b.isErraticWhenPolled() {
			continue
		}
		// The board includes the sidecar's restarts. They lose input, so only one of the compared modes has them.
		m.restarts = hasRestarts
		sameInput := name
		if m.readsClientLogs {
			sameInput = FullMode
		}
		if hasRestarts && sameInput == FullMode {
			sameInput = restartsMode
		}
		i := slices.IndexFunc(passes, func(p pass) bool { return p.comparedAs == sameInput && p.restarts == m.restarts })
		if i < 0 {
			passes = append(passes, pass{mode: m, isScored: true})
		} else {
			passes[i].mode, passes[i].isScored = m, true
		}
	}
	return passes
}

// supports reports whether the batch has the input that sets a mode apart.
func (b *batch) supports(m *mode) bool {
	switch {
	case m.readsLogs:
		return b.recording.ServerLogs != nil
	case m.restarts:
		return b.manifest.SidecarRestarts != nil
	case m.hasPeers:
		return subjectFaults(b.manifest.Runs, b.truths) != nil
	}
	return true
}

func (b *batch) isErraticWhenPolled() bool {
	return slices.ContainsFunc(b.manifest.Runs, func(r Run) bool { return b.truths[r.name()].IsErraticWhenPolled })
}

// grade runs a pass. The compared grades have their samples, and include a row for each broker, each sampled topic and the cluster.
func (b *batch) grade(t *testing.T, p pass) (scored, compared Board) {
	manifest := b.manifest
	manifest.SidecarRestarts = nil
	if p.restarts {
		manifest.SidecarRestarts = slices.Clone(b.manifest.SidecarRestarts)
	}
	faults, isCompared := subjectFaults(manifest.Runs, b.truths), p.comparedAs != ""
	r := newReplay(t, p.mode, b.recording, &manifest)
	r.samples, r.explains = true, p.isScored && *transcripts != ""
	r.samplesCandidates, r.healthyUntil = isCompared, b.firstProblem()
	if isCompared || faults != nil {
		r.subjects, r.subjectOf = make(map[Subject][]sample), subjectsByGroup(manifest.Runs, b.truths)
	}
	givesAnswers := b.answers != nil && p.isScored && (p.readsClientLogs || p.name == fullestMode(b.recording))
	texts := new(sync.Map) // by group
	if givesAnswers {
		r.onQuestion = func(t *testing.T, client *http.Client, group string) {
			run := &manifest.Runs[slices.IndexFunc(manifest.Runs, func(r Run) bool { return r.Group == group })]
			if truth := b.truths[run.name()]; truth.Fault != "" {
				texts.Store(group, defaultAnswer(t, client, b.recording, run, truth.Subject))
			}
		}
	}
	observed := r.observe(t, &manifest)
	moveEffects(observed, faults)

	scored, compared = make(Board), make(Board)
	if isCompared {
		for subject, samples := range r.subjects {
			j := subjectJudge{subject, b.recording, slices.Concat(faults, culpritFaults(manifest.Runs, b.truths))}
			compared.set(fmt.Sprint(subject), p.comparedAs, j.grade(samples))
		}
	}
	for _, run := range manifest.Runs {
		truth, isListed := b.truths[run.name()]
		require.True(t, isListed, "the recorded scenario %s is not in the table", run.name())
		j := judge{
			Truth: &truth, Run: &run, observation: observed[run.Group], recording: b.recording,
			restarts: manifest.Restarts, sidecarRestarts: manifest.SidecarRestarts, faults: faults, subjects: r.subjects,
		}
		if isCompared {
			compared.set(run.name(), p.comparedAs, j.run())
		}
		if p.isScored {
			for mode, g := range j.score(t, &p.mode) {
				g.samples = nil // the samples of all recordings would not fit into memory
				scored.set(run.name(), mode, g)
			}
		}
		if text, isAnswered := texts.Load(run.Group); isAnswered {
			b.answers[run.name()] = DefaultAnswer{Text: text.(string), NamesCause: scored[run.name()][p.name].verdict == right}
			checkScreen(t, run.name(), oneAnswer.FindString(text.(string)))
		}
	}
	return scored, compared
}

// score returns the grades that a replay puts on the board, by mode.
func (j *judge) score(t *testing.T, m *mode) map[string]grade {
	if !m.readsClientLogs {
		return map[string]grade{m.name: j.gradeAndLog(t, m.name)}
	}
	grades := map[string]grade{FullMode: j.run()}
	for name := range j.withClientLog {
		with := *j
		with.observation = j.inMode(name)
		grades[name] = with.gradeAndLog(t, name)
	}
	if j.Fault == "" {
		quote := j.withClientLog[ClientLogMode].quote
		assert.Equal(t, j.LogsErrors, len(quote) > 0, "%s is healthy, and its default answer quotes %q", j.name(), quote)
	}
	checkScreen(t, j.name(), string(j.inMode(ClientLogMode).explanation))
	return grades
}
