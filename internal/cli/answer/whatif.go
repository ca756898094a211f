package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/web/api"
)

// Whatif is the predicted effect of a planned change on partitions and groups.
type Whatif struct {
	// Safety and Copying are as in api.Whatif.
	Safety  *api.Safety  `json:"safety"`
	Copying *api.Copying `json:"copying,omitempty"`
	api.Harm
	// DeletedTopics is as in api.Whatif.
	DeletedTopics []api.DeletedTopic `json:"deletedTopics,omitempty"`
	Groups        []api.Prediction   `json:"groups"` // the affected groups, by id
	// Unaffected counts all other groups. They do not rebalance, but an outage can affect them.
	Unaffected int `json:"unaffected"`
	Scope
}

// NewWhatif wraps a plan's prediction for printing. files is true if the prediction was made from log files instead of by sidecars.
func NewWhatif(a *api.Whatif[api.Prediction], files bool) *Whatif {
	w := &Whatif{
		Safety: a.Safety, Copying: a.Copying, Groups: a.Groups, Harm: a.Harm, DeletedTopics: a.DeletedTopics,
		Scope: NewScope(&a.Completeness, files),
	}
	// Each server only counts the groups that it knows.
	for i := range w.Outages {
		w.Outages[i].Summary = safety.OutageSummary(&w.Outages[i], a.Examined, !w.Partial())
	}
	for _, e := range a.Examined {
		w.Unaffected += e.Groups
	}
	w.Unaffected = max(w.Unaffected-len(w.Groups), 0)
	return w
}

func (w *Whatif) bumps() bool {
	return slices.ContainsFunc(w.Groups, func(p api.Prediction) bool { return p.Bump != string(whatif.No) })
}

// of returns the groups whose predicted outcome equals the bump argument, excluding Kafka Streams applications that
// will shut down.
func (w *Whatif) of(bump whatif.Bump) (groups []*api.Prediction) {
	for i := range w.Groups {
		if w.Groups[i].Bump == string(bump) && !w.Groups[i].Ends {
			groups = append(groups, &w.Groups[i])
		}
	}
	return groups
}

// Text prints the verdict, and then the groups that rebalance.
func (w *Whatif) Text(t *display.Text) {
	noun := "group"
	if w.Partial() {
		noun = "known group"
	}
	total := humanize.Count(len(w.Groups)+w.Unaffected, noun)
	none := "none of " + total
	if len(w.Groups)+w.Unaffected < 2 {
		none = "no " + noun
	}
	w.verdict(t)
	if t.Wide {
		w.harmInFull(t)
	}
	switch certain, likely := w.of(whatif.Certain), w.of(whatif.Likely); {
	case len(likely) > 0:
		blankLine(t)
		t.Printf("%s\n", t.Bold(fmt.Sprintf("%d of %s will probably rebalance:", len(certain)+len(likely), total)))
		t.Table("  ", predictionRows(t, append(certain, likely...)))
	case len(certain) > 0:
		blankLine(t)
		t.Printf("%s\n", t.Bold(fmt.Sprintf("%d of %s will rebalance:", len(certain), total)))
		t.Table("  ", predictionRows(t, certain))
	case slices.ContainsFunc(w.Groups, func(p api.Prediction) bool { return p.Ends }): // there is no need to say that no other group rebalances
	case w.bumps():
		blankLine(t)
		t.Printf("%s\n", t.Bold(none+" is certain to rebalance"))
	default:
		blankLine(t)
		t.Printf("%s\n", t.Bold(none+" will rebalance"))
	}
	w.possible(t)
	w.possibleClassic(t)
	if later := w.of(whatif.AtNextEvent); len(later) > 0 {
		t.Printf("\n%s\n", t.Yellow(fmt.Sprintf("%s later, when their topics next change or their coordinator moves:",
			humanize.Plural(len(later), "group will rebalance", "groups will rebalance"))))
		t.Table("  ", predictionRows(t, later))
	}
	if not := w.of(whatif.No); len(not) > 0 {
		t.Printf("\n%s, although the plan changes their topics:\n",
			humanize.Plural(len(not), "group will not rebalance", "groups will not rebalance"))
		t.Table("  ", predictionRows(t, not))
	}
}

// possible prints the groups that may or may not rebalance, depending on the timing of heartbeats. If many of these
// groups end up with an unchanged hash, they are summarized instead of listed.
func (w *Whatif) possible(t *display.Text) {
	groups := slices.DeleteFunc(w.of(whatif.IfHeartbeatFallsInside), isClassic)
	var back []*api.Prediction
	if !t.Wide {
		back = slices.DeleteFunc(slices.Clone(groups), func(p *api.Prediction) bool { return !endsAsItBegan(p) })
	}
	if len(back) > humanize.MaxListed {
		groups = slices.DeleteFunc(groups, endsAsItBegan)
	} else {
		back = nil
	}
	if len(groups) > 0 {
		t.Printf("\n%s may rebalance, depending on the timing of heartbeats:\n", humanize.Count(len(groups), "group"))
		t.Table("  ", predictionRows(t, groups))
	}
	if len(back) == 0 {
		return
	}
	most := 0
	var names []string
	for _, p := range back {
		most, names = max(most, p.Bumps.Max), append(names, p.Group)
	}
	t.Printf("\n%d groups consume a topic in the plan. Their final hash is unchanged, but they rebalance %s if members send heartbeats during the change:\n  %s\n",
		len(back), times(api.Bumps{Max: most}), firstNames(names))
}

