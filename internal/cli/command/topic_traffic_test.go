package command

import (
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

// watchedWorld is a cluster whose traffic is watched. Its topics clicks and payments get 10 messages per second. The group ledger
// consumes payments, search consumes clicks, and audit consumes both. The group archive has consumed clicks, and left.
type watchedWorld struct {
	*lagtest.World
	registry *traffic.Registry
	ledger   *lagtest.Reader
}

func (w *watchedWorld) pass(d time.Duration) {
	const interval = 10 * time.Second
	for range d / interval {
		w.Run(interval)
		topics, now := w.View().Image.Topics(), time.Now().UnixMilli()
		var read traffic.Watermarks
		for name, log := range w.Logs {
			topic, _ := topics.ByName(name)
			read.Topics = append(read.Topics, traffic.TopicWatermarks{ID: topic.ID(), Ends: []int64{0, log.End()}})
		}
		w.registry.Add(topics, 1, &read, now)
		w.registry.EndRound(traffic.Round{
			Topics: topics, Now: now, Interval: interval.Milliseconds(),
			IsBlocked: func(image.Topic) bool { return false }, MaxSilence: func(string) int64 { return 0 },
		})
	}
}

// serveWatched simulates 3 minutes of steady traffic and then a change. It returns a function that runs a command, and returns its
// output with single spaces.
func serveWatched(t *testing.T, change func(*watchedWorld)) func(args ...string) string {
	w := &watchedWorld{registry: traffic.NewRegistry()}
	var now time.Time
	synctest.Test(t, func(t *testing.T) {
		w.World = lagtest.New(t, nil)
		<-time.After(time.Until(w.Now())) // metadata records carry the cluster's time
		w.Start()
		w.Topic("clicks", 10)
		w.Topic("payments", 10)
		w.ledger = w.Reader("ledger", "payments", 100)
		w.Reader("search", "clicks", 100)
		w.Reader("audit", "clicks", 100)
		w.Reader("audit", "payments", 100)
		w.Reader("archive", "clicks", 100).Leave()
		w.pass(3 * time.Minute)
		change(w)
		now = time.Now()
	})
	view := *w.View()
	view.Traffic = w.registry
	handler, err := web.New(web.Options{
		View: func() *pipeline.View { return &view }, Now: func() time.Time { return now },
		Lag: func() *lag.Tracker { return w.Tracker }, Commits: w.Pipeline.AppendOffsets,
	})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return func(args ...string) string {
		got := runArgs(append(args, "--server", server.URL))
		return strings.Join(strings.Fields(got.stdout+got.stderr), " ")
	}
}

func stopPayments(d time.Duration) func(*watchedWorld) {
	return func(w *watchedWorld) {
		w.Logs["payments"].Rate = 0
		w.pass(d)
	}
}

func TestTopicsShowTraffic(t *testing.T) {
	run := serveWatched(t, stopPayments(6*time.Minute))
	list := run("topics")
	require.Contains(t, list, "clicks 1 10/s within 10 s unknown audit +2")
	require.Contains(t, list, "payments 1 0/s about 6 min ago unknown audit +1")
	require.Contains(t, list, "__consumer_offsets 1 unknown unknown unknown -")
	require.Contains(t, list, "Unknown traffic: "+string(traffic.NotRead))
	require.Contains(t, run("topics", "--scheme=kafka"), "SIZE HASH GROUPS")
	require.Contains(t, run("topics", "clicks"), "rate 10/s last write within 10 s size unknown")
	require.Contains(t, run("topics", "clicks", "-o", "json"), `"messagesPerSecond": 10,`)
	require.Contains(t, run("explain", "--topic", "clicks"), "It has been growing by 10 offsets per second, and its last write was within 10 s.")
}

func TestGroupsOfTopic(t *testing.T) {
	run := serveWatched(t, func(*watchedWorld) {})
	list := run("groups", "--topic", "clicks", "--sort", "name")
	require.Regexp(t, `archive .* offsets audit .* subscription search .* subscription$`, list)
	require.NotContains(t, list, "ledger")
	require.Contains(t, run("groups", "--topic", "clicsk"), "did you mean clicks?")
}

func TestGroupIsIdleBecauseItsTopicIsSilent(t *testing.T) {
	require.Contains(t, serveWatched(t, stopPayments(time.Minute))("explain", "ledger"), "keeping up", "a short pause")
	require.Contains(t, serveWatched(t, stopPayments(4*time.Minute))("explain", "ledger"),
		"ledger is idle because topic payments has received no message for 4 min.")

	run := serveWatched(t, stopPayments(20*time.Minute))
	require.Contains(t, run("explain", "ledger"), "ledger is idle because topic payments has received no message for 20 min.")
	require.NotContains(t, run("explain", "ledger", "-o", "wide"), "no recent progress")
	require.Contains(t, run("explain", "audit"), "keeping up")

	run = serveWatched(t, func(w *watchedWorld) {
		w.ledger.Rate = 0
		w.pass(20 * time.Second)
		stopPayments(5 * time.Minute)(w)
	})
	require.NotContains(t, run("explain", "ledger"), "is idle", "it has messages to consume")
}

func TestIdleGroupPointsToItsTopic(t *testing.T) {
	run := serveWatched(t, func(w *watchedWorld) {
		w.Wait(time.Since(w.Now()))
		w.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"payments","name":"max.message.bytes","value":"10"}`)
		stopPayments(2 * time.Minute)(w)
	})
	got := run("explain", "ledger")
	require.Contains(t, got, "ledger is idle because topic payments has received no message for 2 min.")
	require.Regexp(t, `The writes to payments .*stopped because .*max.message.bytes.* kraftside explain --topic payments`, got)
	require.Contains(t, run("explain", "audit"), "Topic payments has received no message for 2 min. See kraftside explain --topic payments.")
	require.Contains(t, run("status"), "1 topic problem critical Topic payments has received no message")
	require.Contains(t, run("topics"), "payments 1 0/s about 2 min ago")
	require.NotContains(t, run("groups", "--severity", "critical,warning"), "ledger")
}
