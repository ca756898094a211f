package sidecar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/kraftside/kraftside/internal/collect/access"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/web/api"
)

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
	report, err := access.Probe(s.clients.excuseDelays(ctx), s.clients.queries, access.Options{
		Quorum: quorum, OnBrokers: s.foundBrokers, SeparatePrincipal: access.HasSeparatePrincipal(c),
	})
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
		switch do, addsACL := check.Do(c); {
		case addsACL:
			return fmt.Errorf("cannot read %s: %s; %s; to fix: %s", check.Data, check.Problem, access.FirstACLWarning, do)
		case do != "":
			return fmt.Errorf("cannot read %s: %s; %s", check.Data, check.Problem, do)
		}
		return fmt.Errorf("cannot read %s: %s", check.Data, check.Problem)
	}
	return nil
}
