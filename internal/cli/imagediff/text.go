package imagediff

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// Report is the output of `diff`.
type Report struct {
	From    Side     `json:"from"`
	To      Side     `json:"to"`
	Changes []Change `json:"changes"`
}

// Side identifies one of the two metadata states that are being compared.
type Side struct {
	Path      string        `json:"path"`
	Offset    kafka.Offset  `json:"offset"`
	Epoch     kafka.Epoch   `json:"epoch"`
	Timestamp humanize.Time `json:"timestamp"`
	// Committed and InTransaction are as in State.
	Committed     bool `json:"committed"`
	InTransaction bool `json:"inTransaction"`
}

// Compare returns the differences between two states.
func Compare(from, to *State) *Report {
	changes := append(quorum(&from.Voters, &to.Voters), Images(from.Image, to.Image)...)
	if changes == nil {
		changes = []Change{}
	}
	return &Report{From: from.side(), To: to.side(), Changes: changes}
}

func (s *State) side() Side {
	p := s.Image.Provenance()
	at := humanize.Time(p.AppendTime)
	if at == 0 {
		at = -1 // unknown
	}
	return Side{Path: s.Path, Offset: p.Offset, Epoch: p.Epoch, Timestamp: at, Committed: s.Committed,
		InTransaction: s.InTransaction}
}

// headings are the section titles in text output. Partition changes are listed under topics.
var headings = map[Part]string{
	Features: "features", Brokers: "brokers", Controllers: "controllers", Topics: "topics", Partitions: "topics",
	Configs: "configurations",
	Quotas:  "quotas", Acls: "ACLs", Scram: "SCRAM credentials", Tokens: "delegation tokens",
	ProducerIDs: "producer IDs",
}

// Text renders the report as text.
func (r *Report) Text(t *display.Text) {
	title := "no differences"
	if n := len(r.Changes); n > 0 {
		title = humanize.Count(n, "change")
	}
	t.Printf("%s\n", t.Bold(title))
	t.Table("  ", [][]string{r.From.row(t, "from"), r.To.row(t, "to")})
	heading := ""
	for _, l := range r.lines(t.Wide) {
		if h := headings[l.part]; h != heading {
			heading = h
			t.Printf("\n%s\n", t.Bold(h))
		}
		t.Printf("  %s\n", l.text)
	}
}

func (s *Side) row(t *display.Text, what string) []string {
	row := []string{what, humanize.Name(s.Path), fmt.Sprintf("offset %d, epoch %d", s.Offset, s.Epoch),
		t.Format(int64(s.Timestamp))}
	if s.InTransaction {
		return append(row, "before a transaction that is open at this offset")
	}
	if !s.Committed {
		return append(row, "not known to be committed")
	}
	return row
}

// line is one line of text output.
type line struct {
	part Part
	text string
}

// maxListedPartitions limits how many of a topic's partitions are listed individually when the same field changed in
// each of them.
const maxListedPartitions = 3

// lines returns the change summaries. Unless all is true, similar changes to many partitions of a topic are collapsed
// into a count.
func (r *Report) lines(all bool) (lines []line) {
	type changeKey struct{ topic, field string }
	counts := make(map[changeKey]int)
	for _, c := range r.Changes {
		if c.Part == Partitions {
			counts[changeKey{c.Topic, c.Field}]++
		}
	}
	for _, c := range r.Changes {
		w := changeKey{c.Topic, c.Field}
		n := counts[w]
		switch {
		case all || c.Part != Partitions || c.Field == "" || n <= maxListedPartitions && n > 0:
			lines = append(lines, line{c.Part, c.Summary})
		case n > maxListedPartitions:
			lines = append(lines, line{c.Part,
				fmt.Sprintf("%s: %s changed for %d partitions (-o wide lists them)", humanize.Name(c.Topic), c.Field, n)})
			counts[w] = 0 // already reported
		}
	}
	return lines
}
