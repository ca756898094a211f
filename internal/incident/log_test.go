package incident

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

const (
	minute = 60_000
	start  = 1_700_000_000_000
)

func symptom(kind, severity string, waiting int64) Symptom {
	return Symptom{
		Kind: kind, Severity: severity, Summary: kind + " " + severity, Problem: "progress", Since: start,
		Impact: Impact{Waiting: waiting}, Persists: true,
	}
}

func observe(l *Log, after int64, symptoms ...Symptom) {
	l.Observe(&Observation{Group: "g", At: start + after, Symptoms: symptoms, Outcome: Recovered})
}

func phasesOf(i *Incident) (all []string) {
	for _, p := range i.Phases {
		all = append(all, fmt.Sprint((p.At-start)/minute, " ", p.Kind, " ", p.Severity))
	}
	return all
}

func TestIncidentOutlastsItsFindings(t *testing.T) {
	var l Log
	observe(&l, minute, symptom("stuck", "info", 1))
	require.Empty(t, l.All())
	observe(&l, 2*minute, symptom("stuck", "warning", 2))
	observe(&l, 3*minute, symptom("stuck", "critical", 3))
	observe(&l, 4*minute, symptom("noConsumers", "critical", 9))
	observe(&l, 5*minute, symptom("stuck", "info", 5))
	require.Len(t, l.AllOpen(), 1)
	observe(&l, 6*minute)

	require.Len(t, l.All(), 1)
	i := l.All()[0]
	require.Equal(t, []string{"2 stuck warning", "3 stuck critical", "4 noConsumers critical", "5 stuck info"}, phasesOf(i))
	require.Equal(t, []any{int64(start), int64(start + 6*minute), false, Recovered, "stuck critical", int64(9)},
		[]any{i.Start, i.End, i.EndIsBound, i.Outcome, i.Peak.Summary, i.Impact.Waiting})

	again := symptom("stuck", "warning", 1)
	observe(&l, 12*minute, again) // its start lies within the incident that has ended
	require.Len(t, l.All(), 2)
	require.False(t, IsSame(l.All()[0], l.All()[1]))
}

func TestShortGapContinuesTheIncident(t *testing.T) {
	var l Log
	s := symptom("fallingBehind", "warning", 1)
	s.Since = 0
	observe(&l, 0, s)
	observe(&l, 5000)
	observe(&l, 25_000, s)
	require.Len(t, l.All(), 1)
	require.True(t, l.All()[0].IsOpen())
}

// A client that commits one offset too many is level with the log end whenever a message is waiting.
func TestIntermittentFindingMustStayAbsent(t *testing.T) {
	var l Log
	absent := func(after int64) *Incident {
		l.Observe(&Observation{Group: "g", At: start + after, Outcome: Recovered, Intermittent: []string{"aheadOfLog"}})
		return l.All()[0]
	}
	observe(&l, minute, symptom("aheadOfLog", "warning", 0))
	require.True(t, absent(minute+10_000).IsOpen())
	observe(&l, minute+20_000, symptom("aheadOfLog", "warning", 0))
	require.True(t, absent(2*minute+10_000).IsOpen())
	i := absent(2*minute + 20_000)
	require.Equal(t, []any{Recovered, true}, []any{i.Outcome, i.EndIsBound})
}

func TestMaskedFindingHasUnknownOutcome(t *testing.T) {
	for kind, want := range map[string]Outcome{"commitsOneShort": Unknown, "stuck": Recovered} {
		var l Log
		observe(&l, minute, symptom(kind, "warning", 0))
		l.Observe(&Observation{Group: "g", At: start + 2*minute, Outcome: Recovered, Masked: []string{"commitsOneShort"}})
		require.Equal(t, want, l.All()[0].Outcome, kind)
	}
}

func TestRecoveryNeedsEvidence(t *testing.T) {
	unchecked := func(name string, o Observation) *Observation {
		o.Group, o.Outcome, o.Unchecked, o.UncheckedNames = "g", Recovered, map[string]int{"": 1}, []Condition{{Name: name}}
		return &o
	}
	for name, c := range map[string]struct {
		later  *Observation
		isOpen bool
	}{
		"the same is unchecked":       {unchecked("topics", Observation{At: start + 3*minute}), false},
		"something else is unchecked": {unchecked("lag", Observation{At: start + 3*minute}), true},
		"the message still waits":     {unchecked("topics", Observation{At: start + 3*minute, WaitingSince: start}), true},
		"a newer message waits":       {unchecked("topics", Observation{At: start + 3*minute, WaitingSince: start + 2*minute}), false},
	} {
		var l Log
		l.Observe(unchecked("topics", Observation{At: start + 2*minute, Symptoms: []Symptom{symptom("stuck", "critical", 1)}}))
		l.Observe(c.later)
		require.Equal(t, c.isOpen, l.All()[0].IsOpen(), name)
	}
}

