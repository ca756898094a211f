//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/demo"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/realkafka"
)

const (
	pollInterval = 100 * time.Millisecond
	// effectTimeout bounds the wait for a step's effect.
	effectTimeout = time.Minute
	// quiet is how long the stored hashes must stay idle before a step is complete. It exceeds the heartbeat interval.
	quiet = 7 * time.Second
	// lead is the delay between the start of a step and its action. All records in a metadata batch carry the time at
	// which the controller opened the batch, which may precede the request.
	lead = time.Second
)

// runner runs the scenario on a cluster.
type runner struct {
	start   time.Time
	cluster *realkafka.Cluster
	client  *kgo.Client
	members map[string]*member
	java    map[string]*jvm.Process
	traffic traffic
	watcher *watcher
	steps   []demo.Step
}

func newRunner(start time.Time, c *realkafka.Cluster) (*runner, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...))
	return &runner{
		start: start, cluster: c, client: client, members: make(map[string]*member), java: make(map[string]*jvm.Process),
	}, err
}

// close closes the clients, which leave their groups.
func (r *runner) close() {
	r.traffic.stop()
	if r.watcher != nil {
		r.watcher.stop()
	}
	for client := range r.members {
		r.leaveGroup(client)
	}
	r.client.Close()
}

// step records the start of a scenario step. The first step is backdated to the cluster's start time.
func (r *runner) step(text string) {
	at := time.Now()
	if len(r.steps) == 0 {
		at = r.start
	}
	r.steps = append(r.steps, demo.Step{At: at.UnixMilli(), Text: text})
	fmt.Printf("%4.0f s  %s\n", time.Since(r.start).Seconds(), text)
}

// effect calls do, then waits until the stored hashes of the groups in want have changed and the cluster is quiet. It
// returns an error if any other group's hash changed.
func (r *runner) effect(ctx context.Context, do func() error, want ...string) error {
	if err := pause.For(ctx, lead); err != nil {
		return err
	}
	slices.Sort(want)
	before := r.watcher.snapshot()
	if err := do(); err != nil {
		return err
	}
	done := time.Now()
	err := r.poll(ctx, fmt.Sprintf("the hashes of %v to move", want), func() bool {
		return containsAll(moved(before, r.watcher.snapshot()), want) &&
			time.Since(done) >= quiet && time.Since(r.watcher.last()) >= quiet
	})
	if err != nil {
		return errors.Join(fmt.Errorf("%w; stored hashes: %v", err, r.watcher.snapshot()), r.watcher.err())
	}
	if moved := moved(before, r.watcher.snapshot()); !slices.Equal(moved, want) {
		return fmt.Errorf("the hashes of %v changed, want %v", moved, want)
	}
	return nil
}

func containsAll(list, want []string) bool {
	return !slices.ContainsFunc(want, func(w string) bool { return !slices.Contains(list, w) })
}

// moved returns the groups whose hash changed, sorted by name.
func moved(before, after map[string]stored) (groups []string) {
	for group, now := range after {
		if now.hash != before[group].hash {
			groups = append(groups, group)
		}
	}
	slices.Sort(groups)
	return groups
}

func (r *runner) poll(ctx context.Context, what string, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, effectTimeout)
	defer cancel()
	for !done() {
		if err := pause.For(ctx, pollInterval); err != nil {
			return fmt.Errorf("wait for %s: %w", what, err)
		}
	}
	return nil
}
