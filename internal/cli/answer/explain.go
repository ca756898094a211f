package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Explanation is the output of `explain`: a group's problems, and its rebalances with their causes.
type Explanation struct {
	Group string `json:"group"`
	// Answer is what the default text shows. It is absent with --at or --until.
	Answer     *api.Answer     `json:"answer,omitempty"`
	Rebalances []api.Rebalance `json:"rebalances"` // newest first
	Episodes   []api.Episode   `json:"episodes"`   // the episodes of the rebalances, newest first
	Gaps       []api.Gap       `json:"gaps"`
	Scope
	// Diagnosis lists what is wrong with the group now. It is absent if the group no longer exists.
	Diagnosis *api.Diagnosis `json:"diagnosis,omitempty"`
	// Incidents lists the group's open and past incidents, newest first.
	Incidents []api.Incident `json:"incidents,omitempty"`
	// BrokerLog holds the latest lines about the group. It is absent if no broker's application log was read.
	BrokerLog *api.BrokerLog `json:"brokerLog,omitempty"`
	// ClientLog holds what the application's logs and thread dumps say. It is absent without --client-log.
	ClientLog *applog.Report `json:"clientLog,omitempty"`
	// LogOnly is set if no cluster could be queried, so that only Answer and ClientLog say anything. Group is then empty if neither the
	// user nor the log names one.
	LogOnly bool `json:"logOnly,omitempty"`
	// Workload holds what Kubernetes says. It is absent without --pods.
	Workload *workload.Report `json:"workload,omitempty"`
	// Past is set instead of Diagnosis with --at or --until.
	Past *Past `json:"past,omitempty"`
	// Now is the current state of the group, or nil if the group no longer exists.
	Now *api.Group `json:"-"`
	// Unanswered means that Now is nil only because no sidecar reported the group.
	Unanswered bool `json:"-"`
	// Selection says which rebalances were requested, as in "in the last 1 h". It is empty for the most recent ones.
	Selection string `json:"-"`
	// Selected is set if the user asked for particular rebalances, so that the headline must describe the newest of them.
	Selected bool `json:"-"`
	// Detailed is set if the user gave a flag that selects rebalances, so that the text has all details instead of the answer.
	Detailed bool `json:"-"`
	// HasOwnLog is set if the user supplied a broker's log, and therefore expects to see its lines.
	HasOwnLog bool `json:"-"`
	// Labels holds the labels that groups.rules gives the group.
	Labels map[string]string `json:"labels,omitempty"`

	// quoteReplacesSuspects keeps a shortened answer from bringing them back.
	quoteReplacesSuspects bool
}

// SetGroup sets the group's current state, which may be nil. The rebalances must have been set.
func (e *Explanation) SetGroup(g *api.Group) {
	if e.Now = g; g != nil {
		e.Diagnosis, e.Labels = g.Diagnosis, g.Labels
		describe.OmitTuningAdvice(e.Diagnosis, e.Episodes, e.Rebalances)
	}
}

// Warn implements Qualified. The answer names an outage that keeps the data from being current, which says more.
func (e *Explanation) Warn(t *display.Text) {
	isOutage := func(u api.UncheckedCondition) bool { return u.Condition == shortanswer.DuringOutage }
	if t.Wide || e.Diagnosis == nil || !slices.ContainsFunc(e.Diagnosis.UncheckedConditions, isOutage) {
		e.Scope.Warn(t)
	}
}

// Text prints the answer, or the details if they were requested.
func (e *Explanation) Text(t *display.Text) {
	if e.LogOnly && t.Wide {
		e.printParts(t, e.Answer)
		e.clientLog(t)
		return
	}
	if e.Answer == nil || e.Detailed {
		e.details(t)
		return
	}
	if t.Wide {
		e.evidence(t)
		return
	}
	if e.short(t); e.HasOwnLog {
		e.brokerLog(t)
	}
}

// details prints the headline, the current findings, and then the incidents and rebalances, newest first.
func (e *Explanation) details(t *display.Text) {
	t.Names = e.podNames()
	if e.Past != nil {
		e.past(t)
	} else {
		e.present(t)
	}
	t.Names = nil // quotes stay as they are
	e.workload(t)
	e.clientLog(t)
	t.Names = e.podNames()
	e.history(t)
}

