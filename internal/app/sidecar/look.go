package sidecar

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/metadatapoll"
	"github.com/kraftside/kraftside/internal/collect/replicalag"
	"github.com/kraftside/kraftside/internal/collect/topicprobe"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/replay/loadorder"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
)

// focusBytesPerSecond limits the read rate of a query about one group, which reads one partition with one request at a time.
const focusBytesPerSecond = 64 << 20

// Look reads a cluster for a single command, and returns a handler for the HTTP API that works until ctx is done. It
// opens no port and exports nothing. It calls show with what it knows so far and what it is waiting for, and fails if no
// broker responds. If c.Focus is set, the handler is only for requests about that group.
func Look(ctx context.Context, c *config.Config, version string, show func(string)) (http.Handler, error) {
	if c = new(*c); c.Focus != "" {
		c.Groups.MaxBytesPerSecond = focusBytesPerSecond
	}
	s, err := prepare(c, "", version, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	if s.askedAt = time.Now(); c.Focus != "" {
		s.listed = make(chan []kafka.NodeID, 1)
		s.clients.shareConnections()
		s.loadOrder = loadorder.New(func(count int32) int32 { return groups.PartitionFor(c.Focus, count) })
	}
	s.sampleTraffic = (&topicprobe.Sampler{NewReader: s.directReader}).Traffic
	if err := s.open(); err != nil {
		return nil, err
	}
	first, answered := &preview{group: c.Focus, measuresLag: s.lag != nil}, make(chan struct{})
	go func() { // there is no store to close, and so no error
		_ = s.wait(ctx, func(restart context.CancelCauseFunc) tasks { return s.lookTasks(restart, first, answered) })
	}()
	defer os.RemoveAll(s.snapshotDir())
	defer close(answered)
	defer first.keepShowing(ctx, show)()
	progress := first.setStep

	if err := s.awaitLoaded(ctx, progress); err != nil {
		return nil, err
	}
	s.awaitLookups(ctx)
	s.awaitUnreadableGroups(ctx)
	progress("measuring consumer lag")
	m := measurement{Sidecar: s, progress: progress, polls: s.newCoordinatorPoll(), preview: first}
	if m.run(s.clients.excuseDelays(ctx)); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if c.MayPoll() {
		_ = s.clients.setSeeds(c.Kafka.Bootstrap) // the access check replaced them, and they are valid
	}
	s.awaitConfigs(ctx)
	s.readReplicaLag(ctx, new(replicalag.Meter))
	if s.contacts != nil && c.Focus == "" && s.View().MetadataKnown() {
		progress("checking the controllers")
		awaitCondition(ctx, maxStall, s.contacts.IsSettled)
	}
	s.hasAnswered.Store(true)
	s.pipeline.Tick(time.Now())
	s.updateIncidents()
	return s.server.handler, nil
}

// isOneShot reports whether the Sidecar was started by Look, and therefore has no listeners and exports nothing.
func (s *Sidecar) isOneShot() bool { return !s.askedAt.IsZero() }

// lookTasks returns the loops of a one-shot query. The periodic tasks start once answered is closed, for ui and mcp, which keep using
// the handler.
func (s *Sidecar) lookTasks(restart context.CancelCauseFunc, first *preview, answered <-chan struct{}) tasks {
	all := s.sourceTasks(restart)
	all["the periodic tasks"] = func(ctx context.Context) {
		<-answered
		s.runTasks(ctx, s.measurementTasks(afterAnswer))
	}
	if !s.config.MayPoll() { // otherwise the access check finds the ID, and must have the bootstrap addresses to itself
		all["the cluster id check"] = restartOnError(restart, s.identify)
	}
	all["the preview"] = func(ctx context.Context) {
		select {
		case brokers := <-s.listed:
			first.run(ctx, s.clients.brokers, brokers)
		case <-ctx.Done():
		}
	}
	return all
}

// hurry returns how to shorten the first poll of the metadata, or nil if no user is waiting for it.
func (s *Sidecar) hurry(chosen *sources) *metadatapoll.Hurry {
	if !s.isOneShot() {
		return nil
	}
	return &metadatapoll.Hurry{Broker: chosen.report.Broker, Group: s.config.Focus}
}

// connectedBroker returns the broker to which a query about one group is already connected, and otherwise nil. A process that runs
// for longer must not depend on one broker.
func (s *Sidecar) connectedBroker() kmsg.Requestor {
	if chosen := s.sources.Load(); chosen != nil && s.config.Focus != "" {
		return backpressure.Broker(s.clients.brokers, chosen.report.Broker)
	}
	return nil
}
