package alerts

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

// withTwoBrokers makes brokers 1 and 2 the only replicas of one topic each, and returns a function that starts or stops one.
func (w *world) withTwoBrokers() func(broker int, isRunning bool) {
	w.Topic("orders", 0)
	w.Topic("other", 0)
	w.moveTo(1, "$10")
	w.moveTo(2, "$11")
	return func(broker int, isRunning bool) {
		w.setRunning(broker, []string{1: "$10", 2: "$11"}[broker], isRunning)
	}
}

func TestOutageKeepsItsKeyWhenTheStateIsLost(t *testing.T) {
	for _, c := range []struct {
		between       time.Duration
		isForExplicit bool
		want          string
	}{
		{10 * time.Second, false, "clusterUnreachable critical"}, {30 * time.Second, false, "brokerDown critical 2"},
		{30 * time.Second, true, "clusterUnreachable critical"}, {5 * time.Minute, true, "brokerDown critical 2"},
	} {
		t.Run(fmt.Sprint(c.between, c.isForExplicit), func(t *testing.T) {
			simulate(t, func(w *world) {
				w.rules.Config.IsForExplicit = c.isForExplicit
				set := w.withTwoBrokers()
				set(2, false)
				w.Run(c.between)
				set(1, false)
				w.Run(4 * time.Minute)
				w.rules.Started = time.Now()
				w.Run(10 * time.Second)
				set(2, true)
				assert.Equal(t, []string{c.want}, w.active())
			})
		})
	}
}

func TestLostAlertIsResolvedIfThePodsReturnOneByOne(t *testing.T) {
	simulate(t, func(w *world) {
		set := w.withTwoBrokers()
		set(1, false)
		set(2, false)
		w.Run(5 * time.Minute)
		set(2, true)
		w.Run(10 * time.Second)
		w.rules.Started = time.Now()
		w.Run(10 * time.Second)
		set(1, true)
		w.watch(10 * time.Second)
		var kinds []string
		for _, a := range w.presumed {
			kinds = append(kinds, a.Kind+a.Broker)
		}
		assert.Subset(t, kinds, []string{"clusterUnreachable", "brokerDown1", "brokerDown2"})
	})
}

func TestUnobservedCrashLoopIsOneIncident(t *testing.T) {
	simulate(t, func(w *world) {
		set := w.withTwoBrokers()
		set(1, false)
		for range 3 {
			set(2, false)
			w.Run(10 * time.Second)
			set(1, true)
			w.Run(40 * time.Second)
			set(2, true)
			set(1, false)
		}
		set(1, true)
		w.Run(20 * time.Minute)
		require.Empty(t, w.active())
		all := w.View().Incidents.About(subject.OfCluster())
		require.Len(t, all, 1)
		assert.InDelta(t, 110_000, all[0].End-all[0].Start, 2000)
	})
}
