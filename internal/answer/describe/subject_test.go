package describe

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestHighSignalInARecordingLastsUntilItsEnd(t *testing.T) {
	end := time.Date(2027, 1, 3, 2, 0, 0, 0, time.UTC)
	since := api.Time(end.Add(-time.Minute).UnixMilli())
	d := &api.SubjectDiagnosis{
		Subject: api.Subject{Kind: "broker", Name: "3"},
		Signals: []api.Signal{{Kind: "cpuThrottling", Title: "CPU throttling", Unit: "ratio", Value: 0.5, AbnormalSince: &since}},
	}
	SetAnswer(d, humanize.Clock{Now: end.Add(time.Hour), End: end})
	assert.Equal(t, []string{"High CPU throttling for 1 min: 50%."}, d.Answer.Also)
}
