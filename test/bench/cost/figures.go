package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// figures holds the results for one sidecar. Sizes are in bytes.
type figures struct {
	groups         int
	commits        float64 // per second, each for all partitions of a group's topic
	rebalances     float64 // per second
	peak, resident float64 // memory
	mapped         float64 // mean file-backed memory
	cpu            float64 // fraction of a core
	read           float64 // bytes per second, from the broker and the controller
	log            float64 // growth of __consumer_offsets, in bytes per second
	store          float64 // size on disk
	full           float64 // size on disk with a full rebalance history
	series         int
	spans          float64 // per second
	otlp           float64 // bytes per second
}

// scrapeEvery is the scrape interval, in seconds.
const scrapeEvery = 15

// subject is a sidecar under measurement, together with the other sources of its measurements.
type subject struct {
	*process.Sidecar
	store    string   // store directory
	kafka    string   // Kafka's data directory
	servers  []string // Kafka's addresses
	receiver *receiver
	load     *load
}

// start starts the sidecar and the OTLP receiver that it exports to.
func (s *subject) start(ctx context.Context, binary string, cluster *realkafka.Cluster) (err error) {
	if s.receiver, err = newReceiver(); err != nil {
		return err
	}
	s.servers = append(cluster.Bootstrap(), cluster.ControllerBootstrap()...)
	s.Sidecar, err = startSidecar(ctx, binary, s.store, append(process.Kafka(cluster.Bootstrap(), cluster.ControllerBootstrap()),
		// Do not export the initial joins, which are not part of the measurement.
		"--telemetry.otlp.endpoint", s.receiver.url, "--telemetry.otlp.protocol", "http", "--telemetry.otlp.max-age", "10s")...)
	if err != nil {
		s.receiver.close()
	}
	return err
}

func (s *subject) stop() error {
	defer s.receiver.close()
	return s.Stop()
}

// counters is a snapshot of the cumulative counters and directory sizes.
type counters struct {
	at                          time.Time
	usage                       process.Usage
	commits, spans, bytes, read int64
	rebalances                  float64
	series                      int
	storeBytes, logBytes        int64
}

func (s *subject) read(ctx context.Context) (c counters, err error) {
	if c.series, c.rebalances, err = s.metrics(ctx); err != nil {
		return c, err
	}
	if c.storeBytes, err = sizeOf(s.store, func(string) bool { return true }); err != nil {
		return c, err
	}
	if c.logBytes, err = sizeOf(s.kafka, isOffsetsSegment); err != nil {
		return c, err
	}
	c.commits, c.spans, c.bytes = s.load.commits.Load(), s.receiver.spans.Load(), s.receiver.bytes.Load()
	worker, err := s.Worker()
	if err != nil {
		return c, err
	}
	if c.read, err = received(ctx, worker, s.servers); err != nil {
		return c, err
	}
	c.at = time.Now()
	c.usage, err = s.Usage()
	return c, err
}

// metrics returns the number of series at /metrics and the number of explained rebalances.
func (s *subject) metrics(ctx context.Context) (series int, rebalances float64, err error) {
	all, err := s.Get(ctx, "/metrics")
	if err != nil {
		return 0, 0, err
	}
	for line := range strings.Lines(string(all)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		series++
		if strings.HasPrefix(line, "kraftside_rebalances_total{") {
			v, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, '}')+1:]), 64)
			if err != nil {
				return 0, 0, fmt.Errorf("/metrics: %q: %w", line, err)
			}
			rebalances += v
		}
	}
	return series, rebalances, nil
}

func isOffsetsSegment(path string) bool {
	return filepath.Ext(path) == ".log" && strings.HasPrefix(filepath.Base(filepath.Dir(path)), "__consumer_offsets-")
}

// sizeOf returns the total size of the wanted files under dir. It ignores files that disappear during the walk.
func sizeOf(dir string, wanted func(path string) bool) (total int64, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !wanted(path) {
			return ignoreGone(err)
		}
		info, err := entry.Info()
		if err == nil {
			total += info.Size()
		}
		return ignoreGone(err)
	})
	return total, err
}

func ignoreGone(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// measure computes how much the counters change over the given duration, and samples memory usage every second.
func (s *subject) measure(ctx context.Context, duration time.Duration) (f figures, err error) {
	before, err := s.read(ctx)
	if err != nil {
		return f, err
	}
	samples := 0
	for ; time.Since(before.at) < duration; samples++ {
		time.Sleep(min(time.Second, duration-time.Since(before.at)))
		if samples%scrapeEvery == scrapeEvery-1 {
			if _, err := s.Get(ctx, "/metrics"); err != nil {
				return f, err
			}
		}
		u, err := s.Usage()
		if err != nil {
			return f, err
		}
		f.resident += float64(u.Resident)
		f.mapped += float64(u.Mapped)
	}
	f.resident /= float64(max(1, samples))
	f.mapped /= float64(max(1, samples))
	after, err := s.read(ctx)
	if err != nil {
		return f, err
	}
	took := after.at.Sub(before.at).Seconds()
	rate := func(from, to int64) float64 { return float64(to-from) / took }
	f.groups = len(s.load.groups)
	f.peak, f.store, f.series = float64(after.usage.Peak), float64(after.storeBytes), after.series
	f.commits, f.rebalances = rate(before.commits, after.commits), (after.rebalances-before.rebalances)/took
	f.cpu = rate(int64(before.usage.CPU), int64(after.usage.CPU)) / float64(time.Second)
	f.read, f.log = rate(before.read, after.read), rate(before.logBytes, after.logBytes)
	f.spans, f.otlp = rate(before.spans, after.spans), rate(before.bytes, after.bytes)
	return f, nil
}

const (
	// keptRebalances and keptOfGroup are the store's retention limits, in total and per group.
	keptRebalances = 10_000
	keptOfGroup    = 50
	// fillBatch is how many rebalances fill triggers before it waits for the sidecars. A sidecar that falls behind by
	// more than telemetry.otlp.max-age does not count the rebalances.
	fillBatch   = 1000
	fillTimeout = 5 * time.Minute
)

// fill rebalances the groups until the stores reach their retention limit, and records their sizes.
func fill(ctx context.Context, l *load, subjects []*subject, all []figures) (err error) {
	before := make([]counters, len(subjects))
	for i, s := range subjects {
		if before[i], err = s.read(ctx); err != nil {
			return err
		}
	}
	n := min(keptRebalances, keptOfGroup*len(l.groups))
	progress("%d rebalances", n)
	for from := 0; from < n; from += fillBatch {
		to := min(from+fillBatch, n)
		if err := l.rebalances(ctx, from, to); err != nil {
			return err
		}
		for i, s := range subjects {
			if err := s.awaitExplained(ctx, &before[i], to); err != nil {
				return err
			}
		}
	}
	for i, s := range subjects {
		after, err := s.read(ctx)
		if err != nil {
			return err
		}
		all[i].full = float64(after.storeBytes)
	}
	return nil
}

// awaitExplained waits until n more rebalances are explained than in before.
func (s *subject) awaitExplained(ctx context.Context, before *counters, n int) error {
	for late := time.Now().Add(fillTimeout); ; time.Sleep(time.Second) {
		after, err := s.read(ctx)
		if err != nil {
			return err
		}
		if after.rebalances >= before.rebalances+float64(n) {
			return nil
		}
		if time.Now().After(late) {
			return fmt.Errorf("only %.0f of %d rebalances were explained after %s", after.rebalances-before.rebalances, n, fillTimeout)
		}
	}
}
