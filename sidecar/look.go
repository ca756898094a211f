package sidecar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/inflight"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/internal/pollreport"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/sidecar/internal/access"
	"github.com/kraftside/kraftside/web/api"
)

const (
	lookInterval = 50 * time.Millisecond
	// lookLagInterval replaces a longer lag.interval, because a user is waiting.
	lookLagInterval = 500 * time.Millisecond
	// maxStall is how long Look waits without progress before it settles for an incomplete result.
	maxStall = 20 * time.Second
	// lookRounds is the number of lag rounds that Look waits for. The first may have begun before the groups were read,
	// the second fetches log end offsets, and the third the ages of the waiting messages.
	lookRounds = 3
)

// Look reads a cluster for a single command, and returns a handler for the HTTP API that works until ctx is done. It
// opens no port and exports nothing. It calls progress with a description of what it is waiting for, and fails if no
// broker responds.
func Look(ctx context.Context, c *config.Config, version string, progress func(string)) (http.Handler, error) {
	hurried := *c
	hurried.Lag.Interval = min(c.Lag.Interval, lookLagInterval)
	s, err := prepare(&hurried, "", version, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	s.looking = true
	if err := s.open(); err != nil {
		return nil, err
	}
	go func() { _ = s.Wait(ctx) }() // there is no store to close
	defer os.RemoveAll(s.snapshotDir())
	if err := s.awaitLoaded(ctx, progress); err != nil {
		return nil, err
	}
	if err := s.awaitLookups(ctx); err != nil {
		return nil, err
	}
	progress("measuring consumer lag")
	// A classic group's rebalance is in no log until it ends.
	polled, rounds := time.Now(), s.lagRounds.Load()+lookRounds
	if len(classicCoordinators(s.View())) > 0 {
		polled = polled.Add(rebalancingInterval + rebalancingInterval/4)
	}
	s.pipeline.SetReplication(s.lookAtVoters(ctx))
	for limit := time.Now().Add(maxStall); time.Now().Before(limit); {
		hasLag := s.lag == nil || s.lagRounds.Load() >= rounds
		hasConnectors := len(c.Connect.StatusTopics) == 0 || s.statusRead.Load()
		if time.Now().After(polled) && hasLag && hasConnectors {
			break
		}
		if err := pause.For(ctx, lookInterval); err != nil {
			return nil, err
		}
	}
	s.updateIncidents()
	go s.supervise(ctx, "incident tracking", s.trackIncidents) // ui and mcp keep using the handler
	return s.server.handler, nil
}

// awaitLookups waits for the poll that finds out whether the groups' unlisted topics exist, if there are any.
func (s *Sidecar) awaitLookups(ctx context.Context) error {
	v := s.View()
	if !v.Image.Provenance().Polled() {
		return nil
	}
	unlisted := s.pipeline.UnlistedTopics(func(name string) bool { return !v.TopicMayBeHidden(name) })
	isSettled := func(name string) bool {
		v := s.View()
		_, isAwaited := slices.BinarySearch(unlisted, name)
		return !isAwaited || !v.TopicMayBeHidden(name) || v.Metadata.Unlisted.Lookup(name) != pollreport.Pending
	}
	// The topics are listed again, because one that no group uses any more is never looked up.
	for limit := time.Now().Add(maxStall); len(s.pipeline.UnlistedTopics(isSettled)) > 0 && time.Now().Before(limit); {
		if err := pause.For(ctx, lookInterval); err != nil {
			return err
		}
	}
	return nil
}

// lookAtVoters returns the state of the quorum's voters, which pollVoters first queries only after several seconds. It
// returns nil if the state is unknown.
func (s *Sidecar) lookAtVoters(ctx context.Context) []metadatalog.Replication {
	ctx, cancel := inflight.WithTimeout(ctx, votersTimeout)
	defer cancel()
	voters, _ := metadatalog.DescribeReplication(ctx, s.clients.queries.Broker(int(runningBroker(s.View(), kafka.NoNode))))
	return voters
}

// awaitLoaded waits until the sidecar has read everything that it can.
func (s *Sidecar) awaitLoaded(ctx context.Context, progress func(string)) error {
	var position kafka.Offset
	for advanced := time.Now(); ; {
		v := s.View()
		if p := v.Metadata.Problem; p != nil && !v.MetadataKnown() {
			// The access check tries every bootstrap address, whereas a source tries one per attempt.
			if s.sources.Load() == nil || p.Attempts > max(1, len(s.config.Kafka.Bootstrap)) {
				return p
			}
		}
		loading := slices.ContainsFunc(v.FollowedPartitions(), func(p pipeline.Partition) bool {
			return p.Loading && p.Problem == nil
		})
		if v.MetadataKnown() && v.Assignment.Known && !loading {
			return nil
		}
		if now := readPosition(v); now != position {
			position, advanced = now, time.Now()
		}
		if obstacles := v.Freshness(time.Now()); s.sources.Load() == nil {
			progress("connecting")
		} else if len(obstacles) > 0 {
			progress(obstacles[len(obstacles)-1].What)
		}
		if time.Since(advanced) > maxStall {
			return nil // responses say what is missing
		}
		if err := pause.For(ctx, lookInterval); err != nil {
			return err
		}
	}
}

// readPosition returns a number that changes whenever loading makes progress.
func readPosition(v *pipeline.View) (sum kafka.Offset) {
	if !v.MetadataKnown() {
		sum = v.Metadata.Delivered.Offset
	}
	if v.Metadata.Snapshot != nil {
		sum += kafka.Offset(v.Metadata.Snapshot.Position)
	}
	for i := range v.Partitions {
		if v.Partitions[i].Loading {
			sum += v.Partitions[i].Next
		}
	}
	return sum
}

// CheckAccess connects to the cluster, and returns the access level that Run would use with configuration c, together
// with the names of the data that the cluster allows.
func CheckAccess(ctx context.Context, c *config.Config, version string) (a *api.Access, allowed []string, err error) {
	if len(c.Kafka.Bootstrap) == 0 {
		return nil, nil, errors.New("kafka.bootstrap is not set")
	}
	s, err := prepare(c, "", version, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, nil, err
	}
	defer s.close()
	quorum := s.clients.quorumConfig(c.Metadata.Controllers, os.TempDir())
	if !c.ChoosesMetadata() && len(c.Metadata.Controllers) == 0 {
		quorum = nil
	}
	report, err := access.Probe(s.clients.excuseDelays(ctx), s.clients.queries, access.Options{Quorum: quorum, OnBrokers: s.clients.growBudget})
	if err != nil {
		return nil, nil, s.unreachable(err)
	}
	for _, check := range report.Checks {
		if check.Problem == "" {
			allowed = append(allowed, string(check.Data))
		}
	}
	chosen := chooseSources(c, report)
	if err := chosen.refused(c); err != nil {
		return nil, nil, fmt.Errorf("a configured source does not work: %w", err)
	}
	return chosen.describe(c, nil), allowed, nil
}

// refused returns an error if the cluster refuses a log that configuration c requires.
func (u *sources) refused(c *config.Config) error {
	for _, check := range u.report.Checks {
		required := check.Data == access.Offsets && c.Offsets.Source == config.OffsetsKafka ||
			check.Data == access.MetadataLog && !u.pollsMetadata && c.Metadata.Dir == ""
		if !required || check.Problem == "" {
			continue
		}
		switch do, addsACL := check.Do(&c.Kafka); {
		case addsACL:
			return fmt.Errorf("cannot read %s: %s; %s; to fix: %s", check.Data, check.Problem, access.FirstACLWarning, do)
		case do != "":
			return fmt.Errorf("cannot read %s: %s; %s", check.Data, check.Problem, do)
		}
		return fmt.Errorf("cannot read %s: %s", check.Data, check.Problem)
	}
	return nil
}
