package convert

import "github.com/kraftside/kraftside/web/api"

// SetAccess sets s.Access, and replaces the configured group source auto with the source that was chosen.
func SetAccess(s *api.Status, a *api.Access) {
	s.Access = a
	switch source := &s.Groups.Source; {
	case *source == nil || **source != "auto":
	case a == nil:
		*source = nil
	case a.Level == "polling":
		*source = new("poll")
	default:
		*source = new("kafka")
	}
}
