package main

import (
	"context"
	"fmt"
	"net/url"
	"path/filepath"
	"time"

	"github.com/kraftside/kraftside/test/bench/process"
)

const (
	// readyTimeout exceeds the time needed to fill the store of a large cluster.
	readyTimeout = 10 * time.Minute
	// pollInterval is the resolution of the measurement. It is long enough not to slow the sidecar down.
	pollInterval = 2 * time.Millisecond
)

// program is the sidecar binary and the store that it reuses across runs.
type program struct{ binary, store string }

func build(ctx context.Context, dir string) (program, error) {
	binary, err := process.Build(ctx, dir)
	return program{binary, filepath.Join(dir, "store")}, err
}

func (p program) start(ctx context.Context, c *cluster) (*process.Sidecar, error) {
	flags := process.Kafka(c.brokers.ListenAddrs(), c.addresses)
	return process.Start(ctx, p.binary, append(flags, "--store.dir", p.store)...)
}

// await waits until /readyz returns 200 and the topic is visible. Readiness alone is not enough, because a sidecar that
// is a few seconds behind also reports ready.
func await(ctx context.Context, s *process.Sidecar, topic string) error {
	return s.Await(ctx, readyTimeout, pollInterval, "/readyz", "/v1/topics/"+url.PathEscape(topic))
}

// holds returns an error unless the sidecar has want topics, each with all of its partitions.
func holds(ctx context.Context, s *process.Sidecar, want int) error {
	topics, partitions := 0, 0
	for after, more := "", true; more; more = after != "" {
		var page struct {
			Topics []struct{ Partitions []struct{} }
			Next   string
		}
		if err := s.GetJSON(ctx, "/v1/topics?limit=1000&after="+url.QueryEscape(after), &page); err != nil {
			return err
		}
		for _, t := range page.Topics {
			partitions += len(t.Partitions)
		}
		topics, after = topics+len(page.Topics), page.Next
	}
	if topics != want || partitions != want*partitionsOfTopic {
		return fmt.Errorf("got %d topics with %d partitions in total, want %d topics with %d partitions each", topics, partitions, want, partitionsOfTopic)
	}
	return nil
}
