package describe

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// Rebalance returns the lines that the commands and the web UI show about the rebalance. Their wording may change.
func Rebalance(r *api.Rebalance, t *display.Text) wording.RebalanceLines {
	lines := wording.RebalanceLines{Cost: costLines(t, r)}
	if text := membersText(r); text != "" {
		lines.Members = []string{text}
	}
	if r.PolledEpochs > 1 {
		lines.Members = append(lines.Members, wording.PolledEpochs(r.PolledEpochs, r.Type == "classic"))
	}
	if r.CompletedAt == nil && r.SupersededBy == nil {
		lines.Waiting = waitingLines(r)
	}
	return lines
}

// membersText summarizes how the members' assignments changed.
func membersText(r *api.Rebalance) string {
	if r.TargetAt == nil || r.Type == "classic" {
		return ""
	}
	staying, kept := 0, 0
	var slowest *api.RebalanceMember
	for i := range r.Members {
		m := &r.Members[i]
		// A member without a new assignment has left.
		if m.After == nil {
			continue
		}
		staying++
		if m.Before != nil && humanize.Partitions(*m.Before) == humanize.Partitions(*m.After) {
			kept++
		}
		if m.DurationMs != nil && (slowest == nil || *m.DurationMs > *slowest.DurationMs) {
			slowest = m
		}
	}
	var text string
	switch {
	case staying == 0:
		return "no members remain"
	case staying == 1 && kept == 1:
		text = "the only member kept its partitions"
	case staying == 1:
		text = "the only member's assignment changed"
	case staying == 2 && kept == 2:
		text = "both members kept their partitions"
	case kept == staying:
		text = fmt.Sprintf("all %d members kept their partitions", staying)
	default:
		text = fmt.Sprintf("the assignment changed for %d of %d members", staying-kept, staying)
	}
	if slowest != nil && *slowest.DurationMs > 0 {
		text += fmt.Sprintf("; %s was the slowest, at %s", humanize.Name(slowest.MemberID), humanize.Millis(*slowest.DurationMs))
		if len(slowest.WaitedFor) > 0 {
			w := &slowest.WaitedFor[0]
			text += fmt.Sprintf(", which includes waiting for %s to revoke %s", memberText(r, w.MemberID),
				assignmentText(r, w.Partitions))
		}
	}
	return text
}

// waitingLines returns the lines that list the members that an unfinished rebalance is waiting for.
func waitingLines(r *api.Rebalance) []string {
	if r.TargetAt == nil {
		return []string{"for a target assignment"}
	}
	done, staying, total := 0, 0, 0
	var lines []string
	add := func(line func() string) { // memberText searches all members, so only the listed lines are built
		if total++; total <= humanize.MaxListed {
			lines = append(lines, line())
		}
	}
	for i := range r.Members {
		m := &r.Members[i]
		switch {
		case m.After == nil:
			continue
		case m.ReconciledAt != nil:
			done++
		case len(m.WaitedFor) > 0:
			for _, w := range m.WaitedFor {
				add(func() string {
					return fmt.Sprintf("for %s to revoke %s, which will go to %s",
						memberText(r, w.MemberID), assignmentText(r, w.Partitions), humanize.Name(m.MemberID))
				})
			}
		}
		staying++
	}
	if len(lines) == 0 {
		for i := range r.Members {
			if m := &r.Members[i]; m.After != nil && m.ReconciledAt == nil {
				add(func() string { return "for " + memberText(r, m.MemberID) })
			}
		}
	}
	if more := total - humanize.MaxListed; more > 0 {
		lines = append(lines, "for "+humanize.Count(more, "other"))
	}
	if len(lines) > 0 {
		lines[len(lines)-1] += fmt.Sprintf("; %d of %d members have finished", done, staying)
	}
	return lines
}

// memberText names a member with its client id and host.
func memberText(r *api.Rebalance, id string) string {
	for i := range r.Members {
		m := &r.Members[i]
		if m.MemberID != id {
			continue
		}
		var known []string
		if m.ClientID != "" && !strings.HasPrefix(id, m.ClientID) { // a classic member id starts with the client id
			known = append(known, "client "+humanize.Name(m.ClientID))
		}
		if strings.Trim(m.ClientHost, "/") != "" {
			known = append(known, "host "+humanize.Host(m.ClientHost))
		}
		if len(known) > 0 {
			return fmt.Sprintf("%s (%s)", humanize.Name(id), strings.Join(known, ", "))
		}
	}
	return humanize.Name(id)
}

// assignmentText lists partitions, or the tasks of a streams group.
func assignmentText(r *api.Rebalance, a api.Assignment) string {
	if r.Type == "streams" {
		return humanize.Tasks(a)
	}
	named := make(api.Assignment, len(a))
	for topic, partitions := range a {
		name := cmp.Or(r.FormerTopics[topic], topic)
		named[name] = append(named[name], partitions...)
	}
	return humanize.Partitions(named)
}
