package convert

import (
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func newAffectedGroups(f *diagnose.Finding) *api.AffectedGroups {
	if len(f.Groups) == 0 {
		return nil
	}
	return &api.AffectedGroups{Groups: f.Groups, More: f.MoreGroups}
}

// SubjectDiagnosis converts the report about a broker, a topic or the cluster to its API form.
func SubjectDiagnosis(clock humanize.Clock, id subject.ID, r diagnose.Report, incidents api.IncidentList) *api.SubjectDiagnosis {
	d := &api.SubjectDiagnosis{Subject: *subject.ToAPI(id), Diagnosis: *Diagnosis(r), Incidents: api.OrEmpty(incidents.Incidents)}
	d.Completeness = incidents.Completeness
	describe.SetSettlingIncident(&d.Diagnosis, d.Incidents, clock.Now)
	describe.SetAnswer(d, clock)
	return d
}
