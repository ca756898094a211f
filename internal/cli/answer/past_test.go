package answer

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/web/api"
)

func TestNearbyIncidentIsLabeled(t *testing.T) {
	at := &Past{Since: 100, Until: 100}
	for name, c := range map[string]struct {
		incident api.Incident
		want     string
	}{
		"open":                {api.Incident{Start: 50, End: new(api.Time(150))}, ""},
		"later":               {api.Incident{Start: 150, Ongoing: true}, "(later)   "},
		"earlier":             {api.Incident{Start: 10, End: new(api.Time(50))}, "(earlier)   "},
		"with unknown start":  {api.Incident{Start: 150, StartIsBound: true, Ongoing: true}, ""},
		"with an unknown end": {api.Incident{Start: 10, LastSeen: 50}, ""},
	} {
		assert.Equal(t, c.want, at.relationOf(&c.incident), name)
	}
	assert.Empty(t, (*Past)(nil).relationOf(&api.Incident{Start: 150}), "the answer is about the present")
}
