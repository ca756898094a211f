package telemetry

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// lagMeter runs play in a simulated world and returns that world's meter.
func lagMeter(t *testing.T, cluster string, series LagSeries, play func(*lagtest.World)) *Meter {
	var w *lagtest.World
	synctest.Test(t, func(t *testing.T) {
		w = lagtest.New(t, nil)
		play(w)
	})
	m, _ := newMeter(t, func(o *Options) {
		o.ClusterName, o.View, o.Lag, o.LagSeries = cluster, w.View, func() *lag.Tracker { return w.Tracker }, series
	})
	return m
}

// troubleMeter returns a meter in which every lag metric has a sample.
func troubleMeter(t *testing.T, cluster string) *Meter {
	return lagMeter(t, cluster, LagSeries{Worst: 3, Groups: regexp.MustCompile("^fine$"), Topics: regexp.MustCompile("clicks|secret")}, (*lagtest.World).Trouble)
}

func TestLagSamples(t *testing.T) {
	text, _ := scrape(t, troubleMeter(t, ""), "")
	lines := regexp.MustCompile(`(?m)^kraftside_(lag|group_(lag|topic|until|lost))_.*\n`).FindAllString(text, -1)
	datadriven.RunTest(t, filepath.Join("testdata", "lag"), func(*testing.T, *datadriven.TestData) string { return strings.Join(lines, "") })
}

// The number of series is bounded, and abandoned groups do not crowd out a group whose application is down.
func TestLagSeriesAreBounded(t *testing.T) {
	sampling.Skip(t)
	m := lagMeter(t, "", LagSeries{Worst: 2, Groups: regexp.MustCompile("old"), Topics: regexp.MustCompile(".")}, func(w *lagtest.World) {
		orders := w.Topic("orders", 1)
		for n := range maxSelected + 10 {
			w.Reader(fmt.Sprint("old-", n), "orders", 0).Leave()
		}
		w.Run(10 * time.Second)
		<-time.After(7 * time.Hour)
		down := w.Reader("down", "orders", 0)
		down.GoTo(orders.End())
		down.Leave()
		w.Run(30 * time.Second)
	})
	text, _ := scrape(t, m, "")
	require.Equal(t, maxSelected+2, strings.Count(text, "kraftside_group_lag_seconds{"))
	require.Equal(t, maxSelected, strings.Count(text, "kraftside_group_topic_lag_seconds{"))
	require.Contains(t, text, `kraftside_group_lag_seconds{group="down"}`)
	require.Contains(t, text, fmt.Sprintf(`kraftside_lag_groups{state="stalled"} %d`, maxSelected+11))
}

// An abandoned group does not page for lost messages, unlike a group that shows any sign of life.
func TestAbandonedGroupDoesNotPage(t *testing.T) {
	m := lagMeter(t, "", LagSeries{}, func(w *lagtest.World) {
		<-time.After(time.Until(w.Now())) // align the clock with the timestamps of the group records
		orders := w.Topic("orders", 1, "retention.ms", "3600000")
		w.Reader("abandoned", "orders", 0).Leave()
		w.Groups(0, `11 {"groupId":"abandoned-share"} {"epoch":1}`)
		w.Shares = map[string][]lag.ShareOffset{"abandoned-share": {{Topic: "orders", Lag: -1}}}
		crashing, memberless := w.Reader("crashing", "orders", 0), w.Reader("memberless", "orders", 0)
		memberless.Leave()
		w.Run(20 * time.Second)
		<-time.After(7 * time.Hour)
		w.Start()
		orders.Start = 10
		w.Run(10 * time.Second)
		crashing.Leave()
		memberless.GoTo(0)
		w.Run(30 * time.Second)
	})
	text, _ := scrape(t, m, "")
	require.Equal(t, []string{`lost_messages{group="crashing"} 10`, `lost_messages{group="memberless"} 10`},
		regexp.MustCompile(`lost_messages\{.*`).FindAllString(text, -1))
	require.Contains(t, text, `kraftside_group_until_loss_seconds{group="abandoned"} 0`, "the ticket remains")
	for group, severity := range map[string]string{"abandoned": "info", "crashing": "critical", "memberless": "critical"} {
		require.Contains(t, text, fmt.Sprintf(`kraftside_group_finding{group=%q,kind="messagesLost",severity=%q} 1`, group, severity))
	}
}

// An autoscaler keeps its message lag series while the last offset may be a transaction marker.
func TestMessageLagOfPossibleMarker(t *testing.T) {
	all := regexp.MustCompile(".")
	text, _ := scrape(t, lagMeter(t, "", LagSeries{Groups: all, Topics: all}, func(w *lagtest.World) {
		orders := w.Topic("orders", 0)
		orders.Denied = []kmsg.Key{kmsg.DescribeProducers}
		orders.Commit()
		w.Reader("g", "orders", 0)
		w.Run(time.Minute)
	}), "")
	require.Equal(t, []string{`lag_messages{group="g"} 1`, `lag_messages{group="g",topic="orders"} 1`},
		regexp.MustCompile(`lag_\w+\{group.*`).FindAllString(text, -1))
}
