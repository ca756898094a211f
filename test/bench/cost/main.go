// Command cost measures a sidecar's resource usage next to a real broker with 100, 1,000 and 10,000 consumer groups:
// memory, CPU time, bytes read, store size, series at /metrics and exported spans.
//
//	go run ./test/bench/cost [-groups 100,1000,10000] [-for 90s] [-programs OLD,NEW]
//
// For each group count, it starts a new broker and controller and joins the groups. It then starts a sidecar with the
// defaults of run, an empty store and a counting OTLP receiver. The sidecar follows all groups, since there is only one
// broker. During the measurement, a producer writes to every partition, every group commits its offsets every few
// seconds, one group in ten falls behind, and a member of each group periodically leaves and rejoins. The only requests
// to the sidecar are /metrics scrapes every 15 seconds.
//
// The groups then rebalance as fast as they can, until the store reaches its retention limit. Beyond that, the store
// grows only with the number of groups.
//
// Hourly figures are extrapolated from the measured interval. CPU time and memory include the supervisor, and pages that
// it shares with the worker count once.
//
// CPU time depends on other load on the machine. To compare binaries, list them in -programs. They run concurrently
// against the same broker, and each gets its own column.
//
// With -kminion or -kafka-exporter, the command instead compares the sidecars with those lag exporters (make live SUITE=exporters).
// All run side by side without OTLP export, and each is scraped every 15 seconds.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var (
	counts        = flag.String("groups", "100,1000,10000", "group counts to measure, one run each")
	programs      = flag.String("programs", "", "binaries to measure, instead of building one from this tree")
	members       = flag.Int("members", 3, "number of members per group")
	warmUp        = flag.Duration("warm-up", 20*time.Second, "warm-up period before measuring")
	kminion       = flag.String("kminion", "", "kminion binary to compare with")
	kafkaExporter = flag.String("kafka-exporter", "", "kafka_exporter binary to compare with")
	stalled       = flag.Int("stalled", 1, "percentage of the groups that consume nothing")
	slow          = flag.Int("slow", 9, "percentage of the groups that consume at half speed")
	duration      = flag.Duration("for", 90*time.Second, "duration of the measurement")
)

const (
	commitEvery    = 5 * time.Second  // the default of Kafka consumers
	rebalanceEvery = 30 * time.Minute // a member of each group leaves and rejoins, causing two rebalances
	runs           = 3                // per group count, in a comparison with other exporters
)

func main() {
	flag.Parse()
	if err := measureAll(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "cost:", err)
		os.Exit(1)
	}
}

// progress prints a status line to standard error. The table goes to standard output.
func progress(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }

func measureAll(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "kraftside-cost-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if *programs == "" {
		if *programs, err = process.Build(ctx, dir); err != nil {
			return err
		}
	}
	var all []figures
	for count := range strings.SplitSeq(*counts, ",") {
		n, err := strconv.Atoi(count)
		if err != nil || n < 1 {
			return fmt.Errorf("-groups: %q is not a valid group count", count)
		}
		below := filepath.Join(dir, count)
		if *kminion+*kafkaExporter != "" {
			if err := compareExporters(ctx, below, n); err != nil {
				return fmt.Errorf("%d groups: %w", n, err)
			}
			continue
		}
		var f []figures
		err = withGroups(ctx, below, n, func(cluster *realkafka.Cluster, l *load) (err error) {
			f, err = measureGroups(ctx, below, cluster, l)
			return err
		})
		if err != nil {
			return errors.Join(fmt.Errorf("%d groups: %w", n, err), table(all))
		}
		all = append(all, f...)
	}
	return table(all)
}

