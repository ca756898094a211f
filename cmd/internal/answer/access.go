package answer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/web/api"
)

var levelTexts = map[string]string{
	"full":         "full (both logs are read)",
	"offsetsTopic": "offsets topic (metadata is polled, and groups are read from __consumer_offsets)",
	"polling":      "polling (groups and their offsets are polled)",
}

// accessText prints the access level, what it lacks, and how to get it. A fix is never wrapped, so that it can be pasted.
func accessText(t *display.Text, a *api.Access) {
	t.Printf("access level: %s\n", cmp.Or(levelTexts[a.Level], human.Escape(a.Level)))
	for _, m := range a.Missing {
		t.Printf("  %s\n", t.Yellow(human.Escape(m.What)))
		if m.Do != "" {
			t.Printf("    %s\n", human.Escape(m.Do))
		}
	}
}

// CheckedAccess prints the output of `config check --connect`. allowed names the data that can be read.
func CheckedAccess(t *display.Text, a *api.Access, allowed []string) {
	connected := "connected"
	if a.ZooKeeper {
		connected += " to a cluster in ZooKeeper mode"
	}
	if len(allowed) > 0 {
		connected += "; can read " + human.And(allowed)
	}
	t.Printf("%s\n\n", connected)
	accessText(t, a)
	if slices.ContainsFunc(a.Missing, func(m api.Reason) bool { return strings.HasPrefix(m.Do, "kafka-acls.sh") }) {
		t.Printf("\nWith allow.everyone.if.no.acl.found=true, as on Amazon MSK, a resource's first ACL locks out all other " +
			"principals.\n")
	}
}
