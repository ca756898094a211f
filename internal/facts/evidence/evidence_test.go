package evidence

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

const onset = 100 * minute

func texts(rows []api.EvidenceRow) (all []string) {
	for _, r := range rows {
		all = append(all, r.Text)
	}
	return all
}

func TestScore(t *testing.T) {
	assert.Greater(t, Score(Unusual, Named, onset-minute, onset), Score(Unusual, Named, onset-30*minute, onset), "a nearer event")
	assert.Greater(t, Score(Unusual, Named, onset-minute, onset), Score(Unusual, Named, onset+minute, onset), "a cause comes first")
	assert.Greater(t, Score(Unusual, Named, onset-Reach, onset), Score(Routine, Related, onset, onset), "a setting outranks a restart")
	assert.Less(t, Score(Unusual, Named, onset, onset), FoundScore)
}

func TestLimit(t *testing.T) {
	rows := []api.EvidenceRow{Event(Signal, onset, "weak", "weak", 1).EvidenceRow, State(Facts, "", "", FactsScore).EvidenceRow}
	for i := range 50 {
		restart := Event(Change, int64(onset+i), "restart", fmt.Sprint("restart ", i), 50).EvidenceRow
		rows = append(rows, restart, restart)
	}
	assert.Equal(t, []string{"restart 0", "restart 1", "restart 2", "restart 3", "restart 4", "weak"}, texts(Limit(rows)))

	long := strings.Repeat("x", MaxBytes/2)
	rows = []api.EvidenceRow{{ID: "a", Text: long, Score: 3}, {ID: "b", Text: "b", UntrustedText: []string{long}, Score: 2}, {ID: "c", Text: "c"}}
	assert.Equal(t, []string{long, "c"}, texts(Limit(rows)))
}

func TestMergeKeepsTheOnsetThroughARepair(t *testing.T) {
	during := []api.EvidenceRow{
		State(Facts, "", "It is down.", FactsScore).EvidenceRow,
		{ID: "error", Kind: Log, At: onset, Last: onset, Text: "1 error", Score: 90},
		Event(Change, onset, "fenced", "fenced", 60).EvidenceRow,
	}
	after := []api.EvidenceRow{
		State(Facts, "", "It is starting.", FactsScore).EvidenceRow,
		{ID: "error", Kind: Log, At: onset, Last: onset + minute, Text: "9 errors", Score: 10},
		Event(Change, onset+minute, "restarted", "restarted", 50).EvidenceRow,
	}
	assert.Equal(t, []string{"It is down.", "9 errors", "fenced", "restarted"}, texts(Merge(during, after)))
	assert.Equal(t, "1 error", during[1].Text)
}

func TestOfLogs(t *testing.T) {
	line := func(text string, standsOut bool) logdigest.Evidence {
		e := logdigest.Evidence{Row: new(logdigest.Row), StandsOut: standsOut, SoundsBad: true, Novelty: logdigest.New}
		e.Sources = []*logdigest.Digest{{Name: "broker 3", Node: 3}, {Name: "broker 1", Node: 1}}
		e.Line, e.Root, e.Logger, e.Level, e.Leader = text, "java.io.IOException: full", "evil.example.com", logline.Error, kafka.NoNode
		e.Hash, e.Occurrences.First, e.Occurrences.Count = uint64(len(text)), onset, 7
		return e
	}
	ranked := []logdigest.Evidence{line("ended", false), line("password=hunter22 \a", true)}
	rows := OfLogs(ranked, true)
	require.Len(t, rows, 2)
	assert.Equal(t, "brokers 1 and 3 logged a new error (com, IOException), the first of 7", rows[0].Text)
	assert.Equal(t, []string{`password=*** \u0007`, "IOException: full"}, rows[0].UntrustedText)
	assert.NotContains(t, rows[0].Lead, "password")
	assert.Equal(t, &rows[0], BestLead(rows))

	private := OfLogs(ranked, false)[0]
	assert.Equal(t, "brokers 1 and 3 logged a new error (IOException), the first of 7", private.Text)
	assert.Empty(t, private.UntrustedText)
}

func TestMentions(t *testing.T) {
	for text, want := range map[string]bool{
		"topic orders.": true, "[Partition orders-12]": true, "groupId=orders]": true,
		"orders-eu-0": false, "old.orders": false, "orders2": false, "ordersé": false,
	} {
		assert.Equal(t, want, Mentions(text, "orders"), text)
	}
}
