package answer

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/web/api"
)

// begins is the episode of several steps whose newest one that is shown is the rebalance i;
// nil if there is none.
func (e *Explanation) begins(i int) *api.Episode {
	for n := range e.Episodes {
		s := &e.Episodes[n]
		if len(s.Steps) > 1 && s.Has(e.Rebalances[i].ID) && (i == 0 || !s.Has(e.Rebalances[i-1].ID)) {
			return s
		}
	}
	return nil
}

// episode tells several rebalances as the one that they are, and what each of them was.
func episode(t *cli.Text, e *api.Episode, word string) {
	first, last := &e.Steps[0], &e.Steps[len(e.Steps)-1]
	line := fmt.Sprintf("%s   %s", t.Bold(fmt.Sprintf("%ss %d to %d", word, first.Epoch, last.Epoch)), t.Format(int64(e.StartedAt)))
	if e.DurationMs != nil {
		line += "   took " + span(time.Duration(*e.DurationMs)*time.Millisecond)
	}
	t.Printf("\n%s   %s\n", line, movedText(e.Moved, e.ProtocolType))
	var rows [][]string
	for i := range e.Steps {
		s := &e.Steps[i]
		rows = append(rows, []string{fmt.Sprintf("%s %d", word, s.Epoch), t.Format(int64(s.StartedAt)), stepText(t, s)})
	}
	t.Table("  ", rows)
	if text := costText(e.Cost); text != "" {
		t.Printf("  cost   %s\n", text)
	}
	if e.Advice != nil {
		t.Printf("  do     %s\n", cli.Escape(*e.Advice))
	}
}

func stepText(t *cli.Text, s *api.Step) string {
	switch {
	case s.Cause == nil:
		return t.Yellow("not known yet why")
	case s.Confidence != nil && *s.Confidence == "likely":
		return cli.Escape(*s.Cause) + t.Yellow(" (likely)")
	}
	return cli.Escape(*s.Cause)
}
