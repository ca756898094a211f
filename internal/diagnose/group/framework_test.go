package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/stretchr/testify/require"
	"testing"
)

func TestDelaysByDesign(t *testing.T) {
	c := newCluster(t)
	wait := func(topic string, lasted int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.rename(topic)
			d.stall(0, 9, lasted)
		}
	}
	awaitThread := func(waited int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.Members[0].Classic.Streams, d.Members[0].SessionTimeoutMs = new(groups.StreamsThread), 45_000
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - waited}
			d.stall(0, 9, waited)
		}
	}
	for name, test := range (cases{
		"a retry topic waits for its delay": {wait("t-retry-3600000", 59*minute), nil},
		"a retry topic is late":             {wait("t-retry-3600000", 70*minute), []string{"critical stuck"}},
		"a retry topic has no consumer": {
			func(d *diagnosis) { wait("t-retry-3600000", 70*minute)(d); d.empty(hour) }, []string{"critical noConsumers"},
		},
		"a dead letter topic has no consumer": {func(d *diagnosis) { wait("t-dlt", hour)(d); d.empty(hour) }, []string{"info noConsumers"}},
		"a changelog is read without commits": {func(d *diagnosis) {
			d.subscribe("changelog__g--orders--default")
			d.NoMetadata = true
		}, nil},
		"a closed Kafka Streams instance holds up a rebalance": {awaitThread(40 * second), []string{"info rebalanceWaiting"}},
		"a Kafka Streams instance outlasts its session":        {awaitThread(70 * second), []string{"warning rebalanceWaiting"}},
		"a Kafka Streams application was stalled before": {
			func(d *diagnosis) { awaitThread(40 * second)(d); d.stall(0, 9, 5*minute) }, []string{"critical rebalanceWaiting"},
		},
		"probing rebalances": {func(d *diagnosis) {
			d.churn(15, 2)
			for _, r := range d.rebalances {
				r.Causes = []rebalance.Cause{{Kind: rebalance.ProbingRebalance}}
			}
		}, nil},
	}) {
		d := healthy(c)
		test.change(d)
		d.run()
		var got []string
		for _, f := range d.Findings {
			got = append(got, fmt.Sprint(f.Severity, " ", f.Kind))
		}
		require.Equal(t, test.want, got, name)
		require.NotContains(t, fmt.Sprint(d.Unchecked), "no committed offset", name)
	}
}
