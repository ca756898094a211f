package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Qualified is a result that can report whether it is incomplete or outdated. Every result that a command prints about
// a cluster implements it.
type Qualified interface {
	// Warn prints why the data is not current, if it is not. It precedes the text of the result.
	Warn(t *display.Text)
	// Lacking is an error with the code Incomplete if the result is incomplete or not current, and nil otherwise.
	Lacking() error
}

// WithWarning returns a function that prints the warning of a result and then its text.
func WithWarning(q Qualified, text func(*display.Text)) func(*display.Text) {
	return func(t *display.Text) {
		q.Warn(t)
		text(t)
	}
}

// maxWarnings is the maximum number of warnings printed before a result without -o wide. During an outage, every
// sidecar reports several.
const maxWarnings = 3

// Warn implements Qualified.
func (s *Scope) Warn(t *display.Text) {
	if len(s.NotCurrent) == 0 {
		return
	}
	all := distinctReasons(s.NotCurrent)
	shown := shownReasons(t, all)
	for _, r := range shown {
		t.Printf("%s%s\n", t.Yellow(humanize.Escape(r.What)), sidecarsText(s.NotCurrent, r))
		t.Sentence("  ", humanize.Escape(r.Do), 2)
	}
	if more := len(all) - len(shown); more > 0 {
		t.Printf("and %s (use -o wide to show all)\n", humanize.Count(more, "more reason"))
	}
	if s.isOwnProblem() {
		t.Sentence("", t.Bold(wording.OwnProblem), 2)
	}
	t.Sentence("", t.Bold(consequence(t, s.NotCurrent)), 2)
	t.Printf("\n")
}

// isOwnProblem reports whether the first reason of every affected sidecar is kraftside's own problem. Later reasons are usually its
// effects.
func (s *Scope) isOwnProblem() bool {
	for i, n := range s.NotCurrent {
		isSameSidecar := func(other api.NotCurrent) bool {
			return other.Broker == n.Broker || other.Broker != nil && n.Broker != nil && *other.Broker == *n.Broker
		}
		if !n.OwnProblem && !slices.ContainsFunc(s.NotCurrent[:i], isSameSidecar) {
			return false
		}
	}
	return true
}

func distinctReasons(all []api.NotCurrent) (reasons []api.Reason) {
	for i := range all {
		if !slices.Contains(reasons, all[i].Reason) {
			reasons = append(reasons, all[i].Reason)
		}
	}
	return reasons
}

func shownReasons(t *display.Text, reasons []api.Reason) []api.Reason {
	if t.Wide {
		return reasons
	}
	return reasons[:min(len(reasons), maxWarnings)]
}

// sidecarsText returns a suffix such as " (sidecar of broker 1)" that names the sidecars whose data is not current for
// reason r. It returns "" if none of those sidecars has a local broker.
func sidecarsText(all []api.NotCurrent, r api.Reason) string {
	var brokers []kafka.NodeID
	for i := range all {
		if n := &all[i]; n.Reason == r && n.Broker != nil {
			brokers = append(brokers, *n.Broker)
		}
	}
	slices.Sort(brokers)
	switch len(brokers) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf(" (sidecar of broker %d)", brokers[0])
	}
	return fmt.Sprintf(" (sidecars of brokers %s)", nodes(brokers))
}

// consequence returns a message that explains how the outdated data listed in all affects the output.
func consequence(t *display.Text, all []api.NotCurrent) string {
	for i := range all {
		switch n := &all[i]; {
		case n.State == api.StateUnknown && n.Log == api.LogMetadata:
			return "The output is incomplete: the cluster metadata is not known yet."
		case n.State == api.StateUnknown:
			return "The output is incomplete: not all groups are known yet."
		}
	}
	return "The output is not current: it shows the last known state" + fromText(t, all) + "."
}

// fromText returns a suffix with the time of the oldest data in all, or "".
func fromText(t *display.Text, all []api.NotCurrent) string {
	var oldest *api.Time
	for i := range all {
		if since := all[i].Since; since != nil && (oldest == nil || *since < *oldest) {
			oldest = since
		}
	}
	if oldest == nil {
		return ""
	}
	return ", from " + t.Format(int64(*oldest))
}

// notCurrentError returns an error that explains why the data is not current, using the first reason in all. The error
// is printed on standard error, which is all that the user sees when JSON output goes to a pipe.
func notCurrentError(all []api.NotCurrent) error {
	if len(all) == 0 {
		return nil
	}
	state := "not current"
	if all[0].State == api.StateUnknown {
		state = "not known yet"
	}
	return cli.Errorf(cli.Incomplete, "%s: %s%s", state, all[0].What, sidecarsText(all, all[0].Reason))
}

// withoutMetadata reports whether any entry in all indicates that the cluster metadata is not known yet.
func withoutMetadata(all []api.NotCurrent) bool {
	return slices.ContainsFunc(all, func(n api.NotCurrent) bool { return n.Log == api.LogMetadata && n.State == api.StateUnknown })
}
