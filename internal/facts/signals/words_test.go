package signals

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestAbnormalSignals(t *testing.T) {
	all := []api.Signal{
		{Title: "disk latency", Unit: "seconds", Value: 0.233, Usual: new(0.0004), Others: new(0.001), AbnormalSince: api.TimeOf(760_000), Source: "/data"},
		{Title: "disk utilization", Unit: "ratio", Value: 0.9, Usual: new(0.85)},
		{Title: "connections", Unit: "count", Value: 900, Usual: new(880.0), Others: new(40.0), AboveOthers: true, Source: "10.0.4.17", SourceValue: 860},
	}
	require.Equal(t, []string{
		"High disk latency for 4 min: 233 ms, usually under 1 ms, compared with 1 ms on the other brokers.",
		"High connections: 900 (860 from 10.0.4.17), compared with 40 on the other brokers.",
	}, DescribeHigh(all, 1_000_000))
}
