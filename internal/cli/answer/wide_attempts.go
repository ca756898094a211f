package answer

import (
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// attempts prints the members that have owned the stalled partitions since the onset. c may be nil.
func attempts(t *display.Text, c *api.Comparison) {
	if c == nil || len(c.Attempts) == 0 {
		return
	}
	members := make([]wording.GroupMember, len(c.Attempts))
	for i, a := range c.Attempts {
		members[i] = wording.GroupMember{ID: a.MemberID, InstanceID: a.InstanceID, ClientID: a.ClientID, Host: a.Host}
	}
	var rows [][]string
	for i, name := range wording.MembersInBrief(members...) {
		a, from := &c.Attempts[i], "-"
		if a.From != nil {
			from = t.TimeOfDay(int64(*a.From))
		}
		rows = append(rows, []string{name, from, lastedText(t, a), humanize.Name(a.AdvancedElsewhere)})
		if i == 0 && c.OmittedAttempts > 0 {
			rows = append(rows, []string{"(" + humanize.Count(c.OmittedAttempts, "more attempt") + ")"})
		}
	}
	columns := []string{"Member", "Assigned", "Owned for", "Advanced elsewhere"}
	document.Print(t, api.Section{Title: "Attempts", Table: &api.Table{Columns: columns, Rows: rows}})
}

func lastedText(t *display.Text, a *api.Attempt) string {
	switch {
	case a.Until != nil && a.From != nil:
		return humanize.Millis(int64(*a.Until - *a.From))
	case a.Until != nil:
		return "until " + t.TimeOfDay(int64(*a.Until))
	case a.From != nil && t.Elapsed(int64(*a.From)) != "":
		return t.Elapsed(int64(*a.From)) + " so far"
	}
	return "still a member"
}
