package sidecar

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestWatchVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := webtest.New(t, pipeline.Options{NodeID: 1, Scope: pipeline.Local})
		c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":true}`,
			`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`)
		var queries atomic.Int32
		var hangs, denies, stalls atomic.Bool
		go new(schedule.Scheduler).Run(t.Context(), measureVoters(c.Pipeline, 1, stalls.Load,
			func(ctx context.Context, via kafka.NodeID) ([]metadatalog.Replication, error) {
				queries.Add(1)
				assert.EqualValues(t, 2, via, "the local broker is fenced")
				switch {
				case hangs.Load():
					<-ctx.Done()
					return nil, ctx.Err()
				case denies.Load():
					return nil, kerr.ClusterAuthorizationFailed
				}
				return []metadatalog.Replication{{Voter: 1}}, nil
			}))
		expect := func(after time.Duration, sent int, known bool, why string) {
			time.Sleep(after) // simulated time
			synctest.Wait()
			require.EqualValues(t, sent, queries.Swap(0), why)
			require.Equal(t, known, c.View().Replication != nil, why)
		}
		expect(time.Minute, 12, true, "one query per 5 s")
		c.MetadataProgress(metadatalog.Progress{Problem: new(metadatalog.Problem)})
		expect(time.Minute, 0, false, "the source needs the request budget")
		c.MetadataProgress(metadatalog.Progress{})
		expect(2*votersInterval, 1, true, "the source has worked for one interval")
		hangs.Store(true)
		expect(votersInterval+votersTimeout, 1, false, "an old response is not kept")
		stalls.Store(true)
		expect(time.Minute, 0, false, "the listener checks are asking the controllers")
		stalls.Store(false)
		hangs.Store(false)
		denies.Store(true)
		expect(votersBackoff.Denied, 1, false, "a denied query is rarely repeated")
	})
}
