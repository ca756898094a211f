package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

func isKnown(l *api.Lag) bool { return l.AgeMs != nil && l.MinAgeMs != nil && l.Messages != nil }

// colorLag returns text, colored according to the severity of consumer lag l.
func colorLag(t *display.Text, l *api.Lag, text string) string {
	return t.Severity(text, l.Lost > 0, l.State != lag.KeepsUp.String() || l.Ahead != 0)
}

// age formats the time lag for a table cell. If more is true, the value is shown as a lower bound.
func age(l *api.Lag, more bool) string {
	switch {
	case !isKnown(l):
		return "?"
	case more || l.MaxAgeMs == nil:
		return ">=" + humanize.Seconds(*l.AgeMs)
	}
	return humanize.Seconds(*l.AgeMs)
}

var oneWord = strings.NewReplacer(" ", "", "min", "m")

// lagCells returns the time lag and message lag cells of a group's table row. Neither cell contains spaces.
func lagCells(l *api.GroupLag) []string {
	if l == nil {
		return []string{"-", "-"}
	}
	text := oneWord.Replace(age(&l.Lag, l.UnknownPartitions > 0))
	if l.Lost > 0 {
		text += ",DELETED"
	}
	if l.Ahead > 0 {
		text += ",ahead"
	}
	return []string{text, number(l.Messages)}
}

func committedCell(p *api.PartitionLag) string {
	if p.CommittedOffset < 0 {
		return "-"
	}
	return number(&p.CommittedOffset)
}

// alarms returns short labels for the problems in l that are more serious than lag itself.
func alarms(l *api.Lag) (all []string) {
	if l.Lost > 0 {
		all = append(all, fmt.Sprintf("%d DELETED", l.Lost))
	}
	if l.Ahead > 0 {
		all = append(all, fmt.Sprintf("%d offsets past the log end", l.Ahead))
	}
	return all
}

// outlook returns a short, colored description of consumer lag l: its state, when the consumer is expected to catch up
// or lose messages, and any alarms.
func outlook(t *display.Text, l *api.Lag) string {
	parts := []string{wording.LagState(l.State)}
	if l.CatchUpInMs != nil {
		parts[0] += " in " + humanize.Seconds(*l.CatchUpInMs)
	}
	if l.LossInMs != nil && l.Lost == 0 && *l.LossInMs < (24*time.Hour).Milliseconds() {
		parts = append(parts, "may lose messages "+wording.FromNow(*l.LossInMs))
	}
	return colorLag(t, l, strings.Join(append(parts, alarms(l)...), ", "))
}

// partitionLags prints a table of a group's partitions, with the same columns as kafka-consumer-groups.sh.
func partitionLags(t *display.Text, g *api.Group) {
	if g.Lag == nil || len(g.Lag.Partitions) == 0 {
		return
	}
	owners := ownerNames(g)
	rows := [][]string{bold(t, []string{"PARTITION", "COMMITTED", "END", "LAG", "AGE", "MEMBER", "STATE"})}
	for i := range g.Lag.Partitions {
		p := &g.Lag.Partitions[i]
		rows = append(rows, []string{
			humanize.Name(p.Topic) + " " + strconv.Itoa(int(p.Partition)), committedCell(p), number(p.EndOffset),
			number(p.Messages),
			age(&p.Lag, false), ownerCell(owners, p), outlook(t, &p.Lag),
		})
	}
	t.Printf("\n")
	t.Table("", rows)
}

// lagging prints the groups with the highest lag. Without -o wide, it omits the groups whose problems were reported, and
// prints nothing if some problems were not, because a lag that is no problem must not take their place.
func (a *Status) lagging(t *display.Text, reported []api.GroupFinding) {
	omitsProblems := a.Attention != nil && a.Attention.Count > len(reported)
	if a.Lag == nil || omitsProblems && !t.Wide {
		return
	}
	worst := slices.DeleteFunc(slices.Clone(a.Lag.Worst), func(g api.LaggingGroup) bool {
		return !t.Wide && slices.ContainsFunc(reported, func(f api.GroupFinding) bool { return f.Group == g.Group })
	})
	if len(worst) == 0 {
		return
	}
	title := "furthest behind"
	if len(worst) < len(a.Lag.Worst) {
		title = "also behind"
	}
	paragraph(t)
	t.Printf("%s\n", title)
	var rows [][]string
	for i := range worst[:min(len(worst), humanize.MaxListed)] {
		g := &worst[i]
		rows = append(rows, []string{t.Bold(humanize.Name(g.Group)), age(&g.Lag, g.UnknownPartitions > 0),
			humanize.Count(*cmp.Or(g.Messages, new(int64)), "message"), outlook(t, &g.Lag)})
	}
	t.Fit("  ", rows)
}

// lagRows returns the table rows that count the groups in each lag state, worst state first.
func (a *Status) lagRows(t *display.Text) [][]string {
	if a.Lag == nil || len(a.Lag.States) == 0 {
		return nil
	}
	var parts []string
	for _, state := range slices.Backward(lag.States) {
		if n := a.Lag.States[state.String()]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, wording.LagState(state.String())))
		}
	}
	rows := [][]string{{"lag", strings.Join(parts, ", ")}}
	if len(a.NotCurrent) > 0 && (len(parts) > 1 || a.Lag.States[lag.Unknown.String()] == 0) {
		rows[0][1] += lastKnown
	}
	if a.Lag.Incomplete > 0 {
		rows = append(rows, []string{"", t.Yellow("lag is incomplete for " + humanize.Count(a.Lag.Incomplete, "group") +
			": " + humanize.Escape(a.Lag.Problem))})
	}
	return rows
}
