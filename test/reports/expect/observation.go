package expect

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/web/api"
)

const (
	// PollInterval is the time between requests for GroupsPath.
	PollInterval = 3 * time.Second
	// RecoveryTime is how long a finding may outlast the rolling restart.
	RecoveryTime = 30 * time.Second
)

// Poll is one response of /v1/groups. It omits most fields, which would take longer to decode than to compute.
type Poll struct {
	At     time.Time   `json:"-"`
	Groups []diagnosed `json:"groups"`
}

type diagnosed struct {
	Group     string        `json:"group"`
	Diagnosis api.Diagnosis `json:"diagnosis"`
}

// GroupsPath requests the diagnoses of all groups.
const GroupsPath = "/v1/groups?limit=200"

// Observation is the result of watching a cluster through a rolling restart. Its times are the manifest of the recording.
type Observation struct {
	Began, RestartBegan, RestartEnded, Ended time.Time
	Polls                                    []Poll `json:"-"`
}

// ObservationFile is the name of the manifest in the recording.
const ObservationFile = "observation.json"

// Elapsed returns the time from the start of the observation to at.
func (o *Observation) Elapsed(at time.Time) time.Duration { return at.Sub(o.Began).Round(time.Second) }

// Check compares the findings of a group with the expected findings, and logs when each first appeared.
func (o *Observation) Check(t *testing.T, group string, e Group) {
	var beforeRestart, last api.Diagnosis
	seen, duringRestart := make(map[string]bool), make(map[string]bool)
	for _, p := range o.Polls {
		i := slices.IndexFunc(p.Groups, func(g diagnosed) bool { return g.Group == group })
		if last = (api.Diagnosis{Unchecked: []string{"the group is not listed"}}); i >= 0 {
			last = p.Groups[i].Diagnosis
		}
		if p.At.Before(o.RestartBegan) {
			beforeRestart = last
		}
		restarting := p.At.After(o.RestartBegan) && p.At.Before(o.RestartEnded.Add(RecoveryTime))
		for _, f := range last.Findings {
			found := f.Severity + " " + f.Kind
			duringRestart[f.Kind] = duringRestart[f.Kind] || restarting
			key := fmt.Sprint(found, restarting)
			if seen[key] {
				continue
			}
			seen[key] = true
			line := fmt.Sprintf("%s (restarting: %t) %s: %s. %s", o.Elapsed(p.At), restarting, found, f.Summary, f.Evidence)
			if f.Severity == "info" || restarting || found == e.want || slices.Contains(e.also, f.Kind) {
				t.Log(line)
			} else {
				t.Error("unexpected finding at", line)
			}
		}
	}
	if e.duringRestart != "" {
		assert.True(t, duringRestart[e.duringRestart], "%s was not reported during the restart", e.duringRestart)
	}
	if !e.late {
		e.compare(t, &beforeRestart, "before the restart")
	}
	if e.resolves {
		e = Group{}
	}
	e.compare(t, &last, "at the end")
}

func (e *Group) compare(t *testing.T, d *api.Diagnosis, when string) {
	var got string
	if f := d.Problem(); f != nil {
		got = f.Severity + " " + f.Kind
		// A stall becomes critical after five minutes.
		if f.Severity == "critical" && e.want == "warning "+f.Kind && slices.Contains(e.also, f.Kind) {
			got = e.want
		}
		assert.Contains(t, f.Summary+" "+f.Evidence+" "+f.Remedy, e.says, when)
	}
	assert.Equal(t, e.want, got, "the most severe finding %s", when)
	if e.info != "" {
		assert.True(t, slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return f.Kind == e.info }),
			"%s was not reported %s", e.info, when)
	}
	if e.want == "" && !e.UnknownLag {
		assert.Empty(t, d.Unchecked, "a healthy group must be fully checked %s", when)
	}
}
