package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/topichash"
)

// Describe returns the lines that the commands and the web UI show about the group. Their wording may change.
func (g *Group) Describe(t *display.Text) wording.GroupLines {
	lines := wording.GroupLines{
		Findings:       findingLines(t, g),
		Lag:            append(lagLines(t, g.Lag, g.Polled != nil || g.Type == "share"), uncommittedLines(g)...),
		Verdict:        verdictLines(t, g),
		PartitionNotes: uncommittedLines(g),
		Usually:        g.Baseline.describe(),
		NotVisible:     notVisible(g),
	}
	if g.Lag != nil {
		lines.PartitionNotes = append(noteLines(g.Lag.Partitions), lines.PartitionNotes...)
	}
	return lines
}

func verdictLines(t *display.Text, g *Group) []string {
	h := &g.MetadataHash
	label := t.Verdict(string(h.Verdict))
	if h.Since != nil {
		label += " since " + t.Format(int64(*h.Since))
	}
	if h.Verdict == topichash.None {
		return []string{label + ": " + wording.NoHash(g.Type == "classic", h.Stored != nil)}
	}
	topics := g.SubscribedTopics
	if len(g.OutdatedTopics) > 0 { // earlier releases do not report them
		topics = g.OutdatedTopics
	}
	v := wording.ExplainVerdict(string(h.Verdict), *cmp.Or(h.Reason, new("")),
		humanize.Or(humanize.Limit(humanize.Names(topics), humanize.MaxListed)))
	return slices.DeleteFunc([]string{label + ": " + v.Meaning, v.Next, v.Remedy}, func(line string) bool { return line == "" })
}
