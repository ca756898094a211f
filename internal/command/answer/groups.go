package answer

import (
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Groups is what `groups` prints.
type Groups struct {
	Groups []api.Group `json:"groups"`
	Scope
	// Scheme says which hashes the text about one group shows: Kafka's, or also the KIP's.
	Scheme topichash.Scheme `json:"-"`
}

// Text is a table, a line a group.
func (a *Groups) Text(t *cli.Text) {
	if len(a.Groups) == 0 {
		t.Printf("%s\n", a.none("groups", " are known"))
		return
	}
	head := []string{"GROUP", "TYPE", "STATE", "MEMBERS", "EPOCH", "COORDINATOR", "VERDICT"}
	if t.Wide {
		head = append(head, "STORED", "COMPUTED", "PARTITION", "TOPICS")
	}
	rows := [][]string{bold(t, head)}
	for i := range a.Groups {
		rows = append(rows, groupRow(t, &a.Groups[i]))
	}
	if slices.ContainsFunc(a.Groups, func(g api.Group) bool { return g.Lag != nil }) {
		a.addLag(t, rows)
	}
	t.Fit("", rows)
}

// addLag adds the columns of lag. They come last, so that scripts find the others where they were.
func (a *Groups) addLag(t *cli.Text, rows [][]string) {
	head := []string{"LAG"}
	if t.Wide {
		head = append(head, "MESSAGES")
	}
	rows[0] = append(rows[0], bold(t, head)...)
	for i := range a.Groups {
		rows[i+1] = append(rows[i+1], lagCells(t, a.Groups[i].Lag)[:len(head)]...)
	}
}

// SortByLag puts first what is furthest behind in time: of the groups, and of the partitions of each.
func (a *Groups) SortByLag() {
	lagOf := func(g *api.Group) *api.Lag {
		if g.Lag == nil {
			return new(api.Lag)
		}
		return &g.Lag.Lag
	}
	slices.SortStableFunc(a.Groups, func(g, h api.Group) int { return api.OlderFirst(lagOf(&g), lagOf(&h)) })
	for i := range a.Groups {
		if l := a.Groups[i].Lag; l != nil {
			slices.SortStableFunc(l.Partitions, func(p, q api.PartitionLag) int { return api.OlderFirst(&p.Lag, &q.Lag) })
		}
	}
}

func bold(t *cli.Text, cells []string) []string {
	for i := range cells {
		cells[i] = t.Bold(cells[i])
	}
	return cells
}

func groupRow(t *cli.Text, g *api.Group) []string {
	h := &g.MetadataHash
	row := []string{
		cli.Name(g.Group), cli.Name(g.Type), state(t, g.State), strconv.Itoa(len(g.Members)), strconv.Itoa(int(g.Epoch)),
		broker(g.Coordinator), colored(t, h.Verdict),
	}
	if t.Wide {
		row[6] = short(t, h)
		row = append(row, number(h.Stored), number(h.Computed), strconv.Itoa(int(g.OffsetsPartition)), orDash(names(g.SubscribedTopics)))
	}
	return row
}

// state highlights the states in which a group does not work.
func state(t *cli.Text, s string) string {
	switch s {
	case "Stable":
		return s
	case "Empty":
		return t.Dim(s)
	}
	return t.Yellow(cli.Name(s))
}
