//go:build e2e && linux

package soak

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// allGroups is the subject of the number of groups.
const allGroups = "all groups"

// claim is what a response says about one subject.
type claim struct {
	subject string
	facts   facts
	partial bool // the claim says nothing about quantities that it omits
}

// errQualified stands for a response that says that it is stale or incomplete, for which the CLI exits with code 6.
var errQualified = errors.New("the response is stale or incomplete")

// question is a type of request. ask sends one, and returns what the response claims.
type question struct {
	name string
	ask  func(*sidecar, *rand.Rand) ([]claim, error)
}

var questions = []question{
	{"status", askStatus}, {"groups", askGroups}, {"group", askGroup},
	{"explain", askExplanation}, {"whatif", askWhatif},
}

// qualified returns errQualified if the response or the error says that data is missing or stale, and otherwise err.
func qualified(c api.Completeness, err error) error {
	if hasCode(err, "loading", "incomplete") || len(c.Loading)+len(c.NotCurrent) > 0 ||
		slices.ContainsFunc(c.Missing, func(m api.Missing) bool { return !m.Covered }) {
		return errQualified
	}
	return err
}

func hasCode(err error, codes ...string) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && slices.Contains(codes, r.Code)
}

func exactly(n int) span { return span{n, n} }

func askStatus(c *sidecar, _ *rand.Rand) ([]claim, error) {
	status, err := fetch[api.Status](c, "/v1/status", "")
	if err := qualified(api.Completeness{Missing: status.Missing, NotCurrent: status.NotCurrent}, err); err != nil {
		return nil, err
	}
	h := status.Health
	if h == nil {
		return nil, &refusal{Message: "the status has no health"}
	}
	f := facts{
		"leaderless": exactly(h.Leaderless.Count), "under-replicated": exactly(h.UnderReplicated.Count),
		"under min ISR": exactly(h.UnderMinISR.Count),
	}
	for _, b := range h.BrokersDown {
		f.count(brokerDown(int32(b.Broker)), true)
	}
	for _, r := range h.CannotRestart {
		f[leaderlessWithout(int32(r.Broker))] = exactly(r.Leaderless.Count)
		f[underMinISRWithout(int32(r.Broker))] = exactly(r.UnderMinISR.Count)
	}
	count := facts{"exists": exactly(merge.TotalCounts(&status).Groups)}
	return []claim{{subject: cluster, facts: f}, {subject: allGroups, facts: count}}, nil
}

func askWhatif(c *sidecar, r *rand.Rand) ([]claim, error) {
	id := pick(r, brokers)
	plan := fmt.Sprintf(`[{"kind": %q, "broker": %d}]`, whatif.RestartBroker, id)
	result, err := fetch[api.Whatif[api.Prediction]](c, "/v1/whatif", plan)
	f := facts{leaderlessWithout(id): {}, underMinISRWithout(id): {}}
	for _, o := range result.Outages {
		switch n := o.Partitions.Count; whatif.OutageKind(o.Kind) {
		case whatif.Leaderless, whatif.NoCoordinator:
			f.add(leaderlessWithout(id), n, n)
		case whatif.UnderMinISR, whatif.CoordinatorUnderMinISR:
			f.add(underMinISRWithout(id), n, n)
		}
	}
	count := facts{}
	for _, e := range result.Examined {
		count.add("exists", e.Groups, e.Groups)
	}
	return []claim{{cluster, f, true}, {subject: allGroups, facts: count}}, qualified(result.Completeness, err)
}

func groupClaim(g *api.Group) claim {
	var members []string
	for _, m := range g.Members {
		members = append(members, m.MemberID)
	}
	coordinator := int32(*cmp.Or(g.Coordinator, new(kafka.NoNode)))
	return claim{subject: g.Group, facts: groupFacts(g.Type, g.State, coordinator, g.Epoch, members)}
}

func askGroups(c *sidecar, _ *rand.Rand) ([]claim, error) {
	list, err := fetch[api.Groups[*api.Group]](c, "/v1/groups", "")
	claims := []claim{{subject: allGroups, facts: facts{"exists": exactly(len(list.Groups))}}}
	for _, g := range list.Groups {
		if groupTypes[g.Group] != "" { // the services have checks of their own
			claims = append(claims, groupClaim(g))
		}
	}
	for _, id := range groupIDs {
		if !slices.ContainsFunc(list.Groups, func(g *api.Group) bool { return g.Group == id }) {
			claims = append(claims, claim{subject: id})
		}
	}
	return claims, qualified(list.Completeness, err)
}

func askGroup(c *sidecar, r *rand.Rand) ([]claim, error) {
	id := pick(r, groupIDs)
	g, err := fetch[api.Group](c, "/v1/groups/"+id, "")
	if hasCode(err, "notFound") {
		return []claim{{subject: id}}, nil
	}
	return []claim{groupClaim(&g)}, qualified(api.Completeness{NotCurrent: g.NotCurrent}, err)
}

func askExplanation(c *sidecar, r *rand.Rand) ([]claim, error) {
	id := pick(r, groupIDs)
	e, err := fetch[api.Explanation](c, "/v1/explanation?group="+id, "")
	if hasCode(err, "notFound") {
		return []claim{{subject: id}}, nil
	}
	if e.Group == nil {
		return []claim{{subject: id}}, qualified(e.Completeness, err)
	}
	claims := []claim{groupClaim(e.Group)}
	// The newest rebalance of a re-created group may precede its deletion, and Kafka no longer reports that epoch.
	if newest := e.Rebalance; newest != nil && newest.Type != "classic" && id != transient {
		claims = append(claims, claim{id, facts{"epoch": exactly(int(max(newest.Epoch, e.UnobservedEpoch)))}, true})
	}
	e.NotCurrent = append(e.NotCurrent, e.Group.NotCurrent...)
	return claims, qualified(e.Completeness, err)
}
