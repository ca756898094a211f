package answer

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/web/api"
)

// Checked returns the error for the exit code of whatif, which is nil only if the plan is safe.
func (w *Whatif) Checked() error {
	switch w.Safety.Verdict {
	case safety.Safe:
		return nil
	case safety.Unsafe:
		return &cli.Error{Code: cli.Found}
	}
	return &cli.Error{Code: cli.Incomplete}
}

// maxFurtherResults limits the unsafe and the unknown results that follow the reason without -o wide.
const maxFurtherResults = 3

// verdict prints the verdict, its reason, what was and was not checked, and the costs apart from rebalances.
func (w *Whatif) verdict(t *display.Text) {
	s := w.Safety
	label := strings.ToUpper(humanize.Name(s.Verdict))
	styled := t.Severity(label, s.Verdict == safety.Unsafe, s.Verdict != safety.Safe)
	if s.Verdict == safety.Safe {
		styled = t.Green(label)
	}
	paragraph(t)
	t.Sentence(t.Bold(styled)+"  ", humanize.Escape(s.Reason), len(label)+2)
	p, results := parts{t: t}, make(map[string][]string)
	for i, c := range s.Checks {
		if i == 0 && c.Text == s.Reason {
			p.add("Next", humanize.Escape(c.Advice))
		} else {
			results[c.Verdict] = append(results[c.Verdict], humanize.Escape(strings.TrimSpace(c.Text+" "+c.Advice)))
		}
	}
	limited := func(all []string) []string {
		if more := len(all) - maxFurtherResults; more > 0 && !t.Wide {
			return append(all[:maxFurtherResults], fmt.Sprintf("Use -o wide to see %d more.", more))
		}
		return all
	}
	p.add("Also", limited(results[safety.Unsafe])...)
	p.add("Unsure", limited(results[safety.Unknown])...)
	p.add("Passed", results[safety.Safe]...)
	p.add("Limits", humanize.Escape(strings.Join(s.Limits, " ")))
	p.add("Cost", humanize.Escape(strings.Join(s.Costs, " ")))
}

// harmInFull prints the groups and the partitions of which the verdict names only the first.
func (w *Whatif) harmInFull(t *display.Text) {
	w.deletedTopics(t)
	var stopped, affected [][]string
	for _, p := range w.Groups {
		row := []string{humanize.Name(p.Group), p.Type}
		for i := 0; p.Ends && i < len(p.Why); i++ {
			stopped, row = append(stopped, append(row, humanize.Escape(p.Why[i]))), []string{"", ""}
		}
	}
	for i := range w.Outages {
		o := &w.Outages[i]
		affected = append(affected, []string{humanize.Name(o.Kind), partitionsByTopicText(t, &o.Partitions)})
	}
	for i := range w.DurabilityLosses {
		l := &w.DurabilityLosses[i]
		affected = append(affected, []string{humanize.Name(l.Kind), partitionsByTopicText(t, &l.Partitions)})
	}
	if stopped != nil {
		t.Printf("\n%s\n", t.Bold("Applications that shut down"))
		t.Table("  ", stopped)
	}
	if affected != nil {
		t.Printf("\n%s\n", t.Bold("Affected partitions"))
		t.Fit("  ", affected)
	}
}

// blankLine prints an empty line, except at the start of the output.
func blankLine(t *display.Text) {
	if len(t.Bytes()) > 0 {
		t.Printf("\n")
	}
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
