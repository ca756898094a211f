package answer

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// members prints a table of a group's members.
func members(t *display.Text, g *api.Group) {
	if len(g.Members) == 0 {
		return
	}
	head := []string{"MEMBER", "CLIENT", "HOST", "EPOCH"}
	if t.Wide {
		head = append(head, "INSTANCE", "RACK", "SUBSCRIBED")
	}
	rows := [][]string{bold(t, append(head, "STATE", "ASSIGNMENT"))}
	for i := range g.Members {
		rows = append(rows, memberRow(t, g, &g.Members[i]))
	}
	t.Printf("\n")
	t.Table("", rows)
}

func memberRow(t *display.Text, g *api.Group, m *api.Member) []string {
	epoch := strconv.Itoa(int(m.MemberEpoch))
	if g.Type == "classic" {
		epoch = knownNumber(g, m.MemberEpoch)
	}
	if m.MemberEpoch != g.Epoch {
		epoch = t.Yellow(epoch)
	}
	row := []string{humanize.Name(m.MemberID), humanize.Name(m.ClientID), humanize.Host(m.ClientHost), epoch}
	if t.Wide {
		row = append(row, optional(m.InstanceID), optional(m.RackID),
			wording.Subscription(m.SubscribedTopics, m.SubscribedRegex))
	}
	return append(row, memberState(t, m), assignmentText(m))
}

func optional(s *string) string {
	if s == nil {
		return "-"
	}
	return humanize.Name(*s)
}

func memberState(t *display.Text, m *api.Member) string {
	switch {
	case m.State == nil:
		return "-"
	case *m.State == "STABLE":
		return *m.State
	}
	return t.Yellow(humanize.Name(*m.State))
}

// assignmentText describes a member's assignment and, if it differs, its target assignment.
func assignmentText(m *api.Member) string {
	has, target := "", ""
	if m.Streams != nil {
		has, target = tasks(&m.Streams.Assigned), tasks(&m.Streams.Target)
	} else {
		has = humanize.Partitions(m.Assigned)
		target = has
		if m.Target != nil {
			target = humanize.Partitions(*m.Target)
		}
	}
	if c := m.Classic; c != nil {
		return orDash(strings.Join(clientAssignments(has, c), "; "))
	}
	if target != has {
		return orDash(has) + "  ->  " + orDash(target)
	}
	return orDash(has)
}

// clientAssignments returns the phrases that describe a classic member's assignment. The first phrase is the has
// argument, unless that is empty. The rest list the member's Kafka Connect connectors and its Kafka Streams standby or
// warm-up tasks.
func clientAssignments(has string, c *api.ClassicClient) (parts []string) {
	if has != "" {
		parts = append(parts, has)
	}
	if len(c.Connectors) > 0 {
		parts = append(parts, "runs connector "+names(c.Connectors))
	}
	if len(c.StandbyTasks) > 0 {
		parts = append(parts, "standby or warm-up "+humanize.Tasks(c.StandbyTasks))
	}
	return parts
}

func tasks(t *api.Tasks) string {
	var parts []string
	for _, kind := range []struct {
		name  string
		tasks api.Assignment
	}{{"active", t.Active}, {"standby", t.Standby}, {"warmup", t.Warmup}} {
		if len(kind.tasks) > 0 {
			parts = append(parts, kind.name+" "+humanize.Tasks(kind.tasks))
		}
	}
	return strings.Join(parts, "; ")
}
