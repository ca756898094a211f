package answer

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// PastSubject is the output of `explain --at` for a broker, a topic or the cluster.
type PastSubject struct {
	Subject api.Subject `json:"subject"`
	At      api.Time    `json:"at"`
	// Incidents lists those near that time, and Signals holds the means of its minute.
	Incidents []api.Incident `json:"incidents"`
	Signals   []api.Signal   `json:"signals,omitempty"`
	Scope
}

// Text prints whether the subject had an incident, its signals, and the incidents.
func (p *PastSubject) Text(t *display.Text) {
	common := &Explanation{Incidents: p.Incidents, Scope: p.Scope, Past: &Past{Since: p.At, Until: p.At}}
	id, when := subject.FromAPI(&p.Subject), t.Second(int64(p.At))
	switch i := common.WorstPastIncident(); {
	case i != nil:
		document.PrintHeadline(t, i.Severity, fmt.Sprintf("%s had a %s incident at %s.", id.Title(), i.Severity, when))
	case len(p.Signals) > 0:
		document.PrintHeadline(t, "info", fmt.Sprintf("No incident of %s is recorded at %s.", id, when))
	default:
		document.PrintHeadline(t, "unknown", fmt.Sprintf("Neither an incident nor a signal of %s is recorded at %s.", id, when))
	}
	signalTable(t, p.Signals)
	common.incidents(t)
}
