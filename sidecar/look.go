package sidecar

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/groups"
	libraries "github.com/kraftside/kraftside/internal/clients"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/inflight"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/sidecar/internal/metadatapoll"
)

const (
	// lookLagInterval is the time between two samples of the log end offsets, which the lag tracker can just tell apart.
	lookLagInterval = 300 * time.Millisecond
	// focusBytesPerSecond limits the read rate of a query about one group, which reads one partition with one request at a time.
	focusBytesPerSecond = 50 << 20
	// othersLoading and othersLag limit how long a query about an unhealthy group reads the other groups, and measures their lag.
	othersLoading = 2 * time.Second
	othersLag     = 1500 * time.Millisecond
)

// Look reads a cluster for a single command, and returns a handler for the HTTP API that works until ctx is done. It
// opens no port and exports nothing. It calls progress with a description of what it is waiting for, and fails if no
// broker responds. If c.Focus is set, the handler is only for requests about that group.
func Look(ctx context.Context, c *config.Config, version string, progress func(string)) (http.Handler, error) {
	if c = new(*c); c.Focus != "" {
		c.Groups.MaxBytesPerSecond = focusBytesPerSecond
	}
	s, err := prepare(c, "", version, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	if s.looking, s.looked = true, make(chan struct{}); c.Focus != "" {
		s.clients.shareConnections()
	}
	if err := s.open(); err != nil {
		return nil, err
	}
	go func() { _ = s.Wait(ctx) }() // there is no store to close
	defer os.RemoveAll(s.snapshotDir())
	defer close(s.looked) // ui and mcp keep using the handler

	if err := s.awaitLoaded(ctx, progress); err != nil {
		return nil, err
	}
	s.awaitLookups(ctx)
	progress("measuring consumer lag")
	if err := s.measure(s.clients.excuseDelays(ctx), progress); err != nil {
		return nil, err
	}
	s.pipeline.Tick(time.Now())
	s.updateIncidents()
	return s.server.handler, nil
}

// afterLook returns a task that starts only once Look has done the same work for its first answer.
func (s *Sidecar) afterLook(task func(context.Context)) func(context.Context) {
	if !s.looking {
		return task
	}
	return func(ctx context.Context) {
		<-s.looked
		task(ctx)
	}
}

// hurry returns how to shorten the first poll of the metadata, or nil if no user is waiting for it.
func (s *Sidecar) hurry(chosen *sources) *metadatapoll.Hurry {
	if !s.looking {
		return nil
	}
	return &metadatapoll.Hurry{Broker: chosen.report.Broker, Group: s.config.Focus}
}

// measure fetches what neither log has: consumer lag, classic rebalances in progress, and the state of the quorum.
func (s *Sidecar) measure(ctx context.Context, progress func(string)) error {
	polls := newCoordinatorPolls()
	polls.start(ctx, s)
	polls.requests.Start(kafka.NoNode, func() func() {
		voters := s.lookAtVoters(ctx)
		return func() { s.pipeline.SetReplication(voters) }
	})
	rounds := lookRounds{Sidecar: s}
	rounds.begin(ctx, s.config.Focus)
	rounds.sample(ctx, maxStall)
	var widened time.Time
	widenIfNeeded := func() {
		if widened.IsZero() && s.needsOtherGroups() {
			widened = time.Now()
			s.loadOrder.Widen()
			progress("comparing with other groups")
		}
	}
	widenIfNeeded()
	// A second sample shows write rates and clock skew, and proves that a commit is ahead of its log.
	rounds.sample(ctx, maxStall)
	polls.requests.Finish()
	awaitCondition(ctx, maxStall, func() bool { return len(s.config.Connect.StatusTopics) == 0 || s.statusRead.Load() })

	if widenIfNeeded(); !widened.IsZero() {
		awaitCondition(ctx, othersLoading-time.Since(widened), func() bool { return !s.isLoading(s.View()) })
		rounds.begin(ctx, "")
		rounds.sample(ctx, othersLag)
	} else if s.config.Focus == "" { // a round looks up only one offset per partition
		rounds.sample(ctx, maxStall)
	}
	return ctx.Err()
}

// needsOtherGroups reports whether a query about one group depends on others: to find the cause of a problem, to find the workers
// of a connector, or to suggest a similar name.
func (s *Sidecar) needsOtherGroups() bool {
	if s.config.Focus == "" {
		return false
	}
	v := s.View()
	g, exists := v.Group(s.config.Focus)
	if !exists || strings.HasPrefix(g.ID, libraries.SinkGroupPrefix) {
		return true
	}
	report := s.checker(v, time.Now()).WithoutCauses().Check(g)
	return slices.ContainsFunc(report.Findings, func(f findings.Finding) bool { return f.Severity != findings.Info })
}

// lookRounds runs the lag tracker's rounds for Look.
type lookRounds struct {
	*Sidecar
	last time.Time // when the last round began
}

// begin starts to track one group, or all groups if only is empty.
func (r *lookRounds) begin(ctx context.Context, only string) {
	if r.lag == nil {
		return
	}
	g, isKnown := r.View().Group(only)
	if r.config.Focus == "" || isKnown && g.Type == groups.Share {
		r.readShareOffsets(ctx)
	}
	r.lag.Only = only
	r.lag.Discover()
}

// sample fetches the log end offsets and the ages of waiting messages, for at most patience.
func (r *lookRounds) sample(ctx context.Context, patience time.Duration) {
	if r.lag == nil || pause.For(ctx, lookLagInterval-time.Since(r.last)) != nil {
		return
	}
	r.last, r.lag.Patience = time.Now(), patience
	r.lag.Round(ctx)
	r.lag.Patience = brokerPatience
}

// lookAtVoters returns the state of the quorum's voters, which pollVoters first queries only after several seconds. It
// returns nil if the state is unknown.
func (s *Sidecar) lookAtVoters(ctx context.Context) []metadatalog.Replication {
	ctx, cancel := inflight.WithTimeout(ctx, votersTimeout)
	defer cancel()
	via := kafka.NoNode
	if chosen := s.sources.Load(); chosen != nil {
		via = chosen.report.Broker
	}
	voters, _ := metadatalog.DescribeReplication(ctx, s.clients.queries.Broker(int(runningBroker(s.View(), via))))
	return voters
}
