package describe

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// shortAdvice is the number of words up to which an answer includes the advice for a rebalance.
const shortAdvice = 30

// memberSuffix matches the UUID that Kafka appends to a client ID to form a classic member's ID.
var memberSuffix = regexp.MustCompile(`(member \S+)-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b`)

func newRebalanceAnswer(clock humanize.Clock, facts *AnswerFacts) *api.RebalanceAnswer {
	h := headline{clock: clock, Episode: &facts.Episodes[0]}
	a := &api.RebalanceAnswer{When: h.when(facts.Rebalances), Why: memberSuffix.ReplaceAllString(h.why(), "$1"), Cost: h.cost(facts.Now)}
	advice := h.Advice
	for i := 0; len(facts.Rebalances) > 0 && i < len(facts.Rebalances[0].Causes); i++ {
		advice = cmp.Or(advice, facts.Rebalances[0].Causes[i].Advice)
	}
	if a.At = h.Steps[len(h.Steps)-1].StartedAt; advice != nil {
		a.Advice = humanize.Escape(*advice)
	}
	if shortanswer.Words(a.Advice) > shortAdvice { // an excerpt could omit a caveat
		a.Advice = "A setting would have helped: kraftside advise " + humanize.ShellWord(facts.Group)
	}
	last := h.Steps[len(h.Steps)-1].Epoch
	if slices.ContainsFunc(facts.Gaps, func(g api.Gap) bool { return g.FromEpoch > last }) {
		a.Cost = strings.TrimSpace(a.Cost + " Later rebalances were not observed.")
	}
	if len(h.Steps) == 1 && len(facts.Rebalances) > 0 {
		causes := facts.Rebalances[0].Causes
		if len(causes) > 0 && causes[0].Trigger != nil {
			a.Trigger = "Kafka noticed it when " + humanize.Escape(causes[0].Trigger.Summary) + "."
		}
	}
	return a
}

func (h *headline) when(rebalances []api.Rebalance) string {
	first, last := &h.Steps[0], &h.Steps[len(h.Steps)-1]
	if h.Polled != nil {
		return "between " + h.clock.Second(int64(h.Polled.From)) + " and " + h.clock.Second(int64(h.Polled.Until))
	}
	text, word := h.clock.Second(int64(last.StartedAt)), "epoch"
	if len(rebalances) > 0 && rebalances[0].Type == "classic" {
		word = "generation"
	}
	if first == last {
		return fmt.Sprintf("%s (%s %d)", text, word, last.Epoch)
	}
	return fmt.Sprintf("%s (%ss %d to %d)", text, word, first.Epoch, last.Epoch)
}

func (h *headline) why() string {
	switch {
	case h.isDeployment() && h.Polled == nil && (!h.MayHaveRun || h.Why == nil):
		return h.turnover() + "."
	case h.Why == nil && h.Polled != nil:
		return "Polling does not show the cause."
	case h.Why == nil:
		return "Not known yet."
	case h.Confidence != nil && *h.Confidence == "likely":
		return "Probably because " + humanize.Escape(*h.Why) + "."
	}
	return "Because " + humanize.Escape(*h.Why) + "."
}

func (h *headline) cost(now *api.Group) string {
	cost := h.impact()
	hasSameMembers := h.Joined+h.Left+h.Restarted == 0 // the first member's arrival and the last one's departure move nothing
	if cost == "" && h.CompletedAt != nil && h.Polled == nil && (h.Moved > 0 || hasSameMembers) {
		cost = "It moved " + wording.Movable(h.Moved, h.ProtocolType)
	}
	if h.CompletedAt == nil && now != nil {
		return joinSentences(h.progress(now), cost)
	}
	return joinSentences(cost)
}

// memberInBrief names a member by its instance ID or client ID, and its host.
func memberInBrief(m *api.Member) string {
	member := wording.GroupMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
	if m.InstanceID != nil {
		member.InstanceID = *m.InstanceID
	}
	return wording.MemberInBrief(member)
}
