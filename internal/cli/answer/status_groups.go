package answer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

const lastKnown = " (last known)"

// groupRows returns the table rows that count the groups by state and, with -o wide or if a hash has drifted, by hash verdict.
func (a *Status) groupRows(t *display.Text) [][]string {
	counts, current := merge.TotalCounts(a.Status), len(a.scope().NotCurrent) == 0
	partial := slices.ContainsFunc(a.Missing, func(m api.Missing) bool { return !m.Covered })
	switch {
	case counts.Groups == 0 && !current:
		return [][]string{{"groups", "not known"}}
	case len(counts.States) == 0 && partial:
		return [][]string{{"groups", "unknown: not all sidecars responded"}}
	}
	states, verdicts := statesText(t, counts.States), verdictsText(t, counts.Verdicts)
	if !current {
		states, verdicts = states+lastKnown, verdicts+lastKnown
	}
	if partial {
		states += "; others may exist"
	}
	if !t.Wide && counts.Verdicts[string(topichash.Drift)] == 0 {
		return [][]string{{"groups", states}}
	}
	if a.unread() {
		verdicts = "not known"
	}
	return [][]string{{"groups", states}, {"hashes", verdicts}}
}

// statesText formats the number of groups in each state.
func statesText(t *display.Text, counts map[string]int) string {
	if len(counts) == 0 {
		return "none"
	}
	total := 0
	var parts []string
	for _, s := range sortedKeys(counts) {
		total += counts[s]
		parts = append(parts, fmt.Sprintf("%d %s", counts[s], state(t, s)))
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return fmt.Sprintf("%d: %s", total, strings.Join(parts, ", "))
}

// verdictsText formats the number of groups with each hash verdict, worst verdict first.
func verdictsText(t *display.Text, counts map[string]int) string {
	var parts []string
	for _, v := range severity {
		if n := counts[string(v)]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, t.Verdict(string(v))))
		}
	}
	return orDash(strings.Join(parts, ", "))
}

// rollout explains the missing sidecars that are normal during an installation: running brokers that have no sidecar
// yet, and sidecars that have no token for each other. It prints nothing unless the queried sidecar is ready.
func (a *Status) rollout(t *display.Text) {
	if !a.Ready || a.Health == nil {
		return
	}
	var absent, unauthorized []kafka.NodeID
	for _, m := range a.Missing {
		down := slices.ContainsFunc(a.Health.BrokersDown, func(b api.BrokerDown) bool { return b.Broker == m.Broker })
		if m.NotListening && !down {
			absent = append(absent, m.Broker)
		} else if m.Unauthorized {
			unauthorized = append(unauthorized, m.Broker)
		}
	}
	explain := func(brokers []kafka.NodeID, problem, advice string) {
		if len(brokers) == 0 {
			return
		}
		which := "broker " + nodes(brokers)
		if len(brokers) > 1 {
			which = "brokers " + nodes(brokers)
		}
		paragraph(t)
		t.Sentence("", "this sidecar is working, but "+fmt.Sprintf(problem, which), 0)
		t.Sentence("  ", advice, 2)
	}
	explain(absent, "no sidecar is listening on %s", "during a rollout, this is expected: each broker's groups "+
		"appear once it has been restarted with the sidecar")
	explain(unauthorized, "it may not query its peers on %s", "without a shared token, this is expected: each sidecar "+
		"serves only the groups that its broker coordinates; to see all groups, give every sidecar the same "+
		"http.token-file (with the Helm chart, re-create the pods that started without the token)")
}