// possibleClassic prints the classic groups that may rebalance. In a classic group, the clients make that decision.
func (w *Whatif) possibleClassic(t *display.Text) {
	groups := slices.DeleteFunc(w.of(whatif.IfHeartbeatFallsInside), func(p *api.Prediction) bool { return !isClassic(p) })
	if len(groups) > 0 {
		t.Printf("\n%s may rebalance, depending on the clients:\n", humanize.Count(len(groups), "classic group"))
		t.Table("  ", predictionRows(t, groups))
	}
}

func isClassic(p *api.Prediction) bool { return p.Type == "classic" }

func endsAsItBegan(p *api.Prediction) bool {
	return p.Final.Before != nil && p.Final.After != nil && *p.Final.Before == *p.Final.After
}

// predictionRows returns one table row per group, plus a row for each of the group's rebalance reasons after the first.
func predictionRows(t *display.Text, groups []*api.Prediction) (rows [][]string) {
	for _, p := range groups {
		why := p.Why
		if !t.Wide && len(why) > maxReasons {
			why = append(slices.Clone(why[:maxReasons]), fmt.Sprintf("and %s", humanize.Count(len(p.Why)-maxReasons, "more reason")))
		}
		row := []string{humanize.Name(p.Group), p.Type, times(p.Bumps), outcomeText(p), ""}
		for i, line := range why {
			if i > 0 {
				row = []string{"", "", "", "", ""}
			}
			row[4] = humanize.Escape(line)
			rows = append(rows, row)
		}
		if len(why) == 0 {
			rows = append(rows, row)
		}
		if t.Wide {
			rows = append(rows, stepRows(p)...)
		}
	}
	return rows
}

// maxReasons is how many reasons are listed per group without -o wide.
const maxReasons = 3

// stepRows returns table rows for a group's predicted intermediate hashes and the partitions that move.
func stepRows(p *api.Prediction) (rows [][]string) {
	if p.Final.Reason != nil {
		rows = append(rows, []string{"", "", "", "", humanize.Escape(*p.Final.Reason)})
	}
	for _, s := range p.Steps {
		rows = append(rows, []string{"", "", "", number(s.Hash), "after " + humanize.Escape(s.After)})
	}
	if p.Moves != nil {
		for _, m := range p.Moves.List {
			rows = append(rows, []string{"", "", "", "", fmt.Sprintf("%s moves from %s to %s", humanize.Partition(m.Topic, m.Partition),
				humanize.Name(m.From), humanize.Name(m.To))})
		}
	}
	return rows
}

// times returns a phrase for the predicted number of rebalances.
func times(b api.Bumps) string {
	switch {
	case b.Max == 0:
		return "never"
	case b.Min == 0 && b.Max == 1:
		return "at most once"
	case b.Min == 0 && b.Max == 2:
		return "up to twice"
	case b.Min == 0:
		return fmt.Sprintf("up to %d times", b.Max)
	case b.Min == b.Max && b.Max == 1:
		return "once"
	case b.Min == b.Max && b.Max == 2:
		return "twice"
	case b.Min == b.Max:
		return fmt.Sprintf("%d times", b.Max)
	}
	return fmt.Sprintf("%d–%d times", b.Min, b.Max)
}

// movesText describes how a group's partitions are predicted to move. For a classic group, the moves are only likely,
// because a client computes the assignment.
func movesText(p *api.Prediction) string {
	m, one, likely := p.Moves, "partition", ""
	if p.Type == "streams" {
		one = "task"
	}
	if p.Type == "classic" {
		likely = " (likely)"
	}
	stop := fmt.Sprintf("%d of %s", m.StoppedMembers, humanize.Plural(p.Members, "member pauses", "members pause"))
	switch {
	case m.Moved > 0:
		return fmt.Sprintf("%d of %s, %s%s", m.Moved, humanize.Plural(m.Partitions, one+" moves", one+"s move"), stop, likely)
	case m.StoppedMembers > 0:
		return "no " + one + " moves, " + stop + likely
	case m.Gone > 0:
		return "no other " + one + " moves" + likely
	}
	return "no member loses a " + one + likely
}

// outcomeText describes the predicted partition moves or, if they are unknown, what will happen to the group's metadata
// hash.
func outcomeText(p *api.Prediction) string {
	if p.Moves != nil {
		return movesText(p)
	}
	switch f := &p.Final; {
	case p.Bump == string(whatif.No), p.Type == "classic": // a classic group has no hash
		return "-"
	case f.After == nil && f.Before == nil:
		return "final hash not known"
	case f.After == nil && (p.Bump == string(whatif.Certain) || p.Bump == string(whatif.Likely)):
		return "hash changes, value not known yet"
	case f.After == nil:
		return "hash may change"
	case endsAsItBegan(p):
		return "final hash unchanged"
	}
	return "hash changes"
}
