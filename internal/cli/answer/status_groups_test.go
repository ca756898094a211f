package answer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func TestStatusDuringRollout(t *testing.T) {
	for _, c := range []struct {
		name, groups, note string
		missing            []api.Missing
	}{
		{"complete", "none", "", nil},
		{"no coordinator is missing", "none", "", []api.Missing{{Broker: 1, Covered: true}}},
		{"idle or frozen peer", "unknown", "", []api.Missing{{Broker: 1}}},
		{"broker down", "unknown", "", []api.Missing{{Broker: 9, NotListening: true}}},
		{"one sidecar of three", "unknown", "no sidecar is listening on brokers 1,2 during a rollout, this is expected",
			[]api.Missing{{Broker: 1, NotListening: true}, {Broker: 2, NotListening: true}}},
		{"no token", "unknown", "it may not query its peers on broker 1 without a shared token",
			[]api.Missing{{Broker: 1, Unauthorized: true}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := display.NewText(&display.Output{})
			s := NewStatus(&api.Status{
				Ready: true, Missing: c.missing, Health: &api.Health{BrokersDown: []api.BrokerDown{{Broker: 9}}},
			}, false)
			groups, _, _ := strings.Cut(s.groupRows(text)[0][1], ":")
			require.Equal(t, c.groups, groups)
			s.rollout(text)
			note := strings.Join(strings.Fields(string(text.Bytes())), " ")
			require.Contains(t, note, c.note)
			require.Equal(t, c.note == "", note == "")
		})
	}
}
