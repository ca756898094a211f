package sidecar

import (
	"cmp"
	"context"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/web/api"
)

// rulesInterval is how often the configuration file is checked for changed rules. A change takes two checks.
const rulesInterval = 2 * time.Second

// liveRules holds the group, topic and broker rules that are in effect. They are the only settings that change while a sidecar runs,
// because teams edit them often, and a restart would drop the lag samples.
type liveRules struct {
	list    atomic.Pointer[grouprules.List]
	problem atomic.Pointer[api.Reason] // why the latest edit was rejected, or nil

	// Only the reloading task uses these fields.
	file  config.RulesFile
	rules config.Rules
	// applied holds the rules from which list was built.
	applied config.Rules
}

func newLiveRules(c *config.Config) *liveRules {
	r := &liveRules{file: config.RulesFile{Path: cmp.Or(c.Groups.RulesFile, c.Topics.RulesFile, c.Brokers.RulesFile)}, rules: c.Rules()}
	r.apply(time.Now())
	return r
}

// apply replaces the list if the rules have changed or one has ended. Otherwise it keeps the list, on which cached diagnoses depend.
func (r *liveRules) apply(now time.Time) {
	if inEffect := r.rules.InEffect(now); !reflect.DeepEqual(inEffect, r.applied) {
		r.applied = inEffect
		r.list.Store(inEffect.List())
	}
}

// groupRules returns the rules that are in effect, which may be nil. It is safe for concurrent use.
func (s *Sidecar) groupRules() *grouprules.List { return s.rules.list.Load() }

// The check applies changes to the rules in the configuration file, and their end times.
var _ = declare("the group rules check", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	r := s.rules
	if r.file.Path == "" && r.list.Load() == nil {
		return nil
	}
	take := func(context.Context) {
		if r.file.Path != "" {
			s.reloadRules()
		}
		r.apply(time.Now())
	}
	return &schedule.Measurement{Every: schedule.Fixed(rulesInterval), IsDelayed: true, Take: take}
})

func (s *Sidecar) reloadRules() {
	r := s.rules
	rules, isNew, err := r.file.Poll()
	if !isNew {
		return
	}
	// A flag or an environment variable may override one of the lists.
	if s.config.Groups.RulesFile == "" {
		rules.Groups = r.rules.Groups
	}
	if s.config.Topics.RulesFile == "" {
		rules.Topics = r.rules.Topics
	}
	if s.config.Brokers.RulesFile == "" {
		rules.Brokers = r.rules.Brokers
	}
	var problem *api.Reason
	switch {
	case err != nil && s.follows && !config.OnlyRulesInvalid(err): // Follow reports it
	case err != nil:
		s.log.Error("cannot reload the group, topic and broker rules, keeping the previous rules", "error", err)
		first, _, _ := strings.Cut(err.Error(), "\n")
		problem = &api.Reason{
			What: "the group, topic and broker rules cannot be reloaded, so the previous rules stay in effect: " + first,
			Do: "fix the file, because no change to it is applied and kraftside cannot start with it; " +
				"kraftside config check lists every error",
		}
	case !reflect.DeepEqual(rules, r.rules):
		r.rules = rules
		r.apply(time.Now())
		s.log.Info("reloaded the group, topic and broker rules", "rules", len(rules.Groups)+len(rules.Topics)+len(rules.Brokers))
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
