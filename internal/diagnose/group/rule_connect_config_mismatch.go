package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "connectConfigMismatch", Place: inApplication, Rank: 118, Problem: engine.StabilityProblem,
	Needs:      engine.Members,
	Supersedes: []engine.Kind{"rebalanceStorm"},
	Was:        "kept rebalancing its workers{for}",
	Check:      (*diagnosis).checkConnectConfigMismatch,
	Manual: engine.Manual{
		Stage:   engine.Stability,
		Meaning: "Kafka Connect workers with the same `group.id` read different config topics.",
		Evidence: "One worker's offset in the config topic is still behind the other workers' offsets after three " +
			"rebalances, although no connector has changed. A worker that read the same topic would have caught up before " +
			"it rejoined.",
		Confirm: "A worker's log repeats \"Current config state offset ... is behind group assignment\".",
		Fix:     "Give all workers of the group the same `config.storage.topic`, or give the other cluster its own `group.id`.",
	},
})

// fruitlessRebalances is the number of consecutive rebalances without a config change that shows that workers cannot agree.
const fruitlessRebalances = 3

func (d *diagnosis) checkConnectConfigMismatch() {
	if !isWorkerGroup(d.Group.Group) || len(d.rebalances) < fruitlessRebalances || d.Now-d.rebalances[0].StartedAt > stormEnd {
		return
	}
	byOffset := func(a, b *groups.Member) int {
		return cmp.Compare(workerOf(a).OwnConfigOffset, workerOf(b).OwnConfigOffset)
	}
	behind, ahead := slices.MinFunc(d.Members, byOffset), slices.MaxFunc(d.Members, byOffset)
	fruitless := slices.IndexFunc(d.rebalances, func(r *rebalance.Rebalance) bool {
		// A worker that cannot catch up leaves the group, and returns with a new member ID.
		wasMember := slices.ContainsFunc(r.Members, func(m rebalance.Member) bool {
			return !m.Left && m.ClientID == behind.ClientID && m.ClientHost == behind.ClientHost
		})
		isChange := slices.ContainsFunc(r.Causes, func(c rebalance.Cause) bool { return c.Kind == rebalance.ConnectorsChanged })
		return !wasMember || isChange || d.Now-r.StartedAt > stormWindow
	})
	if fruitless < 0 {
		fruitless = len(d.rebalances)
	}
	if byOffset(behind, ahead) == 0 || fruitless < fruitlessRebalances {
		return
	}
	pair := []*groups.Member{behind, ahead}
	ids, _ := describeMembers(pair)
	f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Members: ids, Since: d.rebalances[fruitless-1].StartedAt,
		SinceIsBound: true}
	d.add(f, findingText{
		Summary: "the workers of " + humanize.Name(d.ID) + " keep rebalancing, probably because they read different config topics",
		Evidence: fmt.Sprintf("Worker %s is at config offset %d, and %s at %d.",
			namesOf(pair[:1]), workerOf(behind).OwnConfigOffset, namesOf(pair[1:]), workerOf(ahead).OwnConfigOffset),
		Remedy: "Give all workers of the group the same config.storage.topic, and restart the one that differs. If it belongs to " +
			"another Kafka Connect cluster, give it that cluster's group.id instead.",
	})
}
