package answer

import (
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/web/api"
)

// unparsable returns a line for each member whose subscription or assignment cannot be parsed.
func unparsable(g *api.Group) (lines []string) {
	for i := range g.Members {
		if m := &g.Members[i]; len(m.Unparsable) > 0 {
			lines = append(lines, "the "+human.And(m.Unparsable)+" of member "+human.Name(m.MemberID))
		}
	}
	return human.Limit(lines, human.MaxListed)
}
