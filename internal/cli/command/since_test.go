package command

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

func TestPeriodWithAnEnd(t *testing.T) {
	out := &display.Output{Clock: humanize.Clock{Now: time.Date(2026, 3, 2, 23, 0, 0, 0, time.UTC)}}
	for flags, want := range map[[2]string]string{
		{"22:00", "06:00"}: "between 2026-03-01 22:00:00 UTC and 06:00:00 UTC",
		{"22:00", "23:30"}: "between 22:00:00 UTC and 23:00:00 UTC",
		{"3h", "2h"}:       "between 20:00:00 UTC and 21:00:00 UTC",
		{"", "06:00"}:      "between 05:00:00 UTC and 06:00:00 UTC",
		{"2h", "3h"}:       "history: --since must not be later than --until",
	} {
		p := period{since: moment{text: flags[0]}, until: moment{text: flags[1]}}
		p.orLastHour()
		if err := p.read("history", out); err != nil {
			assert.EqualError(t, err, want)
		} else {
			assert.Equal(t, want, p.text(out))
		}
	}
}
