package sidecar

import (
	"cmp"
	"context"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/web/api"
)

// rulesInterval is how often the configuration file is checked for changed rules. A change takes two checks.
const rulesInterval = 2 * time.Second

// liveRules holds the group and topic rules that are in effect. They are the only settings that change while a sidecar runs,
// because teams edit them often, and a restart would drop the lag samples.
type liveRules struct {
	list    atomic.Pointer[grouprules.List]
	problem atomic.Pointer[api.Reason] // why the latest edit was rejected, or nil

	// Only the reloading task uses these fields.
	file  config.RulesFile
	rules config.Rules
}

func newLiveRules(c *config.Config) *liveRules {
	r := &liveRules{file: config.RulesFile{Path: cmp.Or(c.Groups.RulesFile, c.Topics.RulesFile)}, rules: c.Rules()}
	r.list.Store(r.rules.List())
	return r
}

// groupRules returns the rules that are in effect, which may be nil. It is safe for concurrent use.
func (s *Sidecar) groupRules() *grouprules.List { return s.rules.list.Load() }

// watchRules applies changes to the rules in the configuration file until ctx ends.
func (s *Sidecar) watchRules(ctx context.Context) {
	for s.rules.file.Path != "" && pause.For(ctx, rulesInterval) == nil {
		s.reloadRules()
	}
}

func (s *Sidecar) reloadRules() {
	r := s.rules
	rules, isNew, err := r.file.Poll()
	if !isNew {
		return
	}
	// A flag or an environment variable may override one of the two lists.
	if s.config.Groups.RulesFile == "" {
		rules.Groups = r.rules.Groups
	}
	if s.config.Topics.RulesFile == "" {
		rules.Topics = r.rules.Topics
	}
	var problem *api.Reason
	switch {
	case err != nil && s.follows && !config.OnlyRulesInvalid(err): // Follow reports it
	case err != nil:
		s.log.Error("cannot reload groups.rules and topics.rules, keeping the previous rules", "error", err)
		first, _, _ := strings.Cut(err.Error(), "\n")
		problem = &api.Reason{
			What: "groups.rules and topics.rules cannot be reloaded, so the previous rules stay in effect: " + first,
			Do: "fix the file, because no change to it is applied and kraftside cannot start with it; " +
				"kraftside config check lists every error",
		}
	case !reflect.DeepEqual(rules, r.rules):
		r.rules = rules
		r.list.Store(rules.List())
		s.log.Info("reloaded groups.rules and topics.rules", "rules", len(rules.Groups)+len(rules.Topics))
	}
	r.problem.Store(problem)
}

// warnings returns the process-level problems that do not affect readiness.
func (s *Sidecar) warnings() []api.Reason {
	all := append(restartWarnings(), s.brokerLog.warnings()...)
	if problem := s.rules.problem.Load(); problem != nil {
		all = append(all, *problem)
	}
	return all
}
