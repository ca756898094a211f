package incident

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// step is a diagnosis that lasts for some seconds.
type step struct {
	seconds  int64
	symptoms []Symptom
}

func lasting(seconds int64, symptoms ...Symptom) step { return step{seconds, symptoms} }

// play observes the steps every 5 s, from two minutes after start. A negative Until stands for the time of the diagnosis.
func play(steps ...step) *Log {
	l, after := new(Log), int64(2*minute)
	for _, s := range steps {
		for range s.seconds / 5 {
			symptoms := append([]Symptom(nil), s.symptoms...)
			for i := range symptoms {
				if symptoms[i].Until < 0 {
					symptoms[i].Until = start + after
				}
			}
			observe(l, after, symptoms...)
			after += 5000
		}
	}
	return l
}

func because(kind, cause string) Symptom {
	s := symptom(kind, critical, 10)
	s.Cause = cause
	return s
}

func TestStory(t *testing.T) {
	recovering, fewer, all := because("behind", ""), because("stuck", ""), because("stuck", "")
	recovering.IsRecovering, fewer.Summary, all.Impact.Partitions = true, "one partition is stuck", 4
	faded, vaguer := because("stuck", ""), because("stuck", "application")
	faded.YieldsTo, vaguer.YieldsTo = []string{"quota"}, []string{"quota"}
	for name, c := range map[string]struct {
		steps       []step
		kind, cause string
	}{
		"the replacement looks stuck":     {[]step{lasting(360, because("noConsumers", "")), lasting(5, because("stuck", "application"))}, "noConsumers", ""},
		"the fix removes the evidence":    {[]step{lasting(180, because("stuck", "quota")), lasting(300, because("stuck", ""))}, "stuck", "quota"},
		"the repair suggests a cause":     {[]step{lasting(360, because("stuck", "output")), lasting(40, because("stuck", "badRecord"))}, "stuck", "output"},
		"evidence arrives late":           {[]step{lasting(120, because("stuck", "")), lasting(90, because("stuck", "quota"))}, "stuck", "quota"},
		"a brief cause is soon forgotten": {[]step{lasting(5, because("stuck", "quota")), lasting(3600, because("stuck", ""))}, "stuck", ""},
		"the evidence fades":              {[]step{lasting(60, because("stuck", "quota")), lasting(3600, faded)}, "stuck", "quota"},
		"a vaguer cause remains":          {[]step{lasting(60, because("stuck", "quota")), lasting(3600, vaguer)}, "stuck", "quota"},
		"the cause is contradicted":       {[]step{lasting(60, because("stuck", "quota")), lasting(3600, because("stuck", ""))}, "stuck", ""},
		"catching up takes longer":        {[]step{lasting(300, because("noConsumers", "")), lasting(3600, recovering)}, "noConsumers", ""},
		"a long warning precedes it":      {[]step{lasting(3000, symptom("fallingBehind", warning, 1)), lasting(120, because("stuck", ""))}, "stuck", ""},
		"only the return is critical":     {[]step{lasting(600, symptom("noConsumers", warning, 1)), lasting(10, because("stuck", ""))}, "noConsumers", ""},
		"some partitions recover first":   {[]step{lasting(300, all), lasting(20, fewer)}, "stuck", ""},
	} {
		incidents := play(append(c.steps, lasting(5))...).All()
		require.Len(t, incidents, 1, name)
		peak := incidents[0].Peak
		require.Equal(t, []string{c.kind, c.cause, critical}, []string{peak.Kind, peak.Cause, peak.Severity}, name)
		require.NotEqual(t, fewer.Summary, peak.Summary, name)

		// The API and earlier releases have no accounts, and a follower's copy may be old.
		early, late := *play(c.steps[0]).All()[0], *incidents[0]
		early.Accounts, late.Accounts = nil, nil
		require.Equal(t, peak, Merge(&early, &late).Peak, name)
	}
}

