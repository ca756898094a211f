package demo

import (
	"cmp"
	"time"

	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/rebalance"
)

// This file has the default output, which omits hashes, offsets and member ids.

// briefly prints a rebalance with its primary cause. It prints the rebalance's trigger only if no trigger has been
// printed yet for the current demo step. It skips the rebalances of the step that starts the group, which are routine.
func (n *narrator) briefly(r *rebalance.Rebalance) {
	if n.startedIn[r.Group] = cmp.Or(n.startedIn[r.Group], n.steps); n.startedIn[r.Group] == n.steps {
		return
	}
	episode := &rebalance.Episodes([]*rebalance.Rebalance{r})[0]
	text := n.text.Bold(human.Name(r.Group)) + ": " + human.Escape(cmp.Or(episode.Why, "cause not known"))
	if episode.Confidence == rebalance.Likely {
		text += n.text.Dim(" (likely)")
	}
	n.briefLine(r.StartedAt, text)
	if len(r.Causes) > 0 && r.Causes[0].Trigger != nil && !n.triggerShown {
		n.triggerShown = true
		n.briefDetail("triggered when " + human.Escape(r.Causes[0].Trigger.Summary))
	}
}

func (n *narrator) briefLine(at int64, text string) {
	n.text.Printf("  %s  %s\n", n.text.Dim(time.UnixMilli(at).In(cmp.Or(n.text.Zone, time.UTC)).Format(time.TimeOnly)), text)
	n.lines++
}

func (n *narrator) briefDetail(text string) {
	n.text.Printf("  %*s    %s\n", len(time.TimeOnly), "", text)
	n.lines++
}
