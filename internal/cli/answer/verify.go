package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Verify is the output of `verify`.
type Verify struct {
	// Groups are the groups whose verdict is neither match nor none.
	Groups []api.Group `json:"groups"`
	// Verdicts counts all groups by verdict, including match and none.
	Verdicts map[topichash.Verdict]int `json:"verdicts"`
	Scope
}

// NewVerify returns the output of `verify`, given the groups whose hashes do not match and the number of groups with
// each verdict. groups and counts may have been fetched at different times, so the counts of mismatching verdicts are
// recomputed from groups.
func NewVerify(groups []api.Group, counts map[string]int, s Scope) *Verify {
	v := &Verify{Groups: groups, Verdicts: make(map[topichash.Verdict]int), Scope: s}
	for _, agrees := range []topichash.Verdict{topichash.Match, topichash.None} {
		if n := counts[string(agrees)]; n > 0 {
			v.Verdicts[agrees] = n
		}
	}
	for i := range groups {
		v.Verdicts[topichash.Verdict(groups[i].MetadataHash.Verdict)]++
	}
	return v
}

// Has reports whether any group has a verdict that is listed in verdicts.
func (v *Verify) Has(verdicts []topichash.Verdict) bool {
	return slices.ContainsFunc(verdicts, func(one topichash.Verdict) bool { return v.Verdicts[one] > 0 })
}

// severity lists the hash verdicts in the order in which they are printed, worst first.
var severity = []topichash.Verdict{topichash.Drift, topichash.Stale, topichash.Pending, topichash.Unknown, topichash.Match, topichash.None}

// Text prints the conclusion, followed by a section for each verdict that is not a match, worst first. Each section
// explains the verdict and lists its groups.
func (v *Verify) Text(t *display.Text) {
	t.Printf("%s\n", v.conclusion(t))
	groups := make([]*api.Group, len(v.Groups))
	for i := range v.Groups {
		groups[i] = &v.Groups[i]
	}
	slices.SortStableFunc(groups, func(a, b *api.Group) int {
		return cmp.Or(
			cmp.Compare(slices.Index(severity, topichash.Verdict(a.MetadataHash.Verdict)), slices.Index(severity, topichash.Verdict(b.MetadataHash.Verdict))),
			strings.Compare(reason(a), reason(b)),
		)
	})
	for len(groups) > 0 {
		n := 1
		for n < len(groups) && groups[n].MetadataHash.Verdict == groups[0].MetadataHash.Verdict &&
			reason(groups[n]) == reason(groups[0]) {
			n++
		}
		section(t, groups[:n])
		groups = groups[n:]
	}
}

func reason(g *api.Group) string {
	if r := g.MetadataHash.Reason; r != nil {
		return *r
	}
	return ""
}

// section prints one section of the verify output, for groups that share a hash verdict and reason.
func section(t *display.Text, groups []*api.Group) {
	h := &groups[0].MetadataHash
	words := wording.ExplainVerdict(h.Verdict, *cmp.Or(h.Reason, new("")), "one of the group's topics")
	meaning := t.Verdict(h.Verdict) + ": " + words.Meaning + "."
	t.Printf("\n")
	t.Sentence("", shortanswer.Join(meaning, humanize.Sentence(words.Next), humanize.Sentence(words.Remedy)), 0)
	head := []string{"GROUP", "TYPE", "COORDINATOR", "EPOCH", "STORED", "COMPUTED"}
	if h.Since != nil {
		head = append(head, "SINCE")
	}
	rows := [][]string{bold(t, append(head, "TOPICS"))}
	for _, g := range groups {
		own := &g.MetadataHash
		row := []string{
			humanize.Name(g.Group), humanize.Name(g.Type), broker(g.Coordinator), knownNumber(g, g.Epoch),
			number(own.Stored), number(own.Computed),
		}
		if h.Since != nil {
			row = append(row, sinceText(t, own.Since))
		}
		rows = append(rows, append(row, orDash(firstNames(g.SubscribedTopics))))
	}
	t.Table("  ", rows)
}

func sinceText(t *display.Text, since *api.Time) string {
	if since == nil {
		return "-"
	}
	return t.Format(int64(*since))
}

func (v *Verify) conclusion(t *display.Text) string {
	agree, all := v.Verdicts[topichash.Match], v.Verdicts[topichash.Match]+len(v.Groups)
	without := ""
	if n := v.Verdicts[topichash.None]; n > 0 {
		without = "; " + humanize.Plural(n, "group has no hash", "groups have no hash")
	}
	partial := ""
	if v.Partial() {
		partial = " in this partial result"
	}
	switch {
	case withoutMetadata(v.NotCurrent) && agree == 0:
		return "hashes cannot be verified without the cluster metadata"
	case all == 0:
		return "no group" + partial + " has a hash to compare"
	case len(v.Groups) == 0 && all == 1:
		return t.Green("the only hash" + partial + " matches" + without)
	case len(v.Groups) == 0:
		return t.Green(fmt.Sprintf("all %d hashes%s match%s", all, partial, without))
	}
	var found []string
	for _, verdict := range severity[:4] {
		if n := v.Verdicts[verdict]; n > 0 {
			found = append(found, fmt.Sprintf("%d %s", n, t.Verdict(string(verdict))))
		}
	}
	verb := "match"
	if agree == 1 || all == 1 {
		verb = "matches"
	}
	return fmt.Sprintf("%d of %s%s %s: %s%s", agree, humanize.Plural(all, "hash", "hashes"), partial, verb,
		strings.Join(found, ", "), without)
}
