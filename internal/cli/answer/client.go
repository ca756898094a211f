package answer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// unparsable returns a line for each member whose subscription or assignment cannot be parsed.
func unparsable(g *api.Group) (lines []string) {
	for i := range g.Members {
		if m := &g.Members[i]; len(m.Unparsable) > 0 {
			lines = append(lines, "the "+humanize.And(m.Unparsable)+" of member "+humanize.Name(m.MemberID)+" cannot be parsed")
		}
	}
	return humanize.Limit(lines, humanize.MaxListed)
}

// library returns the line that names the group's framework or client library, if its records reveal anything about it.
func library(g *api.Group) []string {
	switch f := g.Framework; {
	case f != nil && f.Confidence == "certain":
		return []string{humanize.Escape(f.Name)}
	case f != nil:
		return []string{humanize.Escape(f.Name + " (" + f.Confidence + ")")}
	case len(g.ClientLibraries) == 0:
		return nil
	case g.ClientLibraryUnconfirmed:
		return []string{humanize.Escape(humanize.Or(append(slices.Clone(g.ClientLibraries), "a library that kraftside does not know")))}
	}
	return []string{humanize.Escape(wording.ClientLibrary(g.ClientLibraries))}
}

// migration returns the lines that describe the group's migration to the consumer protocol (KIP-848).
func migration(g *api.Group) (lines []string) {
	var classic []wording.GroupMember
	for i := range g.Members {
		if m := &g.Members[i]; m.ClassicProtocol {
			member := wording.GroupMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
			if m.InstanceID != nil {
				member.InstanceID = *m.InstanceID
			}
			classic = append(classic, member)
		}
	}
	if len(classic) > 0 {
		lines = append(lines, wording.StillClassic(classic, len(g.Members)))
	}
	for _, reason := range g.MigrationBlockers {
		lines = append(lines, wording.MigrationBlocked(reason))
	}
	return lines
}
