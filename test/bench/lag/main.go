// Command lag measures the accuracy of consumer lag on a real Kafka broker. Groups keep up, stop, fall behind and catch
// up on a steady, a bursty and a nearly idle topic. Time lag is checked against timestamps that the producers embed in
// the messages, and offset lag against kafka-consumer-groups.sh. A run takes 6 minutes.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// phase is how long the groups consume at each speed.
const phase = time.Minute

func main() {
	if err := measure(); err != nil {
		fmt.Fprintln(os.Stderr, "lag:", err)
		os.Exit(1)
	}
}

// run is a cluster with its clients and sidecars.
type run struct {
	*realkafka.Cluster
	tools    *jvm.Process
	topics   []*topic
	watchers []*watcher
	running  sync.WaitGroup
}

func measure() error {
	dir, err := os.MkdirTemp("", "kraftside-lag-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := new(run)
	if r.Cluster, err = realkafka.Run(filepath.Join(dir, "kafka"), realkafka.Config{Controllers: 1, Brokers: 1}); err != nil {
		return err
	}
	defer r.Close()
	defer r.running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), 4*phase+10*time.Minute)
	defer cancel()
	if r.tools, err = jvm.StartProcess(ctx, r.Version(), "Tools", filepath.Join(dir, "tools.log"), nil); err != nil {
		return err
	}
	if err := errors.Join(r.startTopics(ctx), r.watch(ctx, "kafka", config.OffsetsKafka), r.watch(ctx, "dir", config.OffsetsDir)); err != nil {
		return err
	}
	if err := r.play(ctx); err != nil {
		return err
	}
	return r.report(ctx)
}

// play runs one phase per consumption speed, given as a multiple of the produce rate.
func (r *run) play(ctx context.Context) error {
	for _, speed := range []float64{50, 0, 0.5, 4} {
		r.set(true, speed)
		for end := time.Now().Add(phase); time.Now().Before(end); time.Sleep(time.Second) {
			r.sample()
		}
		r.set(false, 0)
		if speed == 0 {
			if err := r.watch(ctx, "kafka, started late", config.OffsetsKafka); err != nil {
				return err
			}
		}
		time.Sleep(20 * time.Second) // let the tool and the sidecars converge on the same offsets
		if err := r.compareMessages(); err != nil {
			return err
		}
	}
	return nil
}

// watch starts a sidecar with the default configuration of `kraftside run` and the given offsets source.
func (r *run) watch(ctx context.Context, name string, source config.OffsetsSource) error {
	c := config.Default()
	c.Metadata.Controllers, c.Kafka.Bootstrap = r.ControllerBootstrap(), r.Bootstrap()
	c.HTTP.Listen, c.Admin.Listen, c.Offsets.Source = "127.0.0.1:0", "", source
	if source == config.OffsetsDir {
		c.Metadata.Dir = r.LogDir(1)
	}
	s, err := sidecar.Start(c, "", "bench", slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	r.running.Go(func() { _ = s.Wait(ctx) }) // a failure shows up as missing samples
	r.watchers = append(r.watchers, &watcher{name: name, tracker: s.Lag(), samples: make(map[sample]bool)})
	return nil
}
