package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// These constants limit how much ByCause prints without -o wide.
const (
	maxChanges = 10
	maxRows    = 20 // per change
)

// Text prints the metadata changes with their rebalances, newest first.
func (b *ByCause) Text(t *display.Text) {
	defer b.historyNote(t)
	var all []api.Rebalance
	for i := range b.Changes {
		all = append(all, b.Changes[i].Rebalances...)
	}
	for i := range b.Others {
		all = append(all, b.Others[i].Rebalances...)
	}
	if len(all) == 0 {
		t.Printf("%s %s\n", b.none("rebalances", " are known"), b.Period)
		return
	}
	t.Printf("%s %s\n", t.Bold(countsText(all)), b.Period)
	shown := b.Changes
	if !t.Wide {
		shown = shown[:min(len(shown), maxChanges)]
	}
	for i := range shown {
		shown[i].text(t)
	}
	if more := len(b.Changes) - len(shown); more > 0 {
		t.Printf("\n%s\n", t.Dim(fmt.Sprintf("and %s (use -o wide to show all)", humanize.Count(more, "older change"))))
	}
	if len(b.Others) > 0 {
		t.Printf("\n")
		t.Table("", b.otherRows(t))
	}
}

// countsText returns a phrase that counts the rebalances in list and the groups that they belong to.
func countsText(list []api.Rebalance) string {
	return humanize.Count(len(list), "rebalance") + " in " + humanize.Count(len(groupsOf(list)), "group")
}

func (c *Change) text(t *display.Text) {
	t.Printf("\n%s\n", t.Bold(humanize.Escape(c.Cause.Summary)))
	if others := c.otherTopics(); len(others) == 1 {
		t.Printf("  also topic %s\n", humanize.Name(others[0]))
	} else if len(others) > 1 {
		t.Printf("  also topics %s\n", shownNames(t, others))
	}
	t.Printf("%s\n", t.Dim(evidenceText(t, &c.Cause.Record)))
	t.Printf("%s\n", countsText(c.Rebalances))
	shown := c.Rebalances
	if !t.Wide {
		shown = shown[:min(len(shown), maxRows)]
	}
	var rows [][]string
	for i := range shown {
		rows = append(rows, causedRow(t, &shown[i]))
	}
	t.Table("  ", rows)
	if more := len(c.Rebalances) - len(shown); more > 0 {
		t.Printf("  %s\n", t.Dim(fmt.Sprintf("and %d more", more)))
	}
}

// otherTopics returns the changed topics that the summary does not name.
func (c *Change) otherTopics() []string {
	named := c.Cause.topic
	return slices.DeleteFunc(slices.Clone(c.Cause.Topics), func(topic string) bool { return named != nil && topic == *named })
}

// shownNames formats a list of names. It shows the first few by default, and all of them with -o wide.
func shownNames(t *display.Text, list []string) string {
	if t.Wide {
		return names(list)
	}
	return firstNames(list)
}

// causedRow returns the table row for rebalance r. The row does not repeat the rebalance's cause.
func causedRow(t *display.Text, r *api.Rebalance) []string {
	first := &r.Causes[0]
	row := []string{humanize.Name(r.Group), epochText(epochWord(r), r.Epoch), t.Format(int64(r.StartedAt)), outcome(t, r)}
	note := ""
	if first.Confidence == "likely" {
		note = t.Yellow("(likely)")
	}
	if first.Trigger != nil {
		if note != "" {
			note += " "
		}
		note += "trigger: " + humanize.Escape(first.Trigger.Summary)
	}
	return append(row, note)
}

// otherRows returns one table row for each cause type that has no known metadata record.
func (b *ByCause) otherRows(t *display.Text) (rows [][]string) {
	for i := range b.Others {
		o := &b.Others[i]
		kind := humanize.Name(o.Kind)
		if o.Kind == Unsettled {
			kind = t.Yellow("not known yet")
		}
		rows = append(rows, []string{kind, countsText(o.Rebalances), shownNames(t, groupsOf(o.Rebalances))})
	}
	return rows
}