func TestOverlappingSymptoms(t *testing.T) {
	other := func(kind, problem, severity string, since, until int64) Symptom {
		return Symptom{Kind: kind, Severity: severity, Problem: problem, Since: since, Until: until}
	}
	storm, pastStorm := other("rebalanceStorm", "stability", warning, start, -1), other("rebalanceStorm", "stability", warning, start, start+7*minute)
	loop, lost := because("crashLoop", ""), other("messagesLost", "loss", critical, 0, 0)
	chronic, later := other("neverCommitted", "neverCommitted", warning, start, 0), because("stuck", "")
	later.Since = start + 120*minute
	for name, c := range map[string]struct {
		steps []step
		want  []string // newest first
	}{
		"a crash loop is a storm too": {
			[]step{lasting(60, storm), lasting(120, loop), lasting(20, storm), lasting(100, loop, storm), lasting(120, pastStorm)}, []string{"crashLoop progress"},
		},
		"deploying the fix prolongs the storm": {[]step{lasting(300, loop), lasting(240, storm)}, []string{"crashLoop progress"}},
		"the storm outlasts the outage":        {[]step{lasting(300, loop), lasting(600, storm)}, []string{"rebalanceStorm stability", "crashLoop progress"}},
		"messages are lost":                    {[]step{lasting(300, loop), lasting(60, loop, lost)}, []string{"messagesLost loss", "crashLoop progress"}},
		"an old warning is the background":     {[]step{lasting(7200, chronic), lasting(300, later, chronic)}, []string{"stuck progress", "neverCommitted neverCommitted"}},
	} {
		var got []string
		for _, i := range play(append(c.steps, lasting(5))...).All() {
			require.False(t, i.IsOpen(), name)
			got = append(got, i.Peak.Kind+" "+i.Problem)
		}
		require.ElementsMatch(t, c.want, got, name)
	}
	replay, standing := other("offsetsRewound", "offsetsRewound", critical, start, 0), symptom("partitionsUnassigned", warning, 0)
	open := play(lasting(300, replay, standing), lasting(60, standing)).AllOpen()
	require.Equal(t, []any{1, warning}, []any{len(open), open[0].Peak.Severity}, "a warning does not keep another problem's page open")
	i := play(lasting(300, loop, storm), lasting(120, pastStorm)).All()[0]
	require.Equal(t, []any{int64(start + 7*minute), []string{"stability"}}, []any{i.End, i.Others}, "the storm does not delay the end")
}

func TestIncidentNeedsImpact(t *testing.T) {
	offline := Symptom{Kind: "partitionsOffline", Severity: critical, Problem: Progress, OpensAfter: 90_000}
	routine, harmless := offline, offline
	routine.IsRoutine, harmless.OpensAfter = true, Never
	require.Empty(t, play(lasting(60, offline), lasting(5), lasting(60, offline)).All())
	require.Empty(t, play(lasting(600, routine)).All())
	require.Empty(t, play(lasting(600, harmless)).All())
	require.EqualValues(t, start+2*minute, play(lasting(100, offline)).All()[0].Start)
}

// An earlier release kept one incident per problem.
func TestStoredIncidentsStaySeparate(t *testing.T) {
	var l Log
	for _, problem := range []string{Progress, "stability"} {
		l.Adopt(&Incident{ID: problem, Group: "g", Problem: problem, Start: start, SeenAt: start + minute, Phases: make([]Phase, 1)})
	}
	observe(&l, 2*minute, because("stuck", ""), Symptom{Kind: "rebalanceStorm", Severity: warning, Problem: "stability"})
	require.Len(t, l.AllOpen(), 2)
}

// A sidecar that takes a group over without its incident credits its first finding with the whole outage.
func TestLateObserverDoesNotRewriteTheStory(t *testing.T) {
	early, late := play(lasting(120, because("noConsumers", ""))).All()[0], new(Log)
	for after := int64(7 * minute); after < 8*minute; after += 5000 {
		observe(late, after, because("stuck", ""))
	}
	require.Equal(t, "stuck", late.All()[0].Peak.Kind)
	require.Equal(t, "noConsumers", Merge(early, late.All()[0]).Peak.Kind)
	require.Equal(t, "noConsumers", Merge(late.All()[0], early).Peak.Kind)
}

func TestRepairIsASeparateAccount(t *testing.T) {
	revoked, restored := because("noConsumers", "accessRevoked"), because("noConsumers", "accessRevoked")
	revoked.Remedy, restored.Remedy, restored.IsAfterRepair = "restore the ACL", "restart the consumers", true
	for seconds, want := range map[int64]string{10: revoked.Remedy, 3600: restored.Remedy} {
		incidents := play(lasting(300, revoked), lasting(seconds, restored), lasting(5)).All()
		require.Len(t, incidents, 1)
		require.Equal(t, want, incidents[0].Peak.Remedy, "%d s after the repair", seconds)
		require.Len(t, incidents[0].Phases, 2)
	}
}
