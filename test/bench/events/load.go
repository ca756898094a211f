package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/bench/traffic"
)

// committers is the number of goroutines that commit offsets, each for its own group.
const committers = 20

// committing tracks the background offset commits.
type committing struct {
	done   atomic.Int64
	mu     sync.Mutex
	failed error
}

func (c *committing) err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failed
}

// startCommits commits offsets at the given rate until ctx is done.
func startCommits(ctx context.Context, client *kgo.Client, topic traffic.Topic, perSecond int) *committing {
	c := new(committing)
	topic.Partitions = 1 // each request commits one offset
	for n := range committers {
		group := traffic.NewGroup(client, fmt.Sprintf("commits-%d", n), topic)
		go c.run(ctx, group, time.Second*committers/time.Duration(perSecond))
	}
	return c
}

func (c *committing) run(ctx context.Context, group *traffic.Group, every time.Duration) {
	next := time.NewTicker(every)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		}
		if err := group.Commit(ctx, c.done.Load()); err != nil && ctx.Err() == nil {
			c.mu.Lock()
			c.failed = err
			c.mu.Unlock()
			return
		}
		c.done.Add(1)
	}
}

// rebalance makes a member alternately join and leave a group, which bumps the epoch each time.
func rebalance(ctx context.Context, group *traffic.Group, times int, every time.Duration) error {
	next := time.NewTicker(every)
	defer next.Stop()
	for n := range times {
		<-next.C
		step := group.Join
		if n%2 == 1 {
			step = group.Leave
		}
		if err := step(ctx, "member"); err != nil {
			return err
		}
	}
	return nil
}
