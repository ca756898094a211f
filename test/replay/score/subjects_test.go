package score

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/web/api"
)

func atMinute(m float64) time.Time {
	return time.Unix(0, 0).Add(time.Duration(m * float64(time.Minute)))
}

// outageJudge returns a judge for an outage of broker 3 from minute 10 to minute 15, which blocks group g.
func outageJudge(truth Truth) *judge {
	truth.Fault, truth.Subject, truth.PageWithin = "outage", Broker(3), 3*time.Minute
	run := Run{Group: "g", Began: atMinute(10), Repaired: atMinute(15), Recovered: atMinute(15.5), Ended: atMinute(30)}
	return &judge{
		Truth: &truth, Run: &run, faults: subjectFaults([]Run{run}, map[string]Truth{"g": truth}),
		observation: &observation{isWatching: func(time.Time) bool { return true }},
		timeToPage:  -1, errors: make(map[string]string),
	}
}

func TestSubjectOfNotifications(t *testing.T) {
	message := func(minute float64, status, severity, broker, group string) notification {
		return notification{at: atMinute(minute), Status: status, Severity: severity, Broker: broker, Group: group}
	}
	page, resolution := message(12, "firing", "critical", "3", ""), message(16, "resolved", "critical", "3", "")
	warning, pages, warns := message(12, "firing", "warning", "3", ""), Truth{Pages: true}, Truth{Warns: true}
	for name, c := range map[string]struct {
		truth    Truth
		messages []notification
		want     []string
	}{
		"one page":           {pages, []notification{page, resolution}, nil},
		"one warning":        {warns, []notification{warning, resolution}, nil},
		"a short restart":    {Truth{}, nil, nil},
		"no page":            {pages, nil, []string{missedPage}},
		"no warning":         {warns, nil, []string{missedPage}},
		"only a warning":     {pages, []notification{warning, resolution}, []string{missedPage}},
		"a needless page":    {warns, []notification{page, resolution}, []string{falsePage, missedPage}},
		"a needless warning": {Truth{}, []notification{warning, resolution}, []string{falsePage}},
		"a late page":        {pages, []notification{message(14, "firing", "critical", "3", ""), resolution}, []string{latePage}},
		"two pages":          {pages, []notification{page, message(13, "firing", "critical", "3", ""), resolution}, []string{duplicateFiring}},
		"no resolution":      {pages, []notification{page}, []string{missedResolution}},
		"a late repetition":  {pages, []notification{page, resolution, message(25, "resolved", "critical", "3", "")}, []string{duplicateResolution}},
		"the victim too":     {pages, []notification{page, message(13, "firing", "critical", "", "g"), resolution}, []string{wrongSubject}},
		"the cluster too":    {pages, []notification{page, message(13, "firing", "critical", "", ""), resolution}, []string{wrongSubject}},
		"another broker":     {pages, []notification{message(12, "firing", "critical", "2", "")}, []string{missedPage, wrongSubject}},
		"another, afterward": {Truth{}, []notification{message(25, "firing", "warning", "2", "")}, []string{wrongSubject}},
	} {
		j := outageJudge(c.truth)
		j.notifications = c.messages
		j.checkSubjectPages()
		assert.ElementsMatch(t, c.want, slices.Collect(maps.Keys(j.errors)), name)
	}
}

func TestSubjectOfIncidents(t *testing.T) {
	incident := func(s Subject, from, until float64) listedIncident {
		return listedIncident{Subject: s, Start: api.Time(atMinute(from).UnixMilli()), End: new(api.Time(atMinute(until).UnixMilli()))}
	}
	own, victim := incident(Broker(3), 10, 15), incident(groupSubject("g"), 10, 15)
	open, explained := own, victim
	open.End, explained.ExplainedBy = nil, &findingID{Broker(3), "brokerDown"}
	for name, c := range map[string]struct {
		lists [][]listedIncident
		want  []string
	}{
		"one":                    {[][]listedIncident{{own}}, nil},
		"with its impact":        {[][]listedIncident{{own, explained}}, nil},
		"and an earlier one":     {[][]listedIncident{{own, incident(Broker(3), 1, 2)}}, nil},
		"none on one sidecar":    {[][]listedIncident{{own}, {}}, []string{incidentCount}},
		"split":                  {[][]listedIncident{{incident(Broker(3), 10, 12), incident(Broker(3), 13, 15)}}, []string{incidentCount}},
		"and the victim's":       {[][]listedIncident{{own, victim}}, []string{incidentCount}},
		"and the cluster's":      {[][]listedIncident{{own, incident(WholeCluster, 10, 15)}}, []string{incidentCount}},
		"only another subject's": {[][]listedIncident{{incident(Broker(2), 10, 15)}}, []string{incidentCount}},
		"never ended":            {[][]listedIncident{{open}}, []string{openIncident}},
	} {
		j := outageJudge(Truth{Pages: true})
		j.incidents = c.lists
		j.checkIncidents()
		assert.ElementsMatch(t, c.want, slices.Collect(maps.Keys(j.errors)), name)
	}
}

