package convert

import (
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/web/api"
)

// Incident converts an incident to its API form as of now, without its evidence.
func Incident(i *incident.Incident, now time.Time) api.Incident {
	out := incident.ToAPI(i, now)
	out.Finding.ManualURL, out.Evidence = diagnose.Kind(out.Finding.Kind).ManualURL(), nil
	return out
}
