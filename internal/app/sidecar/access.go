package sidecar

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/collect/access"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// accessInterval is how often the cluster is checked for newly granted access. Brokers may log each refusal.
	accessInterval = 5 * time.Minute
	// provisionalInterval replaces it until the cluster's first group shows whether __consumer_offsets is visible.
	provisionalInterval = 10 * time.Second
	maxAccessBackoff    = 15 * time.Second
	// connectionsPerBroker covers fetching, polling and optional requests.
	connectionsPerBroker = 3
)

// errAccessChanged stops a sidecar so that it restarts with other sources.
var errAccessChanged = errors.New("the cluster allows another access level")

// sources says where a sidecar gets its data, given its configuration and what the cluster allows.
type sources struct {
	report                     *access.Report
	pollsMetadata, pollsGroups bool
}

func chooseSources(c *config.Config, r *access.Report) *sources {
	return &sources{
		report:        r,
		pollsMetadata: c.Metadata.Source == config.SourcePoll || c.ChoosesMetadata() && len(r.Controllers) == 0,
		pollsGroups:   c.Offsets.Source == config.OffsetsPoll || c.Offsets.Source == config.OffsetsAuto && !r.ReadsOffsets,
	}
}

func (u *sources) level() access.Level { return access.LevelOf(u.pollsMetadata, u.pollsGroups) }

// recheck returns the sources that a later report allows. The controllers are not checked again while the metadata log
// is in use, so their addresses are carried over. So is a denial, until the same check succeeds.
func (u *sources) recheck(c *config.Config, r *access.Report) *sources {
	later := *r
	later.Checks = slices.Clone(r.Checks)
	for i, check := range later.Checks {
		denial := slices.IndexFunc(u.report.Checks, func(old access.Check) bool { return old.Data == check.Data && old.ACL != "" })
		if isInconclusive := check.Problem != "" && check.ACL == "" && check.Advice == ""; isInconclusive && denial >= 0 {
			later.Checks[i] = u.report.Checks[denial]
		}
	}
	if !u.pollsMetadata {
		later.Controllers = u.report.Controllers
	}
	return chooseSources(c, &later)
}

// replaces reports whether u should take the place of the sources in use. A source is never replaced by a worse one,
// because an outage may look like a refusal. The exception is a source that was chosen without evidence.
func (u *sources) replaces(old *sources) bool {
	if u.pollsMetadata && !old.pollsMetadata {
		return false
	}
	if u.pollsGroups && !old.pollsGroups {
		return old.report.Provisional
	}
	return u.pollsMetadata != old.pollsMetadata || u.pollsGroups != old.pollsGroups
}

// awaitSources returns the sources once they have been chosen, or nil if ctx ends first.
func (s *Sidecar) awaitSources(ctx context.Context) *sources {
	if !s.config.MayPoll() {
		return &sources{report: new(access.Report)}
	}
	select {
	case <-s.sourcesChosen:
		return s.sources.Load()
	case <-ctx.Done():
		return nil
	}
}

// watchAccess chooses the sources, and returns errAccessChanged when better ones become available.
func (s *Sidecar) watchAccess(ctx context.Context) error {
	if !s.config.MayPoll() {
		return nil
	}
	var problem *metadatalog.Problem
	for {
		report, err := access.Probe(ctx, s.clients.queries, access.Options{
			Quorum: s.quorumToProbe(), OnBrokers: s.foundBrokers, LevelOnly: s.config.Focus != "",
			SeparatePrincipal: access.HasSeparatePrincipal(s.config), Forwards: s.clients.forwards,
		})
		old, delay := s.sources.Load(), accessInterval
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && old == nil:
			problem = s.reportUnreachable(err, problem)
			delay = pause.Backoff(problem.Attempts, time.Second, maxAccessBackoff, rand.Float64)
		case err != nil:
			s.log.Debug("cannot check the access level", "error", err) // the sources report the outage
		case old == nil:
			if s.isOneShot() {
				_ = s.setClusterID(report.ClusterID) // without a store, there is no other ID
				// The other clients must not lose time on a bootstrap broker that is down. The address has just worked.
				_ = s.clients.setSeeds([]string{report.Address})
			}
			s.sources.Store(chooseSources(s.config, report))
			s.logAccess()
			close(s.sourcesChosen)
		default:
			next := old.recheck(s.config, report)
			if next.replaces(old) {
				return errAccessChanged
			}
			s.sources.Store(&sources{next.report, old.pollsMetadata, old.pollsGroups})
		}
		if u := s.sources.Load(); u != nil && u.report.Provisional {
			delay = provisionalInterval
		}
		if s.isOneShot() && s.sources.Load() != nil || pause.For(ctx, delay) != nil {
			return nil
		}
	}
}

// foundBrokers implements access.Options.OnBrokers.
func (s *Sidecar) foundBrokers(ids []kafka.NodeID) {
	s.clients.growBudget(len(ids))
	select {
	case s.listed <- ids:
	default:
	}
}

