package answer

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Groups is the output of `groups`.
type Groups struct {
	Groups []api.Group `json:"groups"`
	Scope
	// Scheme selects the hashes in the details of a group: only Kafka's, or also the one that KIP-1101 specifies.
	Scheme topichash.Scheme `json:"-"`
	// ShowsVerdict adds the hash verdict to the table even without -o wide.
	ShowsVerdict bool `json:"-"`
	// Topic is the topic by which the list is filtered, or "".
	Topic string `json:"-"`
}

// Text prints a table with one row per group.
func (a *Groups) Text(t *display.Text) {
	if len(a.Groups) == 0 {
		t.Printf("%s\n", a.none("groups", " are known"))
		return
	}
	columns := slices.DeleteFunc(a.columns(t), func(c groupColumn) bool { return !c.isShown })
	rows := make([][]string, 1+len(a.Groups))
	for _, c := range columns {
		rows[0] = append(rows[0], t.Bold(c.title))
		for i := range a.Groups {
			rows[i+1] = append(rows[i+1], c.cell(&a.Groups[i]))
		}
	}
	t.Fit("", rows)
}

// groupColumn is a column of the groups table.
type groupColumn struct {
	title   string
	isShown bool
	cell    func(*api.Group) string
}

func (a *Groups) columns(t *display.Text) []groupColumn {
	hasLag := slices.ContainsFunc(a.Groups, func(g api.Group) bool { return g.Lag != nil })
	hasProblem := slices.ContainsFunc(a.Groups, func(g api.Group) bool { return g.Diagnosis.Problem() != nil })
	hasLabels := slices.ContainsFunc(a.Groups, func(g api.Group) bool { return len(g.Labels) > 0 })
	return []groupColumn{
		{"GROUP", true, func(g *api.Group) string { return humanize.Name(g.Group) }},
		{"HEALTH", true, func(g *api.Group) string { return healthCell(t, g) }},
		{"LAG", hasLag, func(g *api.Group) string { return lagCells(g.Lag)[0] }},
		{"MESSAGES", hasLag && t.Wide, func(g *api.Group) string { return lagCells(g.Lag)[1] }},
		{"PROBLEM", hasProblem, problemCell},
		{"TYPE", true, func(g *api.Group) string { return humanize.Name(g.Type) }},
		{"STATE", true, func(g *api.Group) string { return t.Dim(humanize.Name(g.State)) }},
		{"MEMBERS", true, memberCount},
		{"USES TOPIC", a.Topic != "", func(g *api.Group) string { return humanize.Name(cmp.Or(g.UsesTopic, "subscription")) }},
		{"EPOCH", t.Wide, func(g *api.Group) string { return knownNumber(g, g.Epoch) }},
		{"COORDINATOR", t.Wide, func(g *api.Group) string { return broker(g.Coordinator) }},
		{"VERDICT", t.Wide, func(g *api.Group) string { return verdictCell(t, &g.MetadataHash) }},
		{"VERDICT", !t.Wide && a.ShowsVerdict, func(g *api.Group) string { return humanize.Name(g.MetadataHash.Verdict) }},
		{"STORED", t.Wide, func(g *api.Group) string { return number(g.MetadataHash.Stored) }},
		{"COMPUTED", t.Wide, func(g *api.Group) string { return number(g.MetadataHash.Computed) }},
		{"PARTITION", t.Wide, func(g *api.Group) string { return knownNumber(g, g.OffsetsPartition) }},
		{"TOPICS", t.Wide, func(g *api.Group) string { return orDash(names(g.SubscribedTopics)) }},
		{"LABELS", hasLabels, func(g *api.Group) string { return orDash(labelsText(g.Labels)) }},
	}
}

// healthCell returns the only cell that is colored without -o wide, so that a stalled group does not look green.
func healthCell(t *display.Text, g *api.Group) string {
	health := humanize.Name(describe.Health(g))
	if health == "healthy" {
		return t.Green(health)
	}
	return t.Severity(health, health == "critical", health == "warning")
}

// problemCell returns one word, like every cell of the table but the last.
func problemCell(g *api.Group) string {
	switch f := g.Diagnosis.Problem(); {
	case f == nil:
		return "-"
	case f.Kind == "stuck":
		return kindText(f.Kind)
	default:
		return humanize.Name(f.Kind)
	}
}

// healthOrder lists the values of api.Group.Health, worst first.
var healthOrder = []string{"critical", "warning", "info", "unknown", "healthy", "ignored"}

// SortBySeverity sorts the groups by health, worst first, and otherwise like SortByLag.
func (a *Groups) SortBySeverity() {
	a.SortByLag()
	slices.SortStableFunc(a.Groups, func(g, h api.Group) int {
		return slices.Index(healthOrder, describe.Health(&g)) - slices.Index(healthOrder, describe.Health(&h))
	})
}

// SortByLag sorts the groups, and the partitions of each group, by time lag in descending order.
func (a *Groups) SortByLag() {
	lagOf := func(g *api.Group) *api.Lag {
		if g.Lag == nil {
			return new(api.Lag)
		}
		return &g.Lag.Lag
	}
	slices.SortStableFunc(a.Groups, func(g, h api.Group) int { return merge.OlderFirst(lagOf(&g), lagOf(&h)) })
	for i := range a.Groups {
		if l := a.Groups[i].Lag; l != nil {
			slices.SortStableFunc(l.Partitions, func(p, q api.PartitionLag) int { return merge.OlderFirst(&p.Lag, &q.Lag) })
		}
	}
}

func bold(t *display.Text, cells []string) []string {
	for i := range cells {
		cells[i] = t.Bold(cells[i])
	}
	return cells
}

// state returns group state s, highlighted if a group in that state is not consuming.
func state(t *display.Text, s string) string {
	switch s {
	case "Stable":
		return s
	case "Empty":
		return t.Dim(s)
	}
	return t.Yellow(humanize.Name(s))
}

// verdictCell returns the table cell for a hash verdict, with the verdict's reason or the time since which it has
// applied.
func verdictCell(t *display.Text, h *api.MetadataHash) string {
	text := t.Verdict(h.Verdict)
	switch {
	case h.Reason != nil:
		return text + " (" + humanize.Escape(*h.Reason) + ")"
	case h.Since != nil:
		return text + " since " + t.Format(int64(*h.Since))
	}
	return text
}
