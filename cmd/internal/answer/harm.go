package answer

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/web/api"
)

// stopped prints the Kafka Streams applications that the planned change will shut down, and what to do instead. It
// reports whether there are any.
func (w *Whatif) stopped(t *display.Text) bool {
	var rows [][]string
	n, advised := 0, make(map[string][]string) // applications by advice
	for i := range w.Groups {
		p := &w.Groups[i]
		if !p.Ends {
			continue
		}
		n++
		rows = append(rows, shutdownRows(t, p)...)
		if p.Advice != nil {
			advised[*p.Advice] = append(advised[*p.Advice], p.Group)
		}
	}
	if n == 0 {
		return false
	}
	blankLine(t)
	t.Printf("%s\n", t.Red(humanize.Plural(n, "Kafka Streams application will shut down:",
		"Kafka Streams applications will shut down:")))
	t.Table("  ", rows)
	for _, advice := range sortedKeys(advised) {
		whom := ""
		if len(advised) > 1 {
			whom = ", for " + firstNames(advised[advice])
		}
		t.Sentence("  ", "instead"+whom+": "+humanize.Escape(advice), 2)
	}
	return true
}

// shutdownRows returns the table rows for a Kafka Streams application that is predicted to shut down. They give the
// reason for the shutdown and, with -o wide, the prediction's other reasons.
func shutdownRows(t *display.Text, p *api.Prediction) (rows [][]string) {
	row := []string{humanize.Name(p.Group), p.Type}
	for i, why := range p.Why {
		if i == 0 || t.Wide {
			rows, row = append(rows, append(row, humanize.Escape(why))), []string{"", ""}
		}
	}
	return rows
}

// outages prints each predicted outage: a one-sentence summary, the affected partitions, and what to do before making
// the change. It says that there is none, unless an application shuts down or messages may be destroyed.
func (w *Whatif) outages(t *display.Text, hasShutdown bool) {
	switch {
	case !w.coversOutages || len(w.Outages) > 0 || hasShutdown:
	case w.Partial():
		blankLine(t)
		t.Printf("%s\n", t.Yellow("no outage is known, but the data is incomplete"))
	case !w.mayDestroyMessages():
		blankLine(t)
		t.Printf("no outage is predicted%s\n", map[bool]string{true: " if each broker is in sync again before the next one stops"}[w.restarts > 1])
	}
	shown := w.Outages
	if !t.Wide {
		shown = shown[:min(len(shown), humanize.MaxListed)]
	}
	for i := range shown {
		o := &shown[i]
		blankLine(t)
		t.Sentence("", t.Red(w.outageText(o)), 0)
		t.Sentence("  ", partitionsByTopicText(t, &o.Partitions), 2)
		t.Sentence("  ", humanize.Escape(o.Advice), 2)
	}
	if more := len(w.Outages) - len(shown); more > 0 {
		t.Printf("\nand %s (use -o wide to show all)\n", humanize.Count(more, "more outage"))
	}
}

// durabilityLosses prints each set of partitions that the planned change makes less durable.
func (w *Whatif) durabilityLosses(t *display.Text) {
	for i := range w.DurabilityLosses {
		l := &w.DurabilityLosses[i]
		blankLine(t)
		t.Sentence("", t.Yellow(humanize.Escape(l.Summary)), 0)
		t.Sentence("  ", partitionsByTopicText(t, &l.Partitions), 2)
	}
}

// blankLine prints an empty line, except at the start of the output.
func blankLine(t *display.Text) {
	if len(t.Bytes()) > 0 {
		t.Printf("\n")
	}
}

// outageText builds the summary of an outage instead of using the summary from the server. Older sidecars do not send a
// summary, and one server's summary does not count the groups that other servers reported.
func (w *Whatif) outageText(o *api.Outage) string {
	facts := wording.PredictedOutage{Kind: string(o.Kind), Partitions: o.Partitions.Count, Until: o.Until}
	for _, p := range o.Partitions.First {
		facts.Listed = append(facts.Listed, p.Partition)
	}
	if !w.Partial() {
		facts.Groups = make(map[int32]int)
		for _, e := range w.examined {
			facts.Groups[e.OffsetsPartition] = e.Groups
		}
	}
	return wording.OutageSummary(facts)
}

// partitionsByTopicText returns the partitions in p as text, grouped by topic.
func partitionsByTopicText(t *display.Text, p *api.PartitionCount) string {
	named, shown := make(api.Assignment), 0
	for _, one := range p.First {
		if _, known := named[one.Topic]; !known && !t.Wide && len(named) == humanize.MaxListed {
			break
		}
		named[one.Topic] = append(named[one.Topic], one.Partition)
		shown++
	}
	text := humanize.Partitions(named)
	if more := p.Count - shown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
