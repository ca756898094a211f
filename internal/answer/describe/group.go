package describe

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Group returns the lines that the commands and the web UI show about the group. Their wording may change.
func Group(g *api.Group, t *display.Text) wording.GroupLines {
	lines := wording.GroupLines{
		Findings:       findingLines(t, g),
		Lag:            append(lagLines(t, g.Lag, g.Polled != nil || g.Type == "share"), uncommittedLines(g)...),
		Verdict:        verdictLines(t, g),
		PartitionNotes: uncommittedLines(g),
		Usually:        habits(g.Baseline),
		NotVisible:     notVisible(g),
	}
	if g.Lag != nil {
		lines.PartitionNotes = append(noteLines(g.Lag.Partitions), lines.PartitionNotes...)
	}
	return lines
}

func verdictLines(t *display.Text, g *api.Group) []string {
	h := &g.MetadataHash
	label := t.Verdict(h.Verdict)
	if h.Since != nil {
		label += " since " + t.Format(int64(*h.Since))
	}
	if h.Verdict == string(topichash.None) {
		return []string{label + ": " + wording.NoHash(g.Type == "classic", h.Stored != nil)}
	}
	topics := g.SubscribedTopics
	if len(g.OutdatedTopics) > 0 {
		topics = g.OutdatedTopics
	}
	v := wording.ExplainVerdict(h.Verdict, *cmp.Or(h.Reason, new("")),
		humanize.Or(humanize.Limit(humanize.Names(topics), humanize.MaxListed)))
	return slices.DeleteFunc([]string{label + ": " + v.Meaning, v.Next, v.Remedy}, func(line string) bool { return line == "" })
}
