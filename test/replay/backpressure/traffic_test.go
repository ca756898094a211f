//go:build unix

package backpressure

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// minutes is the length of a replay.
const minutes = 5

// replay is a period of a recording, and the access level at which a sidecar watches it.
type replay struct {
	recording *simcluster.Recording
	start     time.Time
	polls     bool
}

// network sends a sidecar's connections through the proxy.
type network struct {
	*simcluster.Network
	proxy *proxy.Faulty
}

func (n network) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	return n.proxy.DialContext(ctx, kind, address)
}

// run returns the traffic of a sidecar whose responses have a fault.
func (r replay) run(t *testing.T, fault proxy.Fault) traffic {
	var exchanges []proxy.Exchange
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(r.start))
		cluster := simcluster.NewNetwork(r.recording, 0)
		defer cluster.Wait()
		faulty := &proxy.Faulty{Fault: fault, Dial: cluster.DialContext}
		s, err := sidecar.Start(r.config(network{cluster, faulty}), "", "test", slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), minutes*time.Minute)
		defer cancel()
		require.NoError(t, s.Wait(ctx))
		exchanges = faulty.Exchanges()
	})
	return summarize(exchanges, r.start)
}

func (r replay) config(n network) *config.Config {
	c := config.Default()
	c.Network = n
	c.Kafka.Bootstrap = n.Bootstrap()
	c.Groups.Scope = config.ScopeAll
	c.HTTP.Listen, c.Admin.Listen, c.Store.Dir = "", "", ""
	c.Connect.StatusTopics = r.recording.StatusTopics()
	c.Lag.FetchBatchHeaders = true
	if r.polls {
		c.Metadata.Source, c.Offsets.Source = config.SourcePoll, config.OffsetsPoll
	} else {
		c.Metadata.Source, c.Metadata.Controllers = config.SourceQuorum, []string{simcluster.Controller}
	}
	return c
}

// kindOf names the purpose of a request. Some APIs have several, with different callers and schedules.
func kindOf(req kmsg.Request) string {
	name := kmsg.NameForKey(req.Key())
	switch r := req.(type) {
	case *kmsg.FetchRequest:
		switch topic := &r.Topics[0]; {
		case topic.TopicID == metadataTopicID:
			return name + " of the metadata log"
		case topic.Partitions[0].PartitionMaxBytes == 1 && topic.Topic != "":
			return name + " of a batch"
		case topic.Topic != "":
			return name + " of connector states"
		}
	case *kmsg.ListOffsetsRequest:
		if r.IsolationLevel != 0 {
			return name + " for the last stable offset"
		}
		if r.Topics[0].Partitions[0].Timestamp >= 0 {
			return name + " by timestamp"
		}
	}
	return name
}

var metadataTopicID = [16]byte{15: 1}

// usage counts requests, and bytes in both directions.
type usage struct{ requests, bytes int }

func (u *usage) add(e *proxy.Exchange) {
	u.requests++
	u.bytes += e.Bytes
}

// traffic summarizes a replay.
type traffic struct {
	total, affected usage
	byMinute        [minutes]usage
	byKind          map[string]usage
	// lastOfKind holds the time of the last request of each kind, since the start.
	lastOfKind map[string]time.Duration
}

func summarize(exchanges []proxy.Exchange, start time.Time) traffic {
	sum := traffic{byKind: make(map[string]usage), lastOfKind: make(map[string]time.Duration)}
	exchanges = slices.DeleteFunc(exchanges, func(e proxy.Exchange) bool { return e.At.Sub(start) >= minutes*time.Minute })
	for i := range exchanges {
		e := &exchanges[i]
		kind, since := kindOf(e.Request), e.At.Sub(start)
		sum.total.add(e)
		sum.byMinute[since/time.Minute].add(e)
		if e.IsAffected {
			sum.affected.add(e)
		}
		ofKind := sum.byKind[kind]
		ofKind.add(e)
		sum.byKind[kind] = ofKind
		sum.lastOfKind[kind] = max(sum.lastOfKind[kind], since)
	}
	return sum
}
