package merge

import "github.com/kraftside/kraftside/web/api"

// RiskFacts concatenates the facts of several instances, each of which may be nil.
func RiskFacts(parts []*api.RiskFacts) (all api.RiskFacts) {
	for _, part := range parts {
		if part != nil {
			all.Pauses = append(all.Pauses, part.Pauses...)
			all.ExpiringGroups = append(all.ExpiringGroups, part.ExpiringGroups...)
			all.Settings = append(all.Settings, part.Settings...)
		}
	}
	return all
}
