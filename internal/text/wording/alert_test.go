package wording

import (
	"testing"
)

func TestAlertGolden(t *testing.T) {
	requireGolden(t, "alert", samples{
		"AffectedGroups": {
			AffectedGroups([]string{"a"}, false), AffectedGroups([]string{"a", "b"}, false), AffectedGroups([]string{"a", "b"}, true),
			AffectedGroups([]string{"a", "b", "c", "d"}, false),
		},
		"GroupsBehind":        {GroupsBehind()},
		"GroupsUnavailable":   {GroupsUnavailable("authentication failed", "check the password")},
		"OwnProblem":          {OwnProblem},
		"MetadataUnavailable": {MetadataUnavailable("no controller is reachable", "check metadata.controllers", false), MetadataUnavailable("authentication failed", "check the password", true)},
	})
}
