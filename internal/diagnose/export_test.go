package diagnose

import "github.com/kraftside/kraftside/internal/facts/subject"

// Related lets the external tests call related.
func (c *Checker) Related(id subject.ID) []Finding { return c.related(id) }
