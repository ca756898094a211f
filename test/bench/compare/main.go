// Command compare benchmarks kraftside against Kafka's own classes, on the same snapshot files and in the same run. It
// prints the tables in test/bench/README.md, and draws the plots. Each figure is the median over several processes, and
// the two sides alternate.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
)

var (
	size      = flag.String("size", "100000,10,300", "number of topics, partitions per topic, and brokers")
	processes = flag.Int("cold", 5, "number of processes per implementation that measure each file")
	runs      = flag.Int("runs", 3, "number of times that each process repeats the warm load, outage and hash measurements")
	grow      = flag.String("grow", "1000,10000,100000,1000000", "topic counts for the plots, in ascending order; empty disables plots")
	wide      = flag.Int("wide", 10_000, "number of partitions in a large topic")
	plots     = flag.String("plots", "docs/images", "output directory for the plots")
)

func main() {
	flag.Parse()
	if err := compare(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "compare:", err)
		os.Exit(1)
	}
}

func compare(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "kraftside-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	p := programs(dir)
	for _, step := range []func(context.Context) error{p.build, p.bothFiles, p.alone, p.growth} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p programs) bothFiles(ctx context.Context) error {
	files := []*file{{title: "new", size: *size, shape: "plain"}, {title: "aged", size: *size, shape: "lived-in"}}
	if err := p.measure(ctx, files); err != nil {
		return err
	}
	printTable(files, allRows)
	return nil
}

func (p programs) growth(ctx context.Context) error {
	if *grow == "" {
		return nil
	}
	var many, large []*file
	for topics := range strings.SplitSeq(*grow, ",") {
		many = append(many, &file{title: topics + " topics", size: topics + ",10,300", shape: "plain", brief: true})
	}
	for _, partitions := range []int{10, *wide} {
		large = append(large, &file{title: fmt.Sprint(partitions, " partitions"), size: fmt.Sprintf("100,%d,300", partitions), shape: "plain", brief: true})
	}
	for _, files := range [][]*file{many, large} {
		if err := p.measure(ctx, files); err != nil {
			return err
		}
		printTable(files, briefRows)
	}
	return drawPlots(*plots, many)
}
