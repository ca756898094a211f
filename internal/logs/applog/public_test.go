package applog

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/web/api"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the golden files")

// publicReport is an excerpt from a public problem report, with the expected answer.
type publicReport struct {
	File, Library, Group, Topic, Quote string
	ClientIDs                          []string
	Partition                          int32
	Offset                             *int64
	Kinds                              []clientfacts.Kind
}

// group returns the cluster's side, which the reports lack: a group that stalled at the first line of the excerpt.
func (p *publicReport) group(onset int64) *api.Group {
	g := stalledGroup(p.Group, p.Topic, p.Partition, 1, onset)
	if p.Offset != nil {
		g.Lag.Partitions[0].CommittedOffset = *p.Offset
	}
	for i := range int32(200) { // the partitions that the excerpt names are not known
		if p.Offset == nil && i != p.Partition {
			g.Lag.Partitions = append(g.Lag.Partitions, api.PartitionLag{Topic: p.Topic, Partition: i, CommittedOffset: 1})
		}
	}
	g.Diagnosis.Findings[0].Partitions, g.Members[0].ClientID, g.Lag.Partitions[0].Members = nil, "rdkafka", nil
	for _, id := range p.ClientIDs {
		g.Members = append(g.Members, api.Member{MemberID: id + "-id", ClientID: id})
	}
	return g
}

// TestPublicReports writes what the reader makes of each excerpt to a golden file.
func TestPublicReports(t *testing.T) {
	const dir = "testdata/public/"
	var reports []publicReport
	index, err := os.ReadFile(dir + "reports.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(index, &reports))
	var text strings.Builder
	var recognized, quoted int
	for _, p := range reports {
		content, err := os.ReadFile(dir + p.File)
		require.NoError(t, err)
		probe := read(t, NewSubject("", nil, nil, now), string(content))
		probe.Finish(time.UTC)
		covered := logdigest.Once(now.UnixMilli()).Span
		if found := probe.streams[0].covered(); found.First != 0 {
			covered = found
		}
		result := read(t, NewSubject(p.Group, p.group(covered.First), nil, time.UnixMilli(covered.Last+second)), string(content)).Finish(time.UTC)
		var kinds []clientfacts.Kind
		for _, e := range result.Facts.Events {
			kinds = append(kinds, e.Kind)
		}
		isRecognized := len(p.Kinds) == 0 || slices.ContainsFunc(result.Facts.Events, func(e clientfacts.Event) bool { return coarse(e, p.Kinds[0]) })
		fmt.Fprintf(&text, "%s\n  expected %v: %s\n  found    %v\n", p.File, p.Kinds, p.Quote, slices.Compact(kinds))
		report := result.Report(nil, utc, true)
		for _, q := range report.Quotes[:min(len(report.Quotes), 1)] {
			fmt.Fprintf(&text, "  > %s\n", strings.Join(q.Lines, "\n  > "))
			quoted++
		}
		for _, note := range report.Notes {
			fmt.Fprintf(&text, "  note: %s\n", note)
		}
		if isRecognized {
			recognized++
		} else {
			text.WriteString("  MISSED\n")
		}
	}
	got := fmt.Sprintf("%d excerpts: the most telling kind is found in %d, and %d are quoted\n\n%s", len(reports), recognized, quoted, &text)
	if *rewrite {
		require.NoError(t, os.WriteFile(dir+"results.txt", []byte(got), 0o644))
	}
	want, err := os.ReadFile(dir + "results.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), got)
}

// coarse reports whether an event has a kind in the vocabulary of the expected answers, which has fewer kinds.
func coarse(e clientfacts.Event, want clientfacts.Kind) bool {
	switch want {
	case "crashed":
		return e.IsCrash
	case clientfacts.Undecodable:
		return e.Kind == want || e.Kind == clientfacts.DeserializerFailed
	case clientfacts.Failed:
		return e.Kind == want || e.Kind == clientfacts.DependencyFailed || e.Kind == clientfacts.ClientError
	}
	return e.Kind == want
}