// history prints the incidents and the rebalances, newest first.
func (e *Explanation) history(t *display.Text) {
	defer e.historyNote(t)
	e.incidents(t)
	if len(e.Rebalances) == 0 {
		t.Printf("\nno rebalances are known %s\n", cmp.Or(e.Selection, "for this group"))
	}
	for i := range e.Rebalances {
		r := &e.Rebalances[i]
		if s := e.episodeAt(i); s != nil {
			episode(t, s, epochWord(r))
		}
		head := rebalanceHead(t, r)
		if isLater := e.Past != nil && r.StartedAt > e.Past.Until && r.Polled == nil; isLater {
			head += "   (later)"
		}
		t.Printf("\n%s\n", head)
		facts := rows(rebalanceFacts(t, r))
		facts.add("pod", e.Workload.Exits(r)...)
		t.Table("  ", facts)
	}
	for _, g := range e.Gaps {
		t.Printf("\n%s\n", gapText(t, &g))
	}
	e.brokerLog(t)
	if e.PolledMetadata != nil && e.Now != nil && e.Now.Polled == nil { // a polled group's first line says that it is polled
		t.Printf("\n%s\n", t.Dim("the metadata is polled, so brief changes can be missed; kraftside status says why"))
	}
}

// present prints the headline and the current findings.
func (e *Explanation) present(t *display.Text) {
	var newest *api.Episode
	if len(e.Episodes) > 0 {
		newest = &e.Episodes[0]
	}
	summarize := describe.Headline
	if e.Selected && newest != nil {
		summarize = describe.EpisodeHeadline
	}
	line := summarize(t.Clock, e.Group, newest, e.Now, e.Unanswered)
	if e.concernInLog() != "" && e.Answer != nil { // that headline may call the group healthy
		line = e.Answer.What
	}
	if line = describe.WithRecentIncident(line, t.Clock, e.Incidents); line != "" {
		t.Printf("%s\n\n", line)
	}
	if e.Now != nil {
		t.Printf("%s   %s\n", t.Bold(humanize.Name(e.Group)), strings.Join(headCells(t, e.Now), "   "))
		var found rows
		if len(e.Labels) > 0 {
			found.add("labels", labelsText(e.Labels))
		}
		found.add("rules", ruleLines(e.Now)...)
		t.Fit("  ", append(found, findingRows(describe.Group(e.Now, t).Findings)...))
	} else if e.Unanswered {
		t.Printf("%s   current state not known\n", t.Bold(humanize.Name(e.Group)))
	} else {
		t.Printf("%s   the group no longer exists\n", t.Bold(humanize.Name(e.Group)))
	}
}

func gapText(t *display.Text, g *api.Gap) string {
	word := epochWord(&api.Rebalance{Type: g.Type})
	text := fmt.Sprintf("%ss %d to %d", word, g.FromEpoch, g.ToEpoch)
	verb := "were"
	if g.FromEpoch == g.ToEpoch {
		text, verb = fmt.Sprintf("%s %d", word, g.FromEpoch), "was"
	}
	if g.Group != "" {
		text += " of " + humanize.Name(g.Group)
	}
	return t.Yellow(text + " " + verb + " not observed")
}

// headCells returns a group's type, coordinator, epoch and state.
func headCells(t *display.Text, g *api.Group) []string {
	coordinator := "no coordinator"
	if g.Coordinator != nil {
		coordinator = "coordinator: " + broker(g.Coordinator)
	} else if withoutMetadata(g.NotCurrent) || g.OffsetsPartition < 0 {
		coordinator = "coordinator: not known yet"
	} else if g.ReadAt.MetadataOffset == nil {
		coordinator = "coordinator: unknown"
	}
	cells := []string{humanize.Name(g.Type) + " group", coordinator}
	if g.Polled == nil || g.Epoch >= 0 {
		cells = append(cells, fmt.Sprint("epoch ", g.Epoch))
	}
	members := state(t, g.State) + ", " + membersText(g)
	if g.Polled != nil {
		return append(cells, members+" (polled)")
	}
	return append(cells, members+generationText(t, g))
}

// generationText returns a note on how recent a classic group's state is. __consumer_offsets records only completed
// generations, and does not show that members are waiting for the next one.
func generationText(t *display.Text, g *api.Group) string {
	if g.Classic == nil || g.Classic.GenerationAt == nil || g.Classic.Rebalancing != nil {
		return ""
	}
	return " as of " + t.Second(int64(*g.Classic.GenerationAt))
}

