package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Text renders the report: a summary, one line per log, then the findings. Logs without records are only counted,
// except in wide output.
func (r *Report) Text(t *display.Text) {
	t.Printf("%s\n", t.Bold(r.answer()))
	var rows [][]string
	empty := 0
	for _, l := range r.Logs {
		if l.Result == OK && l.Batches == 0 && len(l.Findings) == 0 && len(r.Logs) > 1 && !t.Wide {
			empty++
			continue
		}
		rows = append(rows, l.row(t))
	}
	if empty > 0 {
		rows = append(rows, []string{OK.text(t), "and " + humanize.Count(empty, "log") + " without records"})
	}
	t.Table("  ", rows)
	for _, l := range r.Logs {
		l.details(t)
	}
}

// answer returns the report's summary line, which counts the logs by result.
func (r *Report) answer() string {
	counts := make(map[Result]int)
	for _, l := range r.Logs {
		counts[l.Result]++
	}
	var parts []string
	for _, result := range []Result{Damaged, PartlyUnverified, OK} {
		if n := counts[result]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, result))
		}
	}
	return humanize.Count(len(r.Logs), "log") + ": " + strings.Join(parts, ", ")
}

func (l *LogReport) row(t *display.Text) []string {
	row := []string{l.Result.text(t), humanize.Name(l.Path), string(l.Log), l.extent(), l.files()}
	if t.Wide {
		row = append(row, humanize.Plural(l.Batches, "batch", "batches"), humanize.Count(l.Records, "record"),
			humanize.Size(l.Bytes))
	}
	return append(row, l.contents())
}

func (r Result) text(t *display.Text) string {
	switch r {
	case Damaged:
		return t.Red(string(r))
	case PartlyUnverified:
		return t.Yellow(string(r))
	}
	return t.Green(string(r))
}

// extent describes the log's offset range.
func (l *LogReport) extent() string {
	if l.StartOffset < 0 {
		return "no records"
	}
	return fmt.Sprintf("offsets %d to %d", l.StartOffset, l.EndOffset-1)
}

func (l *LogReport) files() string {
	var parts []string
	if l.Segments > 0 {
		parts = append(parts, humanize.Count(l.Segments, "segment"))
	}
	if l.Snapshots > 0 {
		parts = append(parts, humanize.Count(l.Snapshots, "snapshot"))
	}
	return strings.Join(parts, ", ")
}

// contents summarizes the state that results from replaying the log.
func (l *LogReport) contents() string {
	var parts []string
	for _, kind := range []string{"classic", "consumer", "share", "streams"} {
		if n := l.Groups[kind]; n > 0 {
			parts = append(parts, humanize.Count(n, kind+" group"))
		}
	}
	if i := l.Image; i != nil {
		parts = append(parts, humanize.Count(i.Brokers, "broker"), humanize.Count(i.Topics, "topic"),
			humanize.Count(i.Partitions, "partition"))
	}
	if l.SnapshotsEqual > 0 {
		parts = append(parts, humanize.Count(l.SnapshotsEqual, "snapshot")+" matching the log")
	}
	return strings.Join(parts, ", ")
}

// details renders a log's findings and anomalies.
func (l *LogReport) details(t *display.Text) {
	if len(l.Findings)+len(l.Anomalies) == 0 {
		return
	}
	t.Printf("\n%s\n", t.Bold(humanize.Name(l.Path)))
	var rows [][]string
	for _, kind := range []Kind{Damage, Unchecked, Note} {
		for _, f := range l.Findings {
			if f.Kind == kind {
				rows = append(rows, []string{kind.text(t), f.text(l.Path)})
			}
		}
	}
	t.Table("  ", rows)
	if l.MoreFindings > 0 {
		t.Printf("  and %d more\n", l.MoreFindings)
	}
	for _, a := range l.Anomalies {
		t.Printf("  %s  %s: %s\n", t.Yellow("anomaly"), humanize.Count(int(a.Count), "record"), anomalies[a.Kind])
		for _, one := range a.First {
			t.Printf("    offset %d, group %s: %s\n", one.Offset, humanize.Name(one.Group), humanize.Escape(one.Reason))
		}
		if more := a.Count - int64(len(a.First)); more > 0 {
			t.Printf("    and %d more\n", more)
		}
	}
}

// anomalies maps anomaly kind names to descriptions.
var anomalies = map[string]string{
	groups.UnknownType.String():       "record type unknown to Kafka 4.0 to 4.4; a coordinator skips it",
	groups.UnknownVersion.String():    "record version unknown to Kafka 4.0 to 4.4; a coordinator fails to load it",
	groups.TypeConflict.String():      "record type conflicts with the group's type",
	groups.GroupNotEmpty.String():     "removes a group that is not empty",
	groups.MemberNotReleased.String(): "removes a member that still has an assignment",
	groups.TargetNotEmpty.String():    "removes a target assignment that is not empty",
	groups.PartitionOwned.String():    "assigns a partition that another member owns",
}

func (k Kind) text(t *display.Text) string {
	switch k {
	case Damage:
		return t.Red(string(k))
	case Unchecked:
		return t.Yellow(string(k))
	}
	return t.Dim(string(k))
}

// text formats the finding with its location. The path is relative to dir, which the heading already shows.
func (f *Finding) text(dir string) string {
	var where []string
	if f.File != "" {
		where = append(where, humanize.Escape(strings.TrimPrefix(f.File, dir+"/")))
	}
	if f.Position != nil {
		where = append(where, fmt.Sprintf("byte %d", *f.Position))
	}
	if f.Offset != nil {
		where = append(where, fmt.Sprintf("offset %d", *f.Offset))
	}
	where = slices.DeleteFunc(where, func(s string) bool { return s == "" })
	if len(where) == 0 {
		return humanize.Escape(f.Summary)
	}
	return strings.Join(where, ", ") + ": " + humanize.Escape(f.Summary)
}
