package answer

import (
	"fmt"
	"strconv"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// epochText names a rebalance by its epoch or generation. Polling does not reveal the generation of a classic group.
func epochText(word string, epoch int32) string {
	if epoch == -1 {
		return "new " + word
	}
	return fmt.Sprintf("%s %d", word, epoch)
}

// knownNumber formats a number of g, or returns "-" if polling does not reveal it.
func knownNumber(g *api.Group, n int32) string {
	if g.Polled != nil && n < 0 {
		return "-"
	}
	return strconv.Itoa(int(n))
}

func membersKnown(g *api.Group) bool {
	if g.Polled == nil {
		return g.State != "Unknown" // the group's records are not supported
	}
	return g.Polled.MembersProblem == ""
}

// memberCount formats the number of g's members, or returns "-" if it is unknown.
func memberCount(g *api.Group) string {
	if !membersKnown(g) {
		return "-"
	}
	return strconv.Itoa(len(g.Members))
}

func membersText(g *api.Group) string {
	if !membersKnown(g) {
		return "members not known"
	}
	if g.Classic != nil && g.Classic.Rebalancing != nil { // Members is the last generation
		return humanize.Count(len(g.Classic.Rebalancing.WaitedFor)+len(g.Classic.Rebalancing.Joining), "member")
	}
	return humanize.Count(len(g.Members), "member")
}

// pollLines states when a group was last polled, and which requests failed.
func pollLines(t *display.Text, p *api.GroupPoll) []string {
	lines := []string{"not yet since kraftside started"}
	if p.From != nil {
		lines[0] = t.Format(int64(*p.From))
	}
	for _, problem := range []string{p.MembersProblem, p.OffsetsProblem} {
		if problem != "" {
			lines = append(lines, t.Yellow(humanize.Escape(problem)))
		}
	}
	return lines
}

// offsetEventWhere returns the position of an offset event's first record, or "polled" if it has none.
func offsetEventWhere(e *api.OffsetEvent) string {
	if e.Polled != nil {
		return "polled"
	}
	return recordText(e.ID)
}
