package answer

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// deletedTopics prints the groups that use each topic that the plan deletes.
func (w *Whatif) deletedTopics(t *display.Text) {
	for _, d := range w.DeletedTopics {
		var rows [][]string
		for _, u := range d.Groups {
			rows = append(rows, []string{humanize.Name(u.Group), unconsumedText(u)})
		}
		if rows != nil {
			t.Printf("\n%s\n", t.Bold("Unconsumed messages in "+humanize.Name(d.Topic)))
			t.Fit("  ", rows)
		}
		if d.Truncated {
			t.Printf("  and more groups; to list them, run kraftside topics %s\n", humanize.ShellWord(d.Topic))
		}
	}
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