// withGroups calls measure while a broker with n groups is running.
func withGroups(ctx context.Context, dir string, n int, measure func(*realkafka.Cluster, *load) error) (err error) {
	progress("%d groups: starting Kafka", n)
	cluster, err := realkafka.Run(filepath.Join(dir, "kafka"), realkafka.Config{Controllers: 1, Brokers: 1, JavaOptions: realkafka.AsDeployed("1g"), Properties: map[string]string{
		"offsets.topic.num.partitions": "50",
		// Compute assignments immediately, so that members need no later heartbeat to get them.
		"group.consumer.assignment.interval.ms": "0",
		// Members send heartbeats only when their state changes.
		"group.consumer.max.session.timeout.ms": "3600000",
		"group.consumer.session.timeout.ms":     "3600000",
	}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	clients := make([]*kgo.Client, maxInFlight) // a broker handles each connection's requests serially
	for i := range clients {
		if clients[i], err = kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner())); err != nil {
			return err
		}
		defer clients[i].Close()
	}
	l, err := populate(ctx, clients, n)
	if err != nil {
		return err
	}
	return measure(cluster, l)
}

// measureGroups measures each binary against the cluster.
func measureGroups(ctx context.Context, dir string, cluster *realkafka.Cluster, l *load) (f []figures, err error) {
	var subjects []*subject
	for i, binary := range strings.Split(*programs, ",") {
		s := &subject{store: filepath.Join(dir, fmt.Sprint("store-", i)), kafka: filepath.Join(dir, "kafka"), load: l}
		if err := s.start(ctx, binary, cluster); err != nil {
			return f, err
		}
		defer func() { err = errors.Join(err, s.stop()) }()
		if err := s.Await(ctx, 5*time.Minute, 100*time.Millisecond, "/readyz"); err != nil {
			return f, err
		}
		subjects = append(subjects, s)
	}
	return underLoad(ctx, l, subjects)
}

// underLoad warms up, measures under steady load, and then measures how large the stores grow.
func underLoad(ctx context.Context, l *load, subjects []*subject) ([]figures, error) {
	loaded, cancel := context.WithCancel(ctx)
	stopped := l.start(loaded)
	progress("warming up for %s", *warmUp)
	time.Sleep(*warmUp)
	progress("measuring for %s", *duration)
	all := make([]figures, len(subjects))
	var measuring errgroup.Group
	for i, s := range subjects {
		measuring.Go(func() (err error) {
			all[i], err = s.measure(ctx, *duration)
			return err
		})
	}
	err := measuring.Wait()
	cancel()
	if err := errors.Join(err, stopped()); err != nil {
		return nil, err
	}
	return all, fill(ctx, l, subjects, all)
}

func table(all []figures) error {
	if len(all) == 0 {
		return nil
	}
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	row := func(name string, cell func(f figures) string) {
		fmt.Fprint(w, name, "\t")
		for _, f := range all {
			fmt.Fprint(w, cell(f), "\t")
		}
		fmt.Fprintln(w)
	}
	row("groups", func(f figures) string { return strconv.Itoa(f.groups) })
	row("offset commits/s", func(f figures) string { return fmt.Sprintf("%.0f", f.commits) })
	row("rebalances/h", func(f figures) string { return fmt.Sprintf("%.0f", f.rebalances*3600) })
	row("memory, peak MiB", func(f figures) string { return mebi(f.peak) })
	row("memory, mean MiB", func(f figures) string { return mebi(f.resident) })
	row("anonymous, mean MiB", func(f figures) string { return mebi(f.resident - f.mapped) })
	row("file-backed, mean MiB", func(f figures) string { return mebi(f.mapped) })
	row("% of a core", func(f figures) string { return fmt.Sprintf("%.1f", 100*f.cpu) })
	row("read from Kafka, kB/s", func(f figures) string { return fmt.Sprintf("%.1f", f.read/1e3) })
	row("offsets topic growth, kB/s", func(f figures) string { return fmt.Sprintf("%.1f", f.log/1e3) })
	row("store, MiB", func(f figures) string { return mebi(f.store) })
	row("store with full history, MiB", func(f figures) string { return mebi(f.full) })
	row("series", func(f figures) string { return strconv.Itoa(f.series) })
	row("spans per rebalance", func(f figures) string { return fmt.Sprintf("%.1f", f.spans/f.rebalances) })
	row("spans/h", func(f figures) string { return fmt.Sprintf("%.0f", f.spans*3600) })
	row("OTLP, kB/s", func(f figures) string { return fmt.Sprintf("%.1f", f.otlp/1e3) })
	return w.Flush()
}

func mebi(bytes float64) string { return fmt.Sprintf("%.1f", bytes/(1<<20)) }
