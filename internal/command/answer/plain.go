package answer

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/web/api"
)

// Words is what explain and groups say of the group and of its first rebalance, without colours and layout.
func (e *Explanation) Words(clock cli.Clock) api.Words {
	t := cli.NewText(&cli.Output{Clock: clock})
	w := api.Words{Sentence: e.headline(t), Cost: plain(), Members: plain(), Verdict: plain(), Lag: plain(), Remarks: plain()}
	if len(e.Rebalances) > 0 {
		r := &e.Rebalances[0]
		w.Cost, w.Members = plain(costLines(t, r)...), plain(membersText(r))
		if r.CompletedAt == nil && r.SupersededBy == nil {
			for _, line := range waitingLines(r) {
				w.Members = append(w.Members, "waiting "+line)
			}
		}
	}
	if g := e.Now; g != nil {
		w.Verdict = plain(verdictLines(t, g)...)
		w.Lag = plain(append(lagLines(t, g.Lag), uncommitted(g)...)...)
		w.Remarks = plain(slices.Concat(missingLines(t, g), takeoverLines(t, g), unreadLines(t, g), unevenLines(t, g))...)
	}
	return w
}

// plain are the lines that say something, without their indentation.
func plain(lines ...string) []string {
	out := []string{}
	for _, line := range lines {
		if line = strings.TrimSpace(line); line != "" {
			out = append(out, line)
		}
	}
	return out
}
