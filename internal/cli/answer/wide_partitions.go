package answer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// A large group's table has maxPartitionRows rows, of which minUnaffectedRows are reserved for partitions to compare with.
const maxPartitionRows, minUnaffectedRows = 12, 3

// partitionEvidence prints each partition's commits and traffic. lead is the group's problem, or nil.
func partitionEvidence(t *display.Text, g *api.Group, lead *api.Finding) {
	if g.Lag == nil || len(g.Lag.Partitions) == 0 {
		return
	}
	shown, omitsAffected := comparedPartitions(g.Lag.Partitions, lead)
	owners := ownerNames(g)
	rows := [][]string{bold(t, []string{"PARTITION", "OWNER", "LEADER", "COMMITTED", "AT", "LAG", "WRITE/S", "READ/S", "STATE"})}
	for i := range shown {
		p := &shown[i]
		committedAt, writes, reads := "-", "-", "-"
		if p.CommittedAt != nil {
			committedAt = t.TimeOfDay(int64(*p.CommittedAt))
		}
		if p.CommittedAt != nil && (g.Polled != nil || g.Type == "share") { // that is when a poll first saw the offset
			committedAt = "<=" + committedAt
		}
		// A rate that has not been measured yet is 0 too.
		if p.WriteRate > 0 {
			writes = wording.Rate(p.WriteRate)
		}
		if p.ReadRate > 0 || p.State == lag.Stalled.String() {
			reads = wording.Rate(p.ReadRate)
		}
		rows = append(rows, []string{
			humanize.Partition(p.Topic, p.Partition), ownerCell(owners, p), number(p.Leader), committedCell(p), committedAt,
			number(p.Messages), writes, reads, outlook(t, &p.Lag),
		})
	}
	t.Printf("\n%s\n", t.Bold("Partitions"))
	t.Table("  ", rows)
	if more := len(g.Lag.Partitions) - len(shown); more > 0 {
		which := humanize.Count(more, "more partition")
		if omitsAffected > 0 {
			which += ", including " + humanize.Plural(omitsAffected, "that is affected", "that are affected")
		}
		t.Printf("  and %s: kraftside groups %s\n", which, humanize.ShellWord(g.Group))
	}
	for _, note := range describe.Group(g, t).PartitionNotes {
		t.Printf("  %s\n", note)
	}
}

// comparedPartitions returns all partitions of a small group. Of a large one, it returns the affected partitions and then the others,
// each by descending lag, and counts the affected ones that it omits.
func comparedPartitions(all []api.PartitionLag, lead *api.Finding) (shown []api.PartitionLag, omitsAffected int) {
	if len(all) <= maxPartitionRows {
		return all, 0
	}
	var affected, others []api.PartitionLag
	byLag := func(p, q api.PartitionLag) int { return merge.OlderFirst(&p.Lag, &q.Lag) }
	for _, p := range slices.SortedStableFunc(slices.Values(all), byLag) {
		if lead != nil && slices.Contains(lead.Partitions[p.Topic], p.Partition) {
			affected = append(affected, p)
		} else {
			others = append(others, p)
		}
	}
	n := min(len(affected), maxPartitionRows-min(len(others), minUnaffectedRows))
	return slices.Concat(affected[:n], others[:maxPartitionRows-n]), len(affected) - n
}

// ownerNames maps the IDs of a group's members to short names that tell them apart.
func ownerNames(g *api.Group) map[string]string {
	all := make([]wording.GroupMember, len(g.Members))
	for i := range g.Members {
		m := &g.Members[i]
		all[i] = wording.GroupMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
		if m.InstanceID != nil {
			all[i].InstanceID = *m.InstanceID
		}
	}
	byID := make(map[string]string)
	for i, name := range wording.MembersInBrief(all...) {
		byID[all[i].ID] = name
	}
	return byID
}

func ownerCell(names map[string]string, p *api.PartitionLag) string {
	switch len(p.Members) {
	case 0:
		return "-"
	case 1:
		return names[p.Members[0]]
	}
	return humanize.Count(len(p.Members), "member")
}
