// Command cost measures what one sidecar takes beside a real broker with 100, 1,000
// and 10,000 consumer groups: memory, processor time, what it reads, what its store
// takes, how many series it has at /metrics and how many spans it exports.
//
//	go run ./test/bench/cost [-groups 100,1000,10000] [-for 90s] [-programs OLD,NEW]
//
// For each number of groups a broker and a controller start anew, and the groups
// join. Then a sidecar starts that knows nothing yet, with the defaults of run, a store
// and an OTLP receiver that counts. It follows all groups, since there is one broker.
// While it is measured, a producer writes to every partition, every group commits its
// offsets every few seconds, one in ten falls behind, and a member of each leaves and
// joins again now and then. Nobody asks it anything but /metrics, at the beginning and
// at the end.
//
// Then the groups rebalance as fast as they can, until the store has as many
// rebalances as it keeps: it grows with nothing else but the number of groups.
//
// Figures per hour are those of the time measured, times what an hour has of it.
//
// Processor time depends on what else the machine does. To compare programs, name them
// with -programs: they run at the same time beside the same broker, a column each.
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
	"github.com/kraftside/kraftside/test/realkafka"
)

var (
	counts         = flag.String("groups", "100,1000,10000", "how many groups there are, one measurement each")
	programs       = flag.String("programs", "", "the programs to measure, instead of one that is built from here")
	members        = flag.Int("members", 3, "members of each group")
	commitEvery    = flag.Duration("commit-every", 5*time.Second, "how often a group commits its offsets, as consumers do by default")
	rebalanceEvery = flag.Duration("rebalance-every", 30*time.Minute, "how often a member of a group leaves and joins again: two rebalances")
	warmUp         = flag.Duration("warm-up", 20*time.Second, "how long that goes on before it is measured")
	duration       = flag.Duration("for", 90*time.Second, "how long it is measured")
)

func main() {
	flag.Parse()
	if err := measureAll(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "cost:", err)
		os.Exit(1)
	}
}

// progress tells whoever waits; the table goes to standard output.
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
	for _, count := range strings.Split(*counts, ",") {
		n, err := strconv.Atoi(count)
		if err != nil || n < 1 {
			return fmt.Errorf("-groups: %q is no number of groups", count)
		}
		below := filepath.Join(dir, count)
		f, err := beside(ctx, below, n)
		if err != nil {
			return errors.Join(fmt.Errorf("%d groups: %w", n, err), table(all))
		}
		all = append(all, f...)
	}
	return table(all)
}

// beside measures each program beside a broker with so many groups.
func beside(ctx context.Context, dir string, n int) (f []figures, err error) {
	progress("%d groups: starting Kafka", n)
	cluster, err := realkafka.Run(filepath.Join(dir, "kafka"), realkafka.Config{Controllers: 1, Brokers: 1, JavaOptions: realkafka.AsDeployed("1g"), Properties: map[string]string{
		"offsets.topic.num.partitions": "50",
		// Members are told at once what they are to have, and need not come again.
		"group.consumer.assignment.interval.ms": "0",
		// Members heartbeat when they have something to say alone.
		"group.consumer.max.session.timeout.ms": "3600000",
		"group.consumer.session.timeout.ms":     "3600000",
	}})
	if err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	clients := make([]*kgo.Client, atOnce) // a broker answers one request of a connection at a time
	for i := range clients {
		if clients[i], err = kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner())); err != nil {
			return f, err
		}
		defer clients[i].Close()
	}
	l, err := populate(ctx, clients, n)
	if err != nil {
		return f, err
	}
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

// underLoad measures after a while of load, and then how large the stores become.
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
	row("% of a core", func(f figures) string { return fmt.Sprintf("%.1f", 100*f.cpu) })
	row("read from Kafka, kB/s", func(f figures) string { return fmt.Sprintf("%.1f", f.read/1e3) })
	row("its log grows, kB/s", func(f figures) string { return fmt.Sprintf("%.1f", f.log/1e3) })
	row("store, MiB", func(f figures) string { return mebi(f.store) })
	row("store with all it keeps, MiB", func(f figures) string { return mebi(f.full) })
	row("until then it grows, MiB/h", func(f figures) string { return mebi(f.growth * f.rebalances * 3600) })
	row("series", func(f figures) string { return strconv.Itoa(f.series) })
	row("spans a rebalance", func(f figures) string { return fmt.Sprintf("%.1f", f.spans/f.rebalances) })
	row("spans/h", func(f figures) string { return fmt.Sprintf("%.0f", f.spans*3600) })
	row("OTLP, kB/s", func(f figures) string { return fmt.Sprintf("%.1f", f.otlp/1e3) })
	return w.Flush()
}

func mebi(bytes float64) string { return fmt.Sprintf("%.1f", bytes/(1<<20)) }
