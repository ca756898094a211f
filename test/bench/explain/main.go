// Command explain measures the cost of explaining rebalances by comparing the CPU time of replaying the same logs with
// and without it.
//
//	go run ./test/bench/explain [-records 1000000]
//
// It deterministically generates one __consumer_offsets partition with 150 groups of 2 to 1,000 members, one in five of
// them classic. The groups commit offsets and rebalance as members come and go. The log starts with their compacted
// history. A matching metadata log holds their topics, which gain partitions over time. The mixes differ in the
// proportion of group records:
//
//	usual    every member commits every five seconds, and every group
//	         rebalances every ten minutes
//	busy     every group rebalances every three minutes
//	storm    every group rebalances every half minute
//	commits  no rebalances
//	groups   no commits
//
// The sidecar's pipeline replays both logs from the files to the views, without a store and in the same order as the
// offline commands. To disable explaining, the pipeline is led to believe that it has already read the partition, as
// after its store has stopped. It then replays the records without passing them to the explainer. The metadata log is
// tracked for later explanations in both cases. The two kinds of replay alternate, in one process on one core.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"
)

// runs is how many times each workload is replayed, both with and without explanations.
const runs = 5

func main() {
	records := flag.Int("records", 1_000_000, "number of __consumer_offsets records to replay")
	flag.Parse()
	runtime.GOMAXPROCS(1) // otherwise GC work on idle cores inflates the CPU time
	for _, m := range mixes(*records) {
		if err := measure(context.Background(), m); err != nil {
			fmt.Fprintln(os.Stderr, "explain:", err)
			os.Exit(1)
		}
	}
}

func mixes(records int) []mix {
	m := mix{records: records, groups: 150, largest: 1000}
	var all []mix
	for _, kind := range []struct {
		name     string
		ofGroups float64
	}{{"usual", 0.003}, {"busy", 0.01}, {"storm", 0.05}, {"commits", 0}, {"groups", 1}} {
		m.name, m.ofGroups = kind.name, kind.ofGroups
		if m.ofGroups == 1 {
			m.records = records / 4 // stay below the rebalance retention limit
		}
		all = append(all, m)
	}
	return all
}

// measure benchmarks one workload and prints the results.
func measure(ctx context.Context, m mix) error {
	dir, err := os.MkdirTemp("", "kraftside-explain-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := write(dir, m); err != nil {
		return fmt.Errorf("write the logs: %w", err)
	}
	var with, without []replayed
	for n := range runs {
		for _, explain := range []bool{n%2 == 0, n%2 != 0} {
			r, err := replay(ctx, dir, explain)
			if err != nil {
				return fmt.Errorf("replay: %w", err)
			}
			if explain {
				with = append(with, r)
			} else {
				without = append(without, r)
			}
		}
	}
	fmt.Printf("%s: %d records, %d rebalances, %d of them explained\n", m.name, with[0].records, with[0].rebalances, with[0].explained)
	a, b := show("with", with), show("without", without)
	fmt.Printf("  %+.1f %% by the medians\n", 100*(float64(a)/float64(b)-1))
	return nil
}

// show prints the median and spread of the replay times, and returns the median.
func show(what string, all []replayed) time.Duration {
	slices.SortFunc(all, func(a, b replayed) int { return cmp.Compare(a.cpu, b.cpu) })
	median := all[len(all)/2].cpu
	fmt.Printf("  %-8s %5d ms (%d to %d), %.2f million records per second\n", what, median.Milliseconds(),
		all[0].cpu.Milliseconds(), all[len(all)-1].cpu.Milliseconds(), float64(all[0].records)/median.Seconds()/1e6)
	return median
}
