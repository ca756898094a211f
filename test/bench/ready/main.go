// Command ready measures how long a sidecar with an empty store takes to load 2 GB of __consumer_offsets from a real
// broker, and compares the estimates in /readyz with the actual time.
//
//	go run ./test/bench/ready
//
// The log consists of offset commits and is not compacted. Its partitions differ in size, as they do where a few groups
// commit far more often than the rest. The sidecar loads it twice: without a rate limit, and with the default limit.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/bench/traffic"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const (
	groups     = 200
	partitions = 500 // of the topic, all of which are in every commit
)

var clusterConfig = realkafka.Config{
	Controllers: 1, Brokers: 1, JavaOptions: realkafka.AsDeployed("2g"),
	Properties: map[string]string{"offsets.topic.num.partitions": "50", "offsets.topic.segment.bytes": "2000000000"},
}

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "ready:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "kraftside-ready-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	program, err := process.Build(ctx, dir)
	if err != nil {
		return err
	}
	cluster, err := realkafka.Run(filepath.Join(dir, "kafka"), clusterConfig)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if err := fill(ctx, cluster, 2e9); err != nil {
		return err
	}
	flags := process.Kafka(cluster.Bootstrap(), cluster.ControllerBootstrap())
	fmt.Println("without a rate limit")
	if err := measure(ctx, program, append(flags, "--store.dir", filepath.Join(dir, "a"), "--groups.max-bytes-per-second", "1GiB")); err != nil {
		return err
	}
	fmt.Println("with the default rate limit")
	return measure(ctx, program, append(flags, "--store.dir", filepath.Join(dir, "b")))
}

// fill commits offsets until __consumer_offsets has the given size. Group n commits in every nth round.
func fill(ctx context.Context, cluster *realkafka.Cluster, bytes int64) error {
	created, err := cluster.Admin().CreateTopic(ctx, partitions, 1, nil, "orders")
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...))
	if err != nil {
		return err
	}
	defer client.Close()
	topic := traffic.Topic{Name: created.Topic, ID: created.ID, Partitions: partitions}
	const roundsPerCheck = 100
	for round := 0; offsetsBytes(cluster) < bytes; round += roundsPerCheck {
		var commits errgroup.Group
		for n := 1; n <= groups; n++ {
			commits.Go(func() error {
				g := traffic.NewGroup(client, fmt.Sprint("group-", n), topic)
				for r := (round + n - 1) / n * n; r < round+roundsPerCheck; r += n {
					if err := g.Commit(ctx, int64(r)); err != nil {
						return err
					}
				}
				return nil
			})
		}
		if err := commits.Wait(); err != nil {
			return err
		}
	}
	fmt.Printf("__consumer_offsets has %d MB\n", offsetsBytes(cluster)/1e6)
	return nil
}

func offsetsBytes(cluster *realkafka.Cluster) (total int64) {
	segments, _ := filepath.Glob(filepath.Join(cluster.LogDir(1), "__consumer_offsets-*", "*.log")) // the pattern is valid
	for _, segment := range segments {
		if info, err := os.Stat(segment); err == nil {
			total += info.Size()
		}
	}
	return total
}

var estimate = regexp.MustCompile(`\d+ of \d+ partitions[^"]*`)

// measure prints the time until a sidecar is ready, and what /readyz reported at each tenth of that time.
func measure(ctx context.Context, program string, flags []string) error {
	began := time.Now()
	s, err := process.Start(ctx, program, flags...)
	if err != nil {
		return err
	}
	type sample struct {
		at   time.Time
		text string
	}
	var samples []sample
	for range time.Tick(250 * time.Millisecond) {
		body, err := s.Get(ctx, "/readyz")
		if err == nil {
			break
		}
		if time.Since(began) > time.Hour {
			return errors.Join(err, s.Stop())
		}
		samples = append(samples, sample{time.Now(), string(estimate.Find(body))})
	}
	ready := time.Now()
	usage, err := s.Usage()
	for i := 1; i < 10 && len(samples) > 0; i++ {
		at := samples[i*len(samples)/10]
		fmt.Printf("  %4.0f s before it was ready: %s\n", ready.Sub(at.at).Seconds(), at.text)
	}
	fmt.Printf("  ready after %.0f s, with %.0f s of CPU time and a peak RSS of %d MiB\n",
		ready.Sub(began).Seconds(), usage.CPU.Seconds(), usage.Peak>>20)
	return errors.Join(err, s.Stop())
}
