package evidencedoc

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

var clock = humanize.Clock{Now: time.UnixMilli(3_600_000), Zone: time.UTC}

func printed(e *api.EvidenceReport) string {
	Finish(e, clock)
	text := &display.Text{Now: clock.Now, Zone: clock.Zone}
	document.Print(text, e.Document.Sections...)
	return string(text.Bytes())
}

func logRow(name string, score int) api.EvidenceRow {
	row := evidence.Event(evidence.Log, 1000, name, "it logged "+name, score).EvidenceRow
	row.UntrustedText = []string{strings.Repeat("word ", 20)}
	return row
}

func ofCluster() *api.EvidenceReport {
	return &api.EvidenceReport{Subject: subject.ToAPI(subject.OfCluster()), MaxWords: CalmWords, NotSeen: []string{ApplicationLogs}}
}

func TestHundredFailingBrokersFit(t *testing.T) {
	e := ofCluster()
	for id := range kafka.NodeID(100) {
		p := api.EvidenceProblem{Subject: subject.ToAPI(subject.OfBroker(id)), Severity: "critical", Headline: fmt.Sprint("Broker ", id, " is down.")}
		for n := range 10 {
			p.Rows = append(p.Rows, logRow(fmt.Sprintf("line %d.%d", id, n), 90-n))
		}
		e.Problems = append(e.Problems, p)
	}
	text := printed(e)
	assert.InDelta(t, MaxWords-25, len(strings.Fields(text)), 25)
	assert.Contains(t, text, "90 more problems")
	for id := range MaxProblems {
		assert.Contains(t, text, fmt.Sprintf("line %d.0", id), "each problem has its best row")
	}
	assert.Greater(t, len(e.Problems[0].Rows), len(e.Problems[MaxProblems-1].Rows))
	assert.Equal(t, text, printed(e), "it can be finished again")
}

func TestRoutineChangesStayShort(t *testing.T) {
	e := ofCluster()
	for id := range 100 {
		e.Rows = append(e.Rows, evidence.Event(evidence.Change, 1000, fmt.Sprint(id), fmt.Sprint("broker ", id, " restarted"), id).EvidenceRow)
	}
	text := printed(e)
	assert.LessOrEqual(t, len(strings.Fields(text)), CalmWords)
	assert.Contains(t, text, "broker 99 restarted")
}

func TestALaterCauseReplacesTheEarlierOne(t *testing.T) {
	e := ofCluster()
	cause := func(text string) api.EvidenceRow {
		return evidence.State(evidence.Cause, "crashed", text, evidence.CauseScore).EvidenceRow
	}
	e.Problems = []api.EvidenceProblem{{Group: "g", Headline: "It lags.", Rows: []api.EvidenceRow{cause("Old."), cause("New.")}}}
	assert.NotContains(t, printed(e), "Old.")
	require.Len(t, e.Problems[0].Rows, 1)
}

func TestAnEventStaysWithItsBestMatch(t *testing.T) {
	e := ofCluster()
	e.Rows = []api.EvidenceRow{logRow("shared", 95)}
	for _, score := range []int{40, 70} {
		e.Problems = append(e.Problems, api.EvidenceProblem{Group: "g", Headline: "It lags.", Rows: []api.EvidenceRow{logRow("shared", score)}})
	}
	assert.Equal(t, 1, strings.Count(printed(e), "shared"))
	require.Len(t, e.Problems[1].Rows, 1)
}

func TestUnobservedTimesAreBounds(t *testing.T) {
	ongoing := &api.EvidenceProblem{Headline: "It is slow.", Since: 60_000, SinceIsBound: true}
	assert.Equal(t, "It is slow. Onset: 00:01:00 or earlier.", headlineOf(ongoing, clock))
	ended := &api.EvidenceProblem{Headline: "It was slow.", Since: 60_000, End: 120_000, EndIsBound: true}
	assert.Equal(t, "It was slow. That was from 00:01:00 to 00:02:00 or earlier.", headlineOf(ended, clock))
}