// quorumToProbe returns how to check access to the metadata log, or nil if the result would not be used.
func (s *Sidecar) quorumToProbe() *metadatalog.QuorumConfig {
	if u := s.sources.Load(); !s.config.ChoosesMetadata() || u != nil && !u.pollsMetadata {
		return nil
	}
	return s.clients.quorumConfig(nil, s.snapshotDir())
}

// unreachable describes the failure to check the access level.
func (s *Sidecar) unreachable(err error) *metadatalog.Problem {
	p := &metadatalog.Problem{
		Kind: metadatalog.Unreachable, Node: kafka.NoNode, Since: time.Now(), Attempts: 1,
		Err:    fmt.Errorf("connect to %s: %w", strings.Join(s.config.Kafka.Bootstrap, ", "), refusal.Short(err)),
		Advice: cmp.Or(s.clients.brokerAccess.Advice(err), refusal.CheckConnection),
	}
	if refusal.IsLogin(err) {
		p.Kind = metadatalog.NotAuthorized
	}
	return p
}

// reportUnreachable reports that no source can be chosen. old is the previous problem, or nil.
func (s *Sidecar) reportUnreachable(err error, old *metadatalog.Problem) *metadatalog.Problem {
	p := s.unreachable(err)
	if old != nil {
		p.Since, p.Attempts = old.Since, old.Attempts+1
	}
	progress := s.View().Metadata
	progress.Problem = p
	_ = s.pipeline.MetadataSink().Progress(progress) // after a rollback, the next attempt reports it
	return p
}

func (s *Sidecar) logAccess() {
	a := s.access()
	s.log.Info("access level chosen", "level", a.Level, "zookeeper", a.ZooKeeper)
	for _, m := range a.Missing {
		if m.Do == "" {
			s.log.Info(m.What)
		} else {
			s.log.Warn(m.What, "fix", m.Do)
		}
	}
	for _, note := range a.Notes {
		if note == access.FirstACLWarning { // it must pass the same log level as the commands
			s.log.Warn(note)
		} else {
			s.log.Info(note)
		}
	}
}

// access describes the access level, or returns nil if it was not checked.
func (s *Sidecar) access() *api.Access {
	u := s.sources.Load()
	if u == nil {
		return nil
	}
	v := s.View()
	u = &sources{u.report, u.pollsMetadata || v.PollsInstead(), u.pollsGroups}
	a := u.describe(s.config, v.Metadata.Unlisted.Denied())
	if v.Metadata.TopicsHidden && !slices.Contains(a.Hidden, "topics") { // the poller has its own check
		a.Hidden = slices.Insert(a.Hidden, 0, "topics")
	}
	return a
}

// describe converts u to its API form. denied holds the topics that groups use, and that the principal may not describe.
func (u *sources) describe(c *config.Config, denied []string) *api.Access {
	a := &api.Access{Level: string(u.level()), ZooKeeper: u.report.ZooKeeper, Missing: []api.Reason{}}
	var unused []access.Data
	if !u.pollsGroups {
		unused = append(unused, access.Groups, access.Offsets) // the log has every group, and reports its own problems
	}
	if !u.pollsMetadata {
		unused = append(unused, access.MetadataLog, access.TopicConfigs, access.Reassignments)
	}
	failed := slices.DeleteFunc(slices.Clone(u.report.Checks), func(check access.Check) bool {
		return check.Problem == "" || slices.Contains(unused, check.Data)
	})
	if len(denied) > 0 {
		failed = slices.Insert(failed, 0, access.DeniedTopics(denied))
	}
	isDenied := func(data access.Data) bool {
		return slices.ContainsFunc(failed, func(check access.Check) bool { return check.Data == data && check.ACL != "" })
	}
	if u.pollsMetadata && (isDenied(access.Topics) || isDenied(access.UsedTopics)) {
		a.Hidden = append(a.Hidden, "topics")
	}
	if isDenied(access.Groups) {
		a.Hidden = append(a.Hidden, "groups")
	}
	if u.pollsMetadata || u.pollsGroups {
		a.Notes = append(a.Notes, wording.ListingsMayBeIncomplete(u.pollsMetadata, u.pollsGroups))
	}
	for _, check := range failed {
		do, addsACL := check.Do(c)
		a.Missing = append(a.Missing, api.Reason{What: check.What(), Do: do})
		if addsACL && !slices.Contains(a.Notes, access.FirstACLWarning) {
			a.Notes = slices.Insert(a.Notes, 0, access.FirstACLWarning)
		}
	}
	isFixed := c.MayPoll() && c.Poll.MaxConnections > 0
	if wanted := connectionsPerBroker*u.report.Brokers + 1; isFixed && wanted > c.Poll.MaxConnections {
		a.Missing = append(a.Missing, api.Reason{
			What: fmt.Sprintf("%d brokers share %d connections, which delays updates", u.report.Brokers, c.Poll.MaxConnections),
			Do:   fmt.Sprintf("set poll.max-connections to %d, if the cluster's quota allows it", wanted),
		})
	}
	return a
}
