package lag_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/lagtest"
)

func TestDetail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		w.Topic("orders", 100)
		w.Topic("returns", 10)
		w.Reader("billing", "orders", 400)
		stuck := w.Reader("billing", "returns", 1000)
		w.Start()
		w.Run(40 * time.Minute)
		assert.Empty(t, w.Tracker.Detail("billing").Heat, "a group that keeps up costs nothing")

		stuck.Rate = 0
		w.Run(6 * time.Minute)
		d := w.Tracker.Detail("billing")
		require.Len(t, d.Heat, 1)
		assert.Equal(t, "returns", d.Heat[0].Topic)
		assert.Regexp(t, `^0{79,81}1?2{1,2}3{8}4{2,3}$`, d.Heat[0].Levels)
		before, after := d.Flows[10], d.Flows[len(d.Flows)-2]
		assert.InEpsilon(t, 110, before.Produced, 0.05)
		assert.InEpsilon(t, 110, before.Consumed, 0.1)
		assert.InEpsilon(t, 110, after.Produced, 0.05)
		assert.InEpsilon(t, 100, after.Consumed, 0.09)

		assert.NotContains(t, d.Measured[1:], false)

		tracker := w.Tracker
		w.Tracker, stuck.Rate = nil, 1000
		w.Run(2 * time.Minute)
		w.Tracker = tracker
		w.Run(10 * time.Second)
		d = w.Tracker.Detail("billing")
		assert.False(t, d.Measured[len(d.Measured)-3], "the sidecar did not poll")
		w.Run(62 * time.Minute)
		assert.Empty(t, w.Tracker.Detail("billing").Heat)
	})
}
