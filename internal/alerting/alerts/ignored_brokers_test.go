package alerts

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/metadatalog"
)

// ignoreBroker applies a rule about brokers as it is in effect now.
func (w *world) ignoreBroker(match string, until time.Time) {
	rules := []grouprules.Rule{{Match: regexp.MustCompile(match), Ignore: new(true), Until: until}}
	w.groupRules = grouprules.NewForAll(nil, nil, grouprules.InEffect(rules, time.Now()))
}

func TestOutageOfAnIgnoredBrokerIsSentWhenTheRuleEnds(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		w.Reader("billing", "orders", 100)
		until := time.Now().Add(30 * time.Minute)
		w.ignoreBroker("2", until)
		w.setRunning(2, "$10", false)
		w.watch(20 * time.Minute)
		require.Empty(t, w.active())
		w.watch(10 * time.Minute)
		w.ignoreBroker("2", until)
		assert.Equal(t, []string{"brokerDown critical 2"}, w.active())
	})
}

func TestIgnoredBrokerHidesNoOtherBroker(t *testing.T) {
	for name, fail := range map[string]func(*world){
		"another broker is down": func(w *world) {
			w.Topic("other", 10)
			w.moveTo(3, "$11")
			w.setRunning(3, "$11", false)
		},
		"a running broker is out of sync": func(w *world) {
			w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[2,1],"isr":[2]}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 10)
				w.moveTo(2, "$10")
				w.ignoreBroker("2", time.Now().Add(time.Hour))
				w.setRunning(2, "$10", false)
				require.Empty(t, w.active())
				fail(w)
				w.watch(time.Minute)
				require.Len(t, w.active(), 1)
				assert.Contains(t, w.active()[0], "brokerDown critical")
			})
		})
	}
}

func TestIgnoredBrokersHideNoUnreachableCluster(t *testing.T) {
	simulate(t, func(w *world) {
		contact := w.withReadings()
		w.ignoreBroker("1|2", time.Now().Add(time.Hour))
		w.watch(time.Minute)
		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		contact(&readings.Contact{State: readings.Refuses, HasWorked: true, Since: time.Now().UnixMilli()})
		w.watch(time.Minute)
		assert.Equal(t, []string{"clusterUnreachable critical"}, w.active())
	})
}
