package kubernetes

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Text renders a summary line, one row per pod, and the next step.
func (u *Upgrade) Text(t *display.Text) {
	var counts []string
	for _, o := range []Outcome{Upgraded, HasIt, PassedOver, PutBack, Unsettled, NotReached} {
		if n := u.count(o); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, o.text(t, u.DryRun)))
		}
	}
	t.Printf("%s   %s in namespace %s   %s\n\n", u.title, humanize.Count(len(u.Pods), "broker"), humanize.Name(u.Namespace),
		strings.Join(counts, ", "))
	var rows [][]string
	for _, p := range u.Pods {
		image := p.Image
		if image == "" {
			image = "-"
		}
		rows = append(rows,
			[]string{p.Outcome.text(t, u.DryRun), humanize.Name(p.Pod), humanize.Escape(image), humanize.Escape(p.Why)})
	}
	t.Table("  ", rows)
	t.Printf("\n%s\n", u.rest())
}

// rest returns the closing line of the report: what to do after a failure, a dry-run notice, or a reminder to also set
// the image in the chart.
func (u *Upgrade) rest() string {
	switch {
	case u.failed && !u.DryRun && u.count(Upgraded)+u.count(Unsettled) > 0:
		return "The upgrade is incomplete, so leave the chart unchanged. To undo it, rerun the command with the " +
			"previous image."
	case u.failed:
		return "No pod was upgraded, so leave the chart unchanged."
	case u.DryRun:
		return "Dry run: the API server validated the change, and nothing was modified. The image was not tested."
	case u.count(Upgraded)+u.count(HasIt) == 0:
		return "No pod is confirmed to run this image. Check it with kraftside preflight --pull after you set it in " +
			"the chart, and before you roll a broker."
	}
	return "Also set the image in the chart to " + humanize.Name(u.Image) + ", because re-created pods always get the " +
		"chart's image."
}

func (o Outcome) text(t *display.Text, dry bool) string {
	switch o {
	case Upgraded:
		if dry {
			return t.Green("would be upgraded")
		}
		return t.Green("upgraded")
	case HasIt:
		return t.Green("up to date")
	case PassedOver:
		return t.Yellow("skipped")
	case PutBack:
		return t.Red("rolled back")
	case Unsettled:
		return t.Red("unconfirmed")
	}
	return t.Yellow("not attempted")
}