// In the recording, broker 1 is down without impact at minute 3, and broker 3 blocks two topics at minute 8.
func TestFindingsAreCheckedAgainstTheRecording(t *testing.T) {
	recording, err := simcluster.Open("../scenarios/testdata/outages.zip")
	require.NoError(t, err)
	for _, c := range []struct {
		minute         time.Duration
		subject        Subject
		kind, severity string
		want           []string
	}{
		{3, Broker(1), "brokerDown", "warning", nil},
		{3, Broker(1), "brokerDown", "critical", []string{"critical brokerDown"}},
		{3, Broker(3), "brokerDown", "warning", []string{"finding brokerDown"}},
		{3, WholeCluster, "underReplicated", "warning", nil},
		{3, WholeCluster, "underMinIsrPartitions", "critical", []string{"finding underMinIsrPartitions"}},
		{8, Broker(3), "brokerDown", "critical", nil},
		{8, WholeCluster, "offlinePartitions", "critical", nil},
		{8, WholeCluster, "logDirectoryOffline", "critical", []string{"finding logDirectoryOffline"}},
		{8, WholeCluster, "brokersDown", "critical", []string{"finding brokersDown"}},
		{8, WholeCluster, "quorumDegraded", "warning", []string{"finding quorumDegraded"}},
		{8, Topic("broker-only-replica"), "topicReplicasMissing", "critical", nil},
		{8, Topic("broker-min-isr"), "topicReplicasMissing", "critical", nil},
		{8, Topic("broker-redundant"), "topicReplicasMissing", "warning", nil},
		{8, Topic("broker-redundant"), "topicReplicasMissing", "critical", []string{"critical topicReplicasMissing"}},
		{13, Broker(3), "brokerDown", "warning", []string{"finding brokerDown"}},
	} {
		j := subjectJudge{subject: c.subject, recording: recording}
		f := finding{Kind: c.kind, Severity: c.severity}
		assert.Equal(t, c.want, j.falsehoods(&f, recording.Start().Add(c.minute*time.Minute)), "%+v", c)
	}
	killed := subjectJudge{subject: Broker(1), recording: recording}
	assert.True(t, killed.has("cause/brokerFailed", recording.Start().Add(3*time.Minute)))
	assert.False(t, killed.has("cause/brokerShutdown", recording.Start().Add(3*time.Minute)))
}

func TestStagesOfAFault(t *testing.T) {
	message := func(minute float64, id, status string) notification {
		return notification{at: atMinute(minute), ID: id, Status: status, Severity: "critical", Broker: "3"}
	}
	filling := message(4, "disk", "firing")
	down := message(12, "down", "firing")
	returned := message(16, "down", "resolved")
	for name, c := range map[string]struct {
		messages       []notification
		early, crashed []string
	}{
		"an alert each":          {[]notification{filling, down, message(16, "disk", "resolved"), returned}, nil, nil},
		"one replaces the other": {[]notification{filling, message(11, "disk", "resolved"), down, returned}, nil, nil},
		"no announcement":        {[]notification{down, returned}, []string{missedPage}, nil},
		"no second page":         {[]notification{filling, message(16, "disk", "resolved")}, nil, []string{missedPage}},
		"resolved too early":     {[]notification{filling, message(6, "disk", "resolved"), down, returned}, []string{earlyResolution, missedResolution}, nil},
		"the first stays":        {[]notification{filling, down, returned}, []string{missedResolution}, nil},
	} {
		early := outageJudge(Truth{Pages: true})
		crashed := outageJudge(Truth{Pages: true})
		early.Began = atMinute(2)
		early.Run.Group = "h"
		faults := subjectFaults([]Run{*early.Run, *crashed.Run}, map[string]Truth{"h": *early.Truth, "g": *crashed.Truth})
		for j, want := range map[*judge][]string{early: c.early, crashed: c.crashed} {
			j.faults = faults
			j.notifications = c.messages
			j.checkSubjectPages()
			assert.ElementsMatch(t, want, slices.Collect(maps.Keys(j.errors)), name)
		}
	}
}
