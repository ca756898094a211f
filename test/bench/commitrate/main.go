// Command commitrate finds the highest offset commit rate that one sidecar sustains on one core, and shows what the sidecar
// reports beyond that rate. It needs Linux, taskset and at least two cores.
//
//	go run ./test/bench/commitrate [-rates 10000,20000] [-step 15s]
//	go run ./test/bench/commitrate -overload 200s
//
// The sidecar is pinned to the first core, and sends notifications to a local webhook. Kafka and the load generator run on
// the other cores. All groups are healthy: each commit contains the log end offsets of the group's six partitions.
//
// One core cannot serve enough OffsetCommit requests, so the generator produces the coordinator's records directly to
// __consumer_offsets. Like a busy coordinator, it combines the concurrent commits of a partition in one record batch.
//
// The rate rises in steps until the sidecar falls behind, first with the default groups.max-bytes-per-second and then without
// a limit. If the offered rate is below the target, the broker or the generator is the bottleneck.
//
// With -overload, the command instead holds a rate above a lowered limit, and then lets the sidecar catch up. It prints what
// the sidecar reports meanwhile.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var (
	program    = flag.String("program", "", "binary to measure, instead of building one from this tree")
	groupCount = flag.Int("groups", 1000, "number of groups")
	rates      = flag.String("rates", "10000,15000,20000,30000,60000,90000,120000,180000,240000", "commits per second in each step")
	step       = flag.Duration("step", 15*time.Second, "duration of each step")
	overload   = flag.Duration("overload", 0, "instead of running the steps, overload the sidecar for this long")
)

func main() {
	flag.Parse()
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "commitrate:", err)
		os.Exit(1)
	}
}

// bench is a running cluster under load, and the directory for the sidecar's files.
type bench struct {
	dir     string
	cluster *realkafka.Cluster
	load    *load
}

func run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "kraftside-commitrate-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if *program == "" {
		if *program, err = process.Build(ctx, dir); err != nil {
			return err
		}
	}
	if err := leaveSidecarCore(ctx); err != nil {
		return err
	}
	cluster, err := startKafka(filepath.Join(dir, "kafka"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	l, err := newLoad(ctx, cluster.Bootstrap())
	if err != nil {
		return err
	}
	defer l.client.Close()
	ctx, stop := l.start(ctx)
	defer func() { err = errors.Join(err, stop()) }()
	// A sidecar would report that auto.offset.reset applies to the groups that have not committed yet.
	time.Sleep(commitEvery + time.Second)

	b := &bench{dir: dir, cluster: cluster, load: l}
	if *overload > 0 {
		return b.showOverload(ctx)
	}
	return b.measureLimits(ctx)
}

// leaveSidecarCore moves this process off the first core. Kafka's servers inherit the CPU affinity.
func leaveSidecarCore(ctx context.Context) error {
	others := fmt.Sprintf("1-%d", runtime.NumCPU()-1)
	taskset := exec.CommandContext(ctx, "taskset", "--all-tasks", "--cpu-list", "--pid", others, strconv.Itoa(os.Getpid()))
	if out, err := taskset.CombinedOutput(); err != nil {
		return fmt.Errorf("move to cores %s: %w: %s", others, err, out)
	}
	return nil
}

func startKafka(dir string) (*realkafka.Cluster, error) {
	return realkafka.Run(dir, realkafka.Config{
		Controllers: 1, Brokers: 1, Combined: true, JavaOptions: []string{"-Xmx1g"},
		Properties: map[string]string{
			"offsets.topic.num.partitions": strconv.Itoa(offsetsPartitions),
			// A saturated broker must not be fenced.
			"broker.session.timeout.ms": "60000",
			// Members send heartbeats only while they join.
			"group.consumer.assignment.interval.ms": "0",
			"group.consumer.max.session.timeout.ms": "3600000",
			"group.consumer.session.timeout.ms":     "3600000",
		},
	})
}