func TestLosingSightIsNoRecovery(t *testing.T) {
	var l Log
	observe(&l, 2*minute, symptom("stuck", "critical", 1))
	l.Observe(&Observation{Group: "g", At: start + 600*minute})
	require.Len(t, l.AllOpen(), 1, "the data is not current")

	observe(&l, 601*minute, symptom("stuck", "critical", 1))
	blind := Observation{Group: "g", At: start + 602*minute, Outcome: Recovered, Unchecked: map[string]int{"": 1}}
	l.Observe(&blind)
	require.Len(t, l.AllOpen(), 1, "lag is unknown")
	blind.At += 60 * minute
	l.Observe(&blind)
	require.Equal(t, Unknown, l.All()[0].Outcome)
}

func TestSidecarsConverge(t *testing.T) {
	var first, second Log
	observe(&first, 2*minute, symptom("stuck", "critical", 7))
	observe(&first, 4*minute, symptom("stuck", "critical", 7))
	first.SetAlertKind(subject.OfGroup("g"), "progress", "stuck")
	late := symptom("noConsumers", "warning", 3)
	late.Since = start + 4*minute
	observe(&second, 6*minute, late)
	observe(&second, 7*minute)

	a, b := first.All()[0], second.All()[0]
	for range 2 {
		first.Adopt(b)
		second.Adopt(a)
	}
	require.Equal(t, first.All(), second.All())
	require.Len(t, first.All(), 1)
	i := first.All()[0]
	require.Equal(t, []any{a.ID, int64(start + 7*minute), "critical", "stuck"}, []any{i.ID, i.End, i.Peak.Severity, i.AlertKind})
	require.Equal(t, []string{"2 stuck critical", "6 noConsumers warning"}, phasesOf(i))
}

func TestLimits(t *testing.T) {
	var l Log
	observe(&l, 0, symptom("stuck", "critical", 1))
	for n := range int64(100) {
		observe(&l, (2*n+1)*minute)
		s := symptom("behind", "warning", 1)
		s.Since = 0
		observe(&l, (2*n+2)*minute, s)
	}
	require.Len(t, l.Of("g"), maxPerSubject)
	require.Equal(t, "critical", l.Of("g")[maxPerSubject-1].Peak.Severity, "warnings do not displace an outage")
	for n := range int64(100) {
		observe(&l, (300+n)*minute, symptom([]string{"stuck", "behind"}[n%2], "warning", 1))
	}
	require.InDelta(t, maxPhases-1, len(l.AllOpen()[0].Phases), 1) // omitting a phase joins its neighbors

	for n := range maxIncidents {
		l.Observe(&Observation{Group: fmt.Sprint(n), At: start, Symptoms: []Symptom{symptom("stuck", "warning", 1)}})
	}
	l.Expire(0)
	require.Len(t, l.All(), maxIncidents)
	l.Expire(start + 1000*minute)
	require.Empty(t, l.All())
}

func TestRows(t *testing.T) {
	var l, restored Log
	rows := map[string][]byte{"incident/corrupt": {0xFF}}
	store := func(id string, row []byte) {
		if rows[id] = row; row == nil {
			delete(rows, id)
		}
	}
	observe(&l, 2*minute, symptom("stuck", "warning", 1))
	l.Save(false, store)
	observe(&l, 3*minute, symptom("stuck", "warning", 2))
	l.Save(false, func(string, []byte) { t.Error("a continuing phase is stored only periodically") })
	l.Save(true, store)
	for id, row := range rows {
		restored.Restore(id, row)
	}
	require.Equal(t, l.All(), restored.All())
	restored.Save(true, store)
	require.NotContains(t, rows, "incident/corrupt")
	require.Len(t, rows, 1)
}

func TestRecurringOutageAbsorbsItsFragments(t *testing.T) {
	for lasted, want := range map[int64]int{766: 1, 3 * minute: 2} {
		var l Log
		outage := func(after int64, symptoms ...Symptom) {
			l.Observe(&Observation{Subject: subject.OfCluster(), At: start + after, Symptoms: symptoms, Outcome: Recovered})
		}
		s := Symptom{Kind: "brokersDown", Severity: critical, Problem: "brokersDown", Since: start}
		outage(lasted-1, s)
		outage(lasted)
		outage(lasted+minute, s)
		require.Len(t, l.All(), want)
		require.True(t, l.All()[0].IsOpen())
		require.Equal(t, int64(start), l.All()[want-1].Start)
	}
}
