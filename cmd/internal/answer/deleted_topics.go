package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/web/api"
)

// mayDestroyMessages reports whether the plan deletes a topic in which a group has, or may have, unconsumed messages.
func (w *Whatif) mayDestroyMessages() bool {
	return slices.ContainsFunc(w.DeletedTopics, func(d api.DeletedTopic) bool { return isInDoubt(&d) || hasUnconsumed(&d) })
}

func hasUnconsumed(d *api.DeletedTopic) bool {
	return slices.ContainsFunc(d.Groups, func(u api.UnconsumedMessages) bool { return u.Messages != nil && *u.Messages > 0 })
}

func isInDoubt(d *api.DeletedTopic) bool {
	return d.Problem != "" || slices.ContainsFunc(d.Groups, func(u api.UnconsumedMessages) bool { return u.Messages == nil })
}

// deletedTopics prints each topic that the plan deletes, with the groups that use it.
func (w *Whatif) deletedTopics(t *display.Text) {
	for i := range w.DeletedTopics {
		d := &w.DeletedTopics[i]
		blankLine(t)
		t.Sentence("", w.deletionText(t, d), 0)
		shown := d.Groups
		if !t.Wide {
			shown = shown[:min(len(shown), humanize.MaxListed)]
		}
		var rows [][]string
		for _, u := range shown {
			rows = append(rows, []string{humanize.Name(u.Group), unconsumedText(u)})
		}
		t.Fit("  ", rows)
		if more := len(d.Groups) - len(shown); d.Truncated {
			t.Printf("  and more groups; to list them, run kraftside topics %s\n", humanize.ShellWord(d.Topic))
		} else if more > 0 {
			t.Printf("  and %s (use -o wide to show all)\n", humanize.Count(more, "more group"))
		}
		if d.Problem != "" {
			t.Sentence("  ", "groups may be missing, because "+humanize.Escape(d.Problem), 2)
		}
		if hasUnconsumed(d) {
			t.Sentence("  ", "first let the groups catch up, or confirm with their owners that the messages are not needed", 2)
		}
	}
}

func (w *Whatif) deletionText(t *display.Text, d *api.DeletedTopic) string {
	topic := "topic " + humanize.Name(d.Topic)
	switch {
	case hasUnconsumed(d):
		return t.Red("deleting " + topic + " destroys unconsumed messages:")
	case isInDoubt(d):
		return t.Yellow("deleting " + topic + " may destroy unconsumed messages:")
	case w.Partial():
		return t.Yellow("no unconsumed messages are known in " + topic + ", but the data is incomplete")
	case len(d.Groups) == 0:
		return "no group subscribes to " + topic + " or has offsets in it; consumers without a group are not visible"
	}
	return "the groups that use " + topic + " have consumed all of its messages:"
}

func unconsumedText(u api.UnconsumedMessages) string {
	var text string
	switch {
	case u.Messages == nil:
		text = "not known: " + humanize.Escape(u.Problem)
	case u.Problem != "":
		text = fmt.Sprintf("at least %s: %s", humanize.Count(*u.Messages, "message"), humanize.Escape(u.Problem))
	case *u.Messages == 0:
		text = "no lag"
	default:
		text = humanize.Count(*u.Messages, "message")
	}
	if !u.Subscribes {
		text += " (no member subscribes to the topic)"
	}
	return text
}