// epochWord returns Kafka's term for the counter that r increments: "generation" for a classic group, and "epoch"
// otherwise.
func epochWord(r *api.Rebalance) string {
	if r.Type == "classic" {
		return "generation"
	}
	return "epoch"
}

func rebalanceHead(t *display.Text, r *api.Rebalance) string {
	at := withAge(t, t.Format(int64(r.StartedAt)), r.StartedAt)
	if r.Polled != nil {
		at = polledText(t, r.Polled)
	}
	line := fmt.Sprintf("%s   %s", t.Bold(epochText(epochWord(r), r.Epoch)), at)
	if text := outcome(t, r); text != "" {
		line += "   " + text
	}
	if r.TargetAt == nil || r.RecordsMissing {
		return line
	}
	return line + "   " + movedText(r.Moved, r.ProtocolType)
}

func movedText(n int, protocolType string) string {
	return wording.Movable(n, protocolType) + " moved"
}

// outcome returns a phrase with a rebalance's duration, or stating that it was superseded or is still in progress. It
// returns "" if the duration is unknown. For a classic group, only the coordinator knows the duration.
func outcome(t *display.Text, r *api.Rebalance) string {
	switch {
	case r.RecordsMissing && (r.SupersededBy != nil || r.CompletedAt != nil):
		return t.Yellow("duration unknown (records are missing)")
	case r.SupersededBy != nil:
		return fmt.Sprintf("superseded by %s %d", epochWord(r), *r.SupersededBy)
	case r.CompletedAt == nil:
		return t.Yellow(openText(t, r.StartedAt))
	case r.DurationMs == nil:
		return ""
	}
	return wording.Took(*r.DurationMs, r.DurationPartial)
}

func openText(t *display.Text, startedAt api.Time) string {
	if lasted := t.Elapsed(int64(startedAt)); lasted != "" {
		return "in progress for " + lasted
	}
	return "in progress"
}

// rows is a list of table rows, arranged in blocks. The first row of each block starts with a label.
type rows [][]string

func (r *rows) add(label string, lines ...string) {
	for i, line := range lines {
		if i > 0 {
			label = ""
		}
		*r = append(*r, []string{label, line})
	}
}

func rebalanceFacts(t *display.Text, r *api.Rebalance) [][]string {
	var out rows
	lines := describe.Rebalance(r, t)
	out.add("waiting", lines.Waiting...)
	if !r.Settled {
		out.add("why", t.Yellow("not known yet: waiting for the metadata log"))
	}
	for i := 0; i < len(r.Causes); {
		alike := leadingSameChange(r.Causes[i:])
		label := "why"
		if i > 0 {
			label = "and"
		}
		out.add(label, causeLines(t, alike)...)
		if advice := alike[0].Advice; advice != nil {
			out.add("fix", humanize.Escape(*advice))
		}
		if trigger := alike[0].Trigger; trigger != nil {
			out.add("trigger", triggerLines(t, trigger)...)
		}
		i += len(alike)
	}
	if r.MoreCauses > 0 {
		out.add("and", humanize.Count(r.MoreCauses, "more cause"))
	}
	if h := r.Hash; h != nil {
		out.add("hash", hashText(h))
	}
	out.add("members", lines.Members...)
	out.add("cost", lines.Cost...)
	if r.TraceID != nil {
		out.add("trace", humanize.Name(*r.TraceID))
	}
	return out
}

// leadingSameChange returns the leading elements of causes that all describe the same change, each for a different
// partition.
func leadingSameChange(causes []api.Cause) []api.Cause {
	n := 1
	for n < len(causes) && sameChange(&causes[0], &causes[n]) {
		n++
	}
	return causes[:n]
}

// sameChange reports whether causes a and b describe the same change to different partitions of a topic. They do if
// they cite the same broker registrations, and either both or neither cite a reassignment. Metadata evidence is a
// registration if it has a detail, and a reassignment otherwise.
func sameChange(a, b *api.Cause) bool {
	if a.Partition == nil || b.Partition == nil || a.Kind != b.Kind || optional(a.Topic) != optional(b.Topic) {
		return false
	}
	origin := func(c *api.Cause) (registrations []kafka.Offset, reassigned bool) {
		for _, e := range c.Evidence {
			if e.Log == "metadata" && e.Detail != nil {
				registrations = append(registrations, offsetOf(&e))
			}
			reassigned = reassigned || e.Log == "metadata" && e.Detail == nil
		}
		return registrations, reassigned
	}
	registeredA, reassignedA := origin(a)
	registeredB, reassignedB := origin(b)
	return reassignedA == reassignedB && slices.Equal(registeredA, registeredB)
}

