package answer

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// episodeAt returns the episode (a series of related rebalances) whose newest listed rebalance is at index i of the
// explanation. It returns nil if there is no such episode with more than one rebalance.
func (e *Explanation) episodeAt(i int) *api.Episode {
	for n := range e.Episodes {
		s := &e.Episodes[n]
		if len(s.Steps) > 1 && s.Has(e.Rebalances[i].ID) && (i == 0 || !s.Has(e.Rebalances[i-1].ID)) {
			return s
		}
	}
	return nil
}

// maxSteps limits the rebalances listed for an episode, so that a storm does not push the findings off the screen.
const maxSteps = 12

// episode prints several related rebalances as a single entry, followed by a line for each rebalance. word is the term
// for the group's rebalance counter: "epoch" or "generation".
func episode(t *display.Text, e *api.Episode, word string) {
	first, last := &e.Steps[0], &e.Steps[len(e.Steps)-1]
	line := fmt.Sprintf("%s   %s", t.Bold(fmt.Sprintf("%ss %d to %d", word, first.Epoch, last.Epoch)),
		t.Format(int64(e.StartedAt)))
	if e.Polled != nil {
		line = t.Bold(humanize.Count(len(e.Steps), "step")) + "   " + polledText(t, e.Polled)
	}
	if e.DurationMs != nil {
		line += "   " + wording.Took(*e.DurationMs, e.DurationPartial)
	}
	t.Printf("\n%s   %s\n", line, movedText(e.Moved, e.ProtocolType))
	var rows [][]string
	shown := e.Steps
	if omitted := len(shown) - maxSteps; omitted > 1 && !t.Wide {
		shown = shown[omitted:]
		t.Printf("  %s; -o wide lists them\n", humanize.Count(omitted, "earlier rebalance"))
	}
	for i := range shown {
		s := &shown[i]
		rows = append(rows, []string{epochText(word, s.Epoch), t.Format(int64(s.StartedAt)), stepText(t, s)})
	}
	t.Table("  ", rows)
	if text := describe.Cost(e.Cost); text != "" {
		t.Printf("  cost   %s\n", text)
	}
	if e.Advice != nil {
		t.Printf("  fix    %s\n", humanize.Escape(*e.Advice))
	}
}

func stepText(t *display.Text, s *api.Step) string {
	switch {
	case s.Cause == nil:
		return t.Yellow("cause not known yet")
	case s.Confidence != nil && *s.Confidence == "likely":
		return humanize.Escape(*s.Cause) + t.Yellow(" (likely)")
	}
	return humanize.Escape(*s.Cause)
}
