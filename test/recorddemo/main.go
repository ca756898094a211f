//go:build unix

// Command recorddemo records the cluster that `kraftside demo` replays. It starts a real Kafka cluster, runs a scenario
// on it, and archives the metadata log and __consumer_offsets as the servers wrote them.
//
//	go run ./test/recorddemo -o demo/recording.zip
//
// It fails if the cluster deviates from the scenario: each step waits for its expected effect on the stored hashes and
// checks that nothing else changed. A run takes about three minutes.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"time"

	"github.com/kraftside/kraftside/demo"
	"github.com/kraftside/kraftside/test/realkafka"
)

// limit is the timeout for the whole recording.
const limit = 15 * time.Minute

func main() {
	out := flag.String("o", "recording.zip", "the `FILE` to write")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := run(ctx, *out); err != nil {
		fmt.Fprintln(os.Stderr, "recorddemo:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out string) (err error) {
	dir, err := os.MkdirTemp("", "recorddemo-")
	if err != nil {
		return err
	}
	servers, logs := filepath.Join(dir, "servers"), filepath.Join(dir, "logs")
	if err := errors.Join(os.Mkdir(servers, 0o755), os.Mkdir(logs, 0o755)); err != nil {
		return err
	}
	m, err := play(ctx, servers, logs)
	if err != nil {
		return fmt.Errorf("%w\nthe servers' files are kept in %s", err, servers)
	}
	return errors.Join(pack(out, logs, m), os.RemoveAll(dir))
}

// play runs the scenario on a cluster whose files are in the servers directory, and copies the cluster's logs to the
// logs directory.
func play(ctx context.Context, servers, logs string) (m *demo.Manifest, err error) {
	start := time.Now()
	cluster, err := realkafka.Run(servers, configuration())
	if err != nil {
		return nil, err
	}
	r, err := newRecorder(start, cluster)
	if err != nil {
		return nil, errors.Join(err, cluster.Close())
	}
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.scenario(ctx); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, cluster.Tails())
	}
	if m, err = r.capture(ctx, logs); err != nil {
		return nil, fmt.Errorf("record the logs: %w", err)
	}
	return m, nil
}

// configuration returns the cluster configuration. A single controller keeps the log small. No snapshots are taken, and
// only the scenario moves leaders.
func configuration() realkafka.Config {
	return realkafka.Config{
		Controllers: 1,
		Brokers:     3,
		Properties: map[string]string{
			"metadata.log.max.record.bytes.between.snapshots": "20971520",
			"auto.leader.rebalance.enable":                    "false",
			"default.replication.factor":                      "3",
		},
	}
}
