package answer

import (
	"cmp"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

var levelTexts = map[string]string{
	"full":         "full (both logs are read)",
	"offsetsTopic": "offsets topic (metadata is polled, and groups are read from __consumer_offsets)",
	"polling":      "polling (groups and their offsets are polled)",
}

// accessText prints the access level, what it lacks, and how to get it. A fix is never wrapped, so that it can be pasted.
func accessText(t *display.Text, a *api.Access) {
	t.Printf("access level: %s\n", cmp.Or(levelTexts[a.Level], humanize.Escape(a.Level)))
	for _, m := range a.Missing {
		t.Printf("  %s\n", t.Yellow(humanize.Escape(m.What)))
		if m.Do != "" {
			t.Printf("    %s\n", humanize.Escape(m.Do))
		}
	}
	for _, note := range a.Notes {
		t.Sentence("  note: ", humanize.Escape(note), 8)
	}
}

// CheckedAccess prints the output of `config check --connect`. allowed names the data that can be read.
func CheckedAccess(t *display.Text, a *api.Access, allowed []string) {
	connected := "connected"
	if a.ZooKeeper {
		connected += " to a cluster in ZooKeeper mode"
	}
	if len(allowed) > 0 {
		// The JSON values "all topics" and "all groups" name a check, which does not prove that nothing is hidden.
		var names []string
		for _, data := range allowed {
			names = append(names, strings.TrimPrefix(data, "all "))
		}
		connected += "; can read " + humanize.And(names)
	}
	t.Printf("%s\n\n", connected)
	accessText(t, a)
}