// causeLines returns the output lines for a cause: its summary, what changed, and the evidence.
func causeLines(t *display.Text, causes []api.Cause) []string {
	first := &causes[0]
	summary := humanize.Escape(first.Summary)
	if first.Confidence == "likely" {
		summary += " " + t.Yellow("(likely)")
	}
	lines := []string{summary}
	if first.Reason != nil {
		lines = append(lines, "  "+humanize.Escape(*first.Reason))
	}
	for i := range causes[:min(len(causes), humanize.MaxListed)] {
		if change := changeText(&causes[i]); change != "" {
			lines = append(lines, "  "+change)
		}
	}
	if more := len(causes) - humanize.MaxListed; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %s", humanize.Count(more, "more partition")))
	}
	return append(lines, evidenceLines(t, first.Evidence)...)
}

func changeText(c *api.Cause) string {
	if len(c.Before)+len(c.After) == 0 || c.Kind == "metadata" && c.Partition == nil {
		return "" // the summary already says it
	}
	change := orDash(firstNames(c.Before)) + "  ->  " + orDash(firstNames(c.After))
	if c.Partition != nil {
		return fmt.Sprintf("partition %d   %s", *c.Partition, change)
	}
	return change
}

// maxRecords is how many records of a cause are listed without -o wide.
const maxRecords = 3

// evidenceLines returns a line for each metadata log record and broker log line in all, or for the first record if all has
// neither. With -o wide, it lists every record.
func evidenceLines(t *display.Text, all []api.Evidence) (lines []string) {
	shown := slices.Clone(all)
	if !t.Wide {
		shown = slices.DeleteFunc(shown, func(e api.Evidence) bool { return e.Log != "metadata" && e.Log != "broker" })
		if len(shown) == 0 {
			shown = all[:min(len(all), 1)]
		}
	}
	shown = slices.CompactFunc(shown, func(a, b api.Evidence) bool {
		return a.Polled != nil && b.Polled != nil && *a.Polled == *b.Polled
	})
	for i := range shown {
		if i == maxRecords && !t.Wide {
			lines = append(lines, t.Dim(fmt.Sprintf("and %s", humanize.Count(len(shown)-i, "more record"))))
			break
		}
		lines = append(lines, t.Dim(evidenceText(t, &shown[i])))
	}
	return lines
}

// polledText describes when a polled change happened.
func polledText(t *display.Text, p *api.Polled) string {
	return fmt.Sprintf("polled, between %s and %s", t.Format(int64(p.From)), t.Format(int64(p.Until)))
}

func evidenceText(t *display.Text, e *api.Evidence) string {
	if e.Polled != nil {
		return polledText(t, e.Polled)
	}
	if e.Log == "broker" && e.Timestamp != nil {
		return "broker log, " + t.Format(int64(*e.Timestamp)) + ": " + optional(e.Detail)
	}
	s := fmt.Sprintf("%s, %s offset %d", humanize.Name(e.Record), humanize.Name(e.Log), e.Offset)
	if e.Timestamp != nil {
		s += ", " + t.Format(int64(*e.Timestamp))
	}
	return s
}

func triggerLines(t *display.Text, trigger *api.Trigger) []string {
	return append([]string{humanize.Escape(trigger.Summary)}, evidenceLines(t, trigger.Evidence)...)
}

func hashText(h *api.HashChange) string {
	before := "none"
	if h.Before != nil {
		before = number(h.Before)
	}
	text := fmt.Sprintf("%s  ->  %s", before, number(&h.After))
	if h.Before != nil && *h.Before == h.After {
		text = number(&h.After) + ", unchanged"
	}
	switch {
	case h.Computed == nil:
		return text
	case *h.Computed == h.After:
		return text + " (verified)"
	case *h.Computed == 0 && h.Verdict == string(topichash.Unknown): // the metadata has none of the topics
		return text + " (not verified)"
	}
	text += fmt.Sprintf(" (kraftside computes %s: %s", number(h.Computed), humanize.Name(h.Verdict))
	if h.Reason != nil {
		text += ", " + humanize.Name(*h.Reason)
	}
	return text + ")"
}
