// Command released generates the store that a released version leaves on disk. It builds the sidecar from the current
// source tree, runs it against logs that exercise everything the store persists, and stops it. The ./add script runs
// this command in a released tree.
//
//	go run ./test/replay/released STORE.zip
//
// The sidecar is the real binary, connected over loopback to a simulated quorum and brokers. A run takes half a minute,
// because a rebalance only becomes slow as wall-clock time passes.
package main

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"time"

	"github.com/kraftside/kraftside/test/bench/process"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: released STORE.zip")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	if err := write(ctx, os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "released:", err)
		os.Exit(1)
	}
}

// write runs the sidecar and archives its store.
func write(ctx context.Context, archive string) (err error) {
	dir, err := os.MkdirTemp("", "kraftside-released-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	binary, err := process.Build(ctx, dir)
	if err != nil {
		return err
	}
	c, err := newCluster()
	if err != nil {
		return err
	}
	defer c.close()
	r, err := newReceiver()
	if err != nil {
		return err
	}
	defer r.close()
	store := filepath.Join(dir, "store")
	flags := append(process.Kafka(c.brokers.ListenAddrs(), c.addresses),
		"--store.dir", store, "--telemetry.slow-after", "1s", "--telemetry.otlp.endpoint", r.url, "--telemetry.otlp.protocol", "http")
	// Run twice. On reopening, the database flushes its write-ahead log, so the second run finds the first run's data
	// in table files.
	for _, drive := range []func(context.Context, *cluster, *receiver, *process.Sidecar) error{firstRun, secondRun} {
		s, err := process.Start(ctx, binary, flags...)
		if err != nil {
			return err
		}
		if err := errors.Join(drive(ctx, c, r, s), s.Stop()); err != nil {
			return err
		}
	}
	return pack(store, archive)
}

// pack writes a store directory to a zip file.
func pack(store, archive string) error {
	f, err := os.Create(archive)
	if err != nil {
		return err
	}
	z := zip.NewWriter(f)
	return errors.Join(z.AddFS(os.DirFS(store)), z.Close(), f.Close())
}
