package score

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// Question selects one answer from a recording.
type Question struct {
	// Scenario is the name of a scenario in the recording.
	Scenario string
	// At is a duration since the start of the fault, or of the workload if there is no fault, or a UTC time of day such as
	// 15:04:05. Empty means Run.Asked.
	At string
	// Mode is one of Modes. Empty means FullMode.
	Mode string
	// Subject is the scenario's Truth.Subject. Unless it is zero, kraftside is asked about it too.
	Subject Subject
	// Flags holds further flags for kraftside explain.
	Flags []string
}

// Answer replays a recording up to the time of the question, and returns the scenario's events, the notifications so far and
// the output of kraftside explain. A sidecar is asked within about a second of that time, and a one-shot query starts
// within 5 s.
func Answer(t *testing.T, path string, q Question) string {
	recording, err := simcluster.Open(path)
	require.NoError(t, err)
	var manifest Manifest
	require.NoError(t, json.Unmarshal(recording.Manifest, &manifest))
	i := slices.IndexFunc(manifest.Runs, func(r Run) bool { return r.name() == q.Scenario })
	if i < 0 {
		t.Fatalf("%s has no recording of %s; record it with make record WHAT=scenarios", path, q.Scenario)
	}
	run := manifest.Runs[i]
	r := newReplay(t, modeNamed(t, cmp.Or(q.Mode, FullMode)), recording, &manifest)
	r.explains, r.explainFlags = true, q.Flags
	if q.Subject != (Subject{}) {
		r.subjectOf = map[string]Subject{run.Group: q.Subject}
	}
	if r.readsLogs && recording.ServerLogs == nil {
		t.Fatalf("%s has no broker logs; choose another mode", path)
	}
	if r.readsClientLogs && (len(recording.ClientLogs) == 0 || q.At != "") {
		t.Fatal("only some recordings have client logs, and they end at the time of the question; choose another mode")
	}
	last := recording.End().Add(-answerDelay)
	if r.oneShot { // the query starts later, and takes a while
		last = recording.End().Add(-Hold)
	}
	if last.Before(run.Asked) {
		last = run.Asked
	}
	at, err := run.instant(q.At, r.start.Add(startup), last)
	if err != nil {
		t.Fatal(err)
	}
	asked := Manifest{Runs: []Run{{Group: run.Group, Asked: at, Ended: at.Add(answerDelay)}}}
	for _, restart := range manifest.SidecarRestarts {
		switch since := at.Sub(restart.At); {
		case r.oneShot || since < -answerDelay:
		case since < downtime+startup:
			t.Fatalf("the scenario restarts the sidecar at %s; choose an earlier time, or one at least %v later",
				restart.At.UTC().Format(time.TimeOnly), downtime+startup)
		case restart.Wipes: // nothing before the wipe can affect the answer
			r.start, asked.SidecarRestarts = restart.At.Add(downtime-startup), nil
		default:
			asked.SidecarRestarts = append(asked.SidecarRestarts, restart)
		}
	}
	o := r.observe(t, &asked)[run.Group]
	require.NotZero(t, o.answeredAt, "the query failed")
	if r.readsClientLogs {
		o = o.inMode(r.name)
	}
	return o.transcript(&run, q.Flags, ", and the replay ended")
}

// answerDelay bounds the time from a question until a sidecar has responded.
const answerDelay = 2 * time.Second

// instant returns the time that a Question.At stands for, which must be between first and last.
func (r *Run) instant(text string, first, last time.Time) (time.Time, error) {
	const day = 24 * time.Hour
	at := r.Asked
	if since, err := time.ParseDuration(text); err == nil {
		at = r.origin().Add(since)
	} else if clock, err := time.Parse(time.TimeOnly, text); err == nil {
		if at = first.Truncate(day).Add(clock.Sub(clock.Truncate(day))); at.Before(first) {
			at = at.Add(day) // a recording can span midnight
		}
	} else if text != "" {
		return at, fmt.Errorf("invalid time %q; use a duration since the fault began, such as 2m30s, or a UTC time such as 15:04:05", text)
	}
	if at.Before(first) || at.After(last) {
		return at, fmt.Errorf("%s is outside the period that can be replayed, which is %v to %v (%s to %s UTC)", text,
			first.Sub(r.origin()).Truncate(time.Second), last.Sub(r.origin()).Truncate(time.Second),
			first.UTC().Format(time.TimeOnly), last.UTC().Format(time.TimeOnly))
	}
	return at, nil
}
