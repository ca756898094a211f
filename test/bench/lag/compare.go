package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// watcher is a sidecar and the lag samples taken from it.
type watcher struct {
	name            string
	tracker         *lag.Tracker
	samples         map[sample]bool
	compared, equal int // rows of kafka-consumer-groups.sh
}

type sample struct {
	lag.Partition
	at, committed int64
	age           lag.Age
}

func (w *watcher) partitions(group string) (at int64, list []lag.PartitionLag) {
	if g := w.tracker.Group(group); g != nil {
		return g.At, g.Partitions
	}
	return 0, nil
}

func (r *run) sample() {
	for _, w := range r.watchers {
		for _, t := range r.topics {
			at, list := w.partitions(t.name)
			for _, p := range list {
				if p.State != lag.Unknown {
					w.samples[sample{p.Partition, at, p.Committed, p.Age}] = true
				}
			}
		}
	}
}

// compareMessages checks each lag row of kafka-consumer-groups.sh against every sidecar.
func (r *run) compareMessages() error {
	said, err := r.tools.Ask("consumer.group.ConsumerGroupCommand", "--bootstrap-server", r.Bootstrap()[0], "--describe", "--all-groups", "--timeout", "60000")
	for line := range strings.SplitSeq(said, `\n`) {
		row := strings.Fields(line) // group, topic, partition, committed offset, end, lag, …
		if len(row) < 6 {
			continue
		}
		if _, err := strconv.Atoi(row[5]); err != nil {
			continue
		}
		for _, w := range r.watchers {
			w.compare(row)
		}
	}
	return err
}

func (w *watcher) compare(row []string) {
	_, list := w.partitions(row[0])
	w.compared++
	if slices.ContainsFunc(list, func(p lag.PartitionLag) bool {
		return fmt.Sprint(p.Number, p.Committed, p.End, p.Messages) == strings.Join(row[2:6], " ")
	}) {
		w.equal++
	} else {
		fmt.Printf("%s does not tell %v, but %+v\n", w.name, row[:6], list)
	}
}

func (r *run) report(ctx context.Context) error {
	fmt.Println("| topic | `lag.source` | samples with lag | oldest | median error | worst | beyond the bounds by |\n|---|---|---|---|---|---|---|")
	for _, t := range r.topics {
		times, err := r.written(ctx, t.name)
		if err != nil {
			return err
		}
		for _, w := range r.watchers {
			w.report(t.name, &times)
		}
	}
	for _, w := range r.watchers {
		fmt.Printf("%s: %d of %d rows of kafka-consumer-groups.sh are equal\n", w.name, w.equal, w.compared)
	}
	return nil
}

// report prints the error of the estimated message ages for a topic. It omits samples whose true and reported lag are
// both zero, since they would skew the median.
func (w *watcher) report(topic string, times *[partitions][]int64) {
	var errs []int64
	var oldest, beyond int64
	for s := range w.samples {
		if s.Topic != topic {
			continue
		}
		var truth int64
		if written := times[s.Number]; s.committed < int64(len(written)) {
			truth = max(0, s.at-written[s.committed])
		}
		if truth > 0 || s.age.Likely > 0 {
			errs = append(errs, max(truth-s.age.Likely, s.age.Likely-truth))
		}
		if oldest, beyond = max(oldest, truth), max(beyond, s.age.Least-truth); s.age.Most != lag.None {
			beyond = max(beyond, truth-s.age.Most)
		}
	}
	if slices.Sort(errs); len(errs) > 0 {
		fmt.Printf("| %s | %s | %d | %d s | %.2f s | %.2f s | %.2f s |\n", topic, w.name, len(errs), oldest/1000,
			float64(errs[len(errs)/2])/1000, float64(errs[len(errs)-1])/1000, float64(beyond)/1000)
	}
}
