package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"syscall"
)

// benchmarks lists the workloads that have no counterpart in Kafka's metadata image.
var benchmarks = []struct {
	work, program, name string
	show                func(figures) string
}{
	{"consumer group records", "groups.test", "ReplayConsumerGroup$", rate},
	{"consumer group records while partitions move", "groups.test", "ReplayMoves$", rate},
	{"offset commits", "groups.test", "ReplayOffsetCommit$", rate},
	{"offset commits, half of them transactional", "groups.test", "ReplayTransactions$", rate},
	{"`whatif` of 10,000 partitions over 10,000 groups", "whatif.test", "Reassign$/^10000$", func(f figures) string {
		return fmt.Sprintf("%.2f s, %.0f MB allocated", f.median("ns/op")/1e9, f.median("B/op")/1e6)
	}},
}

func rate(f figures) string { return fmt.Sprintf("%.2f million per second", f.median("Mrecords/s")) }

func (p programs) alone(ctx context.Context) error {
	fmt.Println("\n| on one core | |\n|---|---|")
	for _, b := range benchmarks {
		reported := figures{}
		for range max(1, *processes) {
			out, err := output(p.command(ctx, b.program, "-test.run", "^$", "-test.bench", b.name, "-test.cpu", "1"))
			if err != nil {
				return err
			}
			for words := strings.Fields(out); len(words) > 1; words = words[1:] {
				if v, err := strconv.ParseFloat(words[0], 64); err == nil {
					reported.add(words[1], v)
				}
			}
		}
		fmt.Printf("| %s | %s |\n", b.work, b.show(reported))
	}
	return p.topicList(ctx)
}

func (p programs) topicList(ctx context.Context) error {
	dir, err := (&file{size: "20000,10,300", shape: "plain"}).dir(ctx)
	if err != nil {
		return err
	}
	reported := figures{}
	for range max(1, *processes) {
		c := p.command(ctx, "kraftside", "topics", "--metadata-dir", dir, "-o", "json")
		c.Env = append(c.Environ(), "GOMAXPROCS=1")
		if err := c.Run(); err != nil {
			return fmt.Errorf("%s: %w", c, err)
		}
		reported.add("s", (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds())
		reported.add("MB", float64(c.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)*1024/1e6) // Linux reports KiB
	}
	fmt.Printf("| `topics -o json` of 20,000 topics, from files | %.2f s, %.0f MB resident |\n", reported.median("s"), reported.median("MB"))
	return nil
}
