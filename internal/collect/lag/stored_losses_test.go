package lag_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

func TestLossOutlastsARestart(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		st := openStore(t, dir)
		defer func() { require.NoError(t, st.Close()) }()
		w := world{lagtest.New(t, st), t}
		restart := func() { // Save is not called, as in a crash
			require.NoError(t, w.Flush())
			require.NoError(t, st.Close())
			st = openStore(t, dir)
			var err error
			w.Pipeline, err = pipeline.New(pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Store: st})
			require.NoError(t, err)
			w.GroupsProgress(offsetslog.Progress{})
			w.Start()
			w.Run(30 * time.Second)
		}
		orders := w.Topic("orders", 10)
		r := w.Reader("g", "orders", 0)
		w.Reader("fine", "orders", 100)
		w.Run(time.Minute)
		r.GoTo(100)
		orders.Start = 300
		w.Run(30 * time.Second)
		since := w.lag().LastLoss.Since

		restart()
		require.Equal(t, []int64{200, 200, since}, []int64{w.lag().Lost, w.Told["g"], w.lag().LastLoss.Since}, "it is counted once")

		r.GoTo(orders.End())
		orders.Rate, r.Every = 0, 0
		w.Run(time.Minute)
		before := w.lag().LastLoss
		w.Tracker.Save()
		for range 2 {
			restart()
			require.Equal(t, []any{lag.KeepsUp, int64(200), before}, []any{w.lag().State, w.lag().Lost, w.lag().LastLoss})
			require.Zero(t, w.Tracker.Group("fine").Lost)
			w.Tracker.Save()
		}

		<-time.After(24 * time.Hour)
		restart()
		require.Zero(t, w.lag().Lost)
	})
}
