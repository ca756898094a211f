package manybrokers

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

const (
	latency  = 50 * time.Millisecond
	noBroker = -1
)

func eachCluster(t *testing.T, sizes []int, test func(t *testing.T, c *cluster)) {
	for _, brokers := range sizes {
		for _, level := range []string{"offsetsTopic", "polling"} {
			t.Run(fmt.Sprint(brokers, "/", level), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { test(t, newCluster(t, brokers, level, latency)) })
			})
		}
	}
}

func TestEveryScrapeIsComplete(t *testing.T) {
	eachCluster(t, sampling.Pick([]int{30, 100, 300}, []int{30}), func(t *testing.T, c *cluster) {
		c.startSidecar(2 * step)
		most, _, busiest := c.watch(time.Minute, noBroker, 2*step)
		require.LessOrEqual(t, most.mostOpen, 10, "five, and at startup five more to the bootstrap broker")
		require.LessOrEqual(t, most.requests, 10*60)

		// The busiest broker is a coordinator, or the one whose metadata is polled.
		c.network.freeze(busiest)
		c.watch(time.Minute, int32(slices.Index(c.ListenAddrs(), busiest)), 2*step)
		c.network.freeze("")
		for range 5 {
			c.advance()
		}
		c.watch(step, noBroker, 2*step)
	})
}

func TestBrokerIsFrozenAtStartup(t *testing.T) {
	for frozen := range int32(3) { // either bootstrap broker, or another
		eachCluster(t, []int{5}, func(t *testing.T, c *cluster) {
			c.network.freeze(c.ListenAddrs()[frozen])
			c.startSidecar(45*time.Second, "--kafka.bootstrap="+c.ListenAddrs()[1])
			c.watch(30*time.Second, frozen, 2*step)
		})
	}
}

func TestStrictBudgetRefreshesLessOften(t *testing.T) {
	sampling.Skip(t)
	eachCluster(t, []int{30, 100}, func(t *testing.T, c *cluster) {
		const period, seconds = 2 * time.Minute, 120
		c.startSidecar(4*time.Minute, "--poll.max-connections=16", "--poll.max-requests-per-second=50")
		_, total, _ := c.watch(period, noBroker, period)
		require.LessOrEqual(t, total.mostOpen, 16)
		require.LessOrEqual(t, total.dials, 4*seconds+16)
		require.LessOrEqual(t, total.requests, 50*seconds+25)
	})
}

func (c *cluster) startSidecar(warmUp time.Duration, flags ...string) {
	s, err := sidecar.Start(c.config(append(flags, "--lag.metrics.partitions=kafka-exporter")...), "", "test", slog.New(slog.DiscardHandler))
	require.NoError(c.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(c.t, s.Wait(ctx)) })
	c.t.Cleanup(func() { cancel(); running.Wait() })
	for range warmUp / step {
		c.advance()
	}
	require.Equal(c.t, !c.hasLog, s.View().Assignment.Polled)
}

// watch scrapes the sidecar after each step. Every series that does not depend on the frozen broker must be present, and no more
// than maxAge behind the cluster.
func (c *cluster) watch(period time.Duration, frozen int32, maxAge time.Duration) (most, total traffic, busiest string) {
	c.network.take()
	var endsAge, commitsAge float64
	for range period / step {
		c.advance()
		series := c.scrape()
		requireAtLeast := func(least int64, name string) {
			if value, exists := series[name]; !exists || int64(value) < least {
				c.t.Fatalf("at offset %d, %s is %v (present: %t); %.1000s", c.end, name, value, exists, c.get("/readyz"))
			}
		}
		recent := c.end + 1 - int64(maxAge/step)
		for i := range groupCount * partitions {
			id, p := name(i/partitions), int32(i%partitions)
			if c.LeaderFor(id, p) == frozen {
				continue
			}
			labels := fmt.Sprintf(`partition="%d",topic=%q}`, p, id)
			requireAtLeast(recent, "kafka_topic_partition_current_offset{"+labels)
			requireAtLeast(0, "kafka_topic_partition_oldest_offset{"+labels)
			if c.coordinator(id) != frozen {
				requireAtLeast(recent, fmt.Sprintf("kafka_consumergroup_current_offset{consumergroup=%q,%s", id, labels))
				requireAtLeast(0, fmt.Sprintf("kafka_consumergroup_lag{consumergroup=%q,%s", id, labels))
			}
		}
		require.NotContains(c.t, c.get("/v1/groups?limit=100"), `"state":"stalled"`, "old data is not a stall")
		endsAge = max(endsAge, series["kraftside_lag_end_offsets_age_seconds"])
		commitsAge = max(commitsAge, series["kraftside_lag_commits_age_seconds"])
	}
	most, total, busiest = c.network.take()
	brokers := float64(len(c.ListenAddrs()))
	c.t.Logf("frozen %d: per broker %.1f requests/s (most %.1f) and %.1f connections (most %d); %.1f dials/s; "+
		"end offsets up to %.0f s old, commits %.0f s", frozen, float64(total.requests)/period.Seconds()/brokers,
		float64(most.requests)/period.Seconds(), float64(total.mostOpen)/brokers, most.mostOpen, float64(total.dials)/period.Seconds(),
		endsAge, commitsAge)
	return most, total, busiest
}

func (c *cluster) scrape() map[string]float64 {
	began, series := time.Now(), make(map[string]float64)
	for line := range strings.Lines(c.get("/metrics")) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" {
			series[name], _ = strconv.ParseFloat(value, 64) // no series of interest has a space in a label
		}
	}
	require.Zero(c.t, time.Since(began), "a scrape never waits for brokers")
	return series
}

func (c *cluster) get(path string) string {
	client := http.Client{Transport: &http.Transport{
		DialContext: c.network.VirtualNetwork.DialContext, DisableKeepAlives: true, DisableCompression: true,
	}}
	resp, err := client.Get("http://" + apiAddress + path)
	require.NoError(c.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(c.t, err)
	return string(body)
}
