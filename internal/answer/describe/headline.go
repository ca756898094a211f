package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// headlineLength is the length in characters beyond which a headline drops its optional sentences.
const headlineLength = 250

// EpisodeHeadline is like Headline, but is for a reader who asked about the episode. It describes the episode however old
// or harmless it is, in up to three sentences: what happened and why, the impact, and the current state. A current
// problem still comes first.
func EpisodeHeadline(clock humanize.Clock, group string, episode *api.Episode, now *api.Group, unknown bool) string {
	return headline{clock: clock, group: humanize.Name(group), Episode: episode, asked: true}.problemAndEpisode(now, unknown)
}

func (h headline) problemAndEpisode(now *api.Group, unknown bool) string {
	problem, remark, hasCauses := "", "", false
	if !unknown && now != nil && now.Diagnosis != nil {
		all := now.Diagnosis.Findings
		state, lead := standingOf(now)
		if state == isNotCurrent {
			all = nil
		} else if state == isInDoubt {
			all = append([]api.Finding{*lead}, all...)
		}
		switch i := slices.IndexFunc(all, func(f api.Finding) bool { return !h.outweighs(&f, now) }); {
		case i < 0:
		case all[i].Severity == string(diagnose.Info):
			remark = summaryOf(now, &all[i])
		default:
			problem, hasCauses = summaryOf(now, &all[i]), all[i].Differential != nil
		}
	}
	switch {
	case h.Episode == nil:
		return joinSentences(cmp.Or(problem, remark))
	case problem != "" && h.CompletedAt == nil:
		return firstThatFits(joinSentences(problem, h.event(), h.progress(now)), joinSentences(problem, h.progress(now)))
	case hasCauses && !h.asked: // the inquiry has found no link to the rebalance, which would read like the cause
		return joinSentences(problem)
	case problem != "":
		earlier := "Earlier, " + h.event()
		candidates := []string{joinSentences(problem, earlier, h.impact()), joinSentences(problem, earlier)}
		if !h.asked {
			candidates = append(candidates, joinSentences(problem))
		}
		return firstThatFits(candidates...)
	}
	event, impact, state := h.event(), h.impact(), h.state(now, unknown || now != nil && len(now.NotCurrent) > 0)
	if h.CompletedAt == nil {
		remark = "" // that the rebalance is in progress matters more
	}
	// Without a state, the impact says whether the group has caught up, so it cannot be dropped.
	return firstThatFits(
		joinSentences(event, impact, cmp.Or(remark, state)), joinSentences(event, cmp.Or(remark, state, impact)),
		joinSentences(event, impact, state), joinSentences(event, cmp.Or(state, impact)))
}

// progress returns the sentence for an episode of group g whose end is unknown.
func (h *headline) progress(g *api.Group) string {
	if g.Epoch > h.Steps[len(h.Steps)-1].Epoch {
		return "The group has rebalanced again since"
	}
	return "The rebalance is still in progress"
}

// firstThatFits returns the first candidate that is short enough, or else the last one.
func firstThatFits(candidates ...string) string {
	for _, text := range candidates {
		if utf8.RuneCountInString(text) <= headlineLength {
			return text
		}
	}
	return candidates[len(candidates)-1]
}

func joinSentences(sentences ...string) string {
	if sentences = slices.DeleteFunc(sentences, func(s string) bool { return s == "" }); len(sentences) == 0 {
		return ""
	}
	return strings.Join(sentences, ". ") + "."
}

// headline builds the sentences that summarize an Episode of related rebalances. The sentences have no final period.
type headline struct {
	*api.Episode
	clock humanize.Clock
	group string // quoted
	asked bool   // the reader selected the episode, so it is never dropped to save space
}

// outweighs reports whether the episode, if there is one, leaves no room in the headline for a finding of group g.
func (h *headline) outweighs(f *api.Finding, g *api.Group) bool {
	if h.Episode == nil {
		return false
	}
	kind := diagnose.Kind(f.Kind)
	hidesImpact := f.Background && h.Cost != nil && h.Cost.LongestMs > 0
	hidesRejoin := f.Severity == string(diagnose.Info) && awaitsRejoin(g) && kind != group.RebalanceWaiting
	isDescribed := kind == group.RebalanceStorm && len(h.Steps) != 1 // the episode also names the rebalances' cause
	return isDescribed || hidesImpact || hidesRejoin
}

// event returns text that states what happened, when, and why.
func (h *headline) event() string {
	when := between(h.clock, h.StartedAt, h.Steps[len(h.Steps)-1].StartedAt)
	switch {
	case h.Polled != nil:
		return fmt.Sprintf("%s rebalanced %s%s", h.group, between(h.clock, h.Polled.From, h.Polled.Until), h.cause())
	case h.isDeployment() && h.MayHaveRun && h.Why != nil:
		return fmt.Sprintf("%s rebalanced %d times %s as %s, probably because %s", h.group, len(h.Steps), when,
			h.turnover(), humanize.Escape(*h.Why))
	case h.isDeployment():
		return fmt.Sprintf("%s rebalanced %d times %s because %s", h.group, len(h.Steps), when, h.turnover())
	case len(h.Steps) > 1 && !h.isCooperative():
		return fmt.Sprintf("%s rebalanced %d times %s%s", h.group, len(h.Steps), when, h.cause())
	}
	return fmt.Sprintf("%s rebalanced at %s%s", h.group, h.clock.Minute(int64(h.StartedAt)), h.cause())
}

func (h *headline) cause() string {
	switch {
	case h.Why == nil && h.Polled != nil && h.Steps[0].Cause != nil:
		return " for a reason that polling does not show"
	case h.Why == nil:
		return " for a reason that is not known yet"
	case h.Confidence != nil && *h.Confidence == "likely":
		return ", probably because " + humanize.Escape(*h.Why)
	}
	return " because " + humanize.Escape(*h.Why)
}

// isDeployment reports whether several members restarted, joined or left over several rebalances.
func (h *headline) isDeployment() bool { return h.Restarted+h.Joined+h.Left >= 2 && len(h.Steps) > 1 }

// isCooperative reports whether the episode is one cooperative rebalance in several steps.
func (h *headline) isCooperative() bool {
	return len(h.Steps) > 1 && !slices.ContainsFunc(h.Steps[1:], func(s api.Step) bool { return !s.Continues })
}

// turnover returns text that states how many members restarted, were replaced, joined and left.
func (h *headline) turnover() string {
	restarted := " restarted"
	if h.MayHaveRun {
		restarted = " left and rejoined"
	}
	replaced := " were replaced"
	if h.Replaced == 1 {
		replaced = " was replaced"
	}
	var parts []string
	for _, n := range []struct {
		members int
		verb    string
	}{{h.Restarted - h.Replaced, restarted}, {h.Replaced, replaced}, {h.Joined, " joined"}, {h.Left, " left"}} {
		switch {
		case n.members > 0 && len(parts) > 0:
			parts = append(parts, strconv.Itoa(n.members)+n.verb)
		case n.members > 0:
			parts = append(parts, humanize.Count(n.members, "member")+n.verb)
		}
	}
	return humanize.And(parts)
}

// impact returns the sentence on the episode's cost, or "".
func (h *headline) impact() string {
	delay, redelivery := h.delay(), redeliveryOf(h.Cost)
	switch {
	case redelivery == "":
		return delay
	case delay == "":
		return "Afterward, " + redelivery
	}
	return delay + "; " + redelivery
}

// delay returns the sentence on how long partitions were paused. If no record shows a pause, it reports another
// duration of the episode instead, or returns "".
func (h *headline) delay() string {
	switch c := h.Cost; {
	case c != nil && c.LongestMs > 0:
		text := wording.PausedFor(pausedOf(c))
		if c.BeganEarlier {
			text += " (starting in an earlier rebalance)"
		}
		if c.Recovery != nil {
			text += " and " + recoveryOf(c)
		}
		return text
	case h.IdleMs > 0:
		return "The group had no members for " + humanize.Millis(h.IdleMs)
	case h.DurationMs == nil || *h.DurationMs <= 0:
		return ""
	case h.isCooperative() && h.Moved > 0:
		return "Moving " + wording.Movable(h.Moved, h.ProtocolType) + " " + wording.Took(*h.DurationMs, h.DurationPartial)
	case len(h.Steps) > 1 && !h.isCooperative():
		return ""
	}
	return "The rebalance " + wording.Took(*h.DurationMs, h.DurationPartial)
}

// state returns the sentence that describes group g after the episode's rebalances. It returns "" if the sentence from
// headline.impact already states whether the group caught up. unknown is true if no instance reported the group.
func (h *headline) state(g *api.Group, unknown bool) string {
	switch {
	case unknown, g != nil && g.State == "Unknown":
		return "The group's current state is not known"
	case g == nil:
		return "The group no longer exists"
	case len(g.Members) == 0:
		return "The group is now empty"
	case h.CompletedAt == nil:
		return h.progress(g)
	case awaitsRejoin(g):
		return "Another rebalance is in progress"
	case h.Cost != nil && h.Cost.LongestMs > 0 && h.Cost.Recovery != nil:
		return ""
	case g.Type == "classic":
		return "The rebalance has completed" // the log does not show whether the next generation is under way
	}
	return "The group is stable again"
}

// awaitsRejoin reports whether g is a classic group with an open rebalance, which no episode includes yet.
func awaitsRejoin(g *api.Group) bool { return g.Classic != nil && g.Classic.Rebalancing != nil }

// between formats a time range to the minute, as "at T" or "between T1 and T2".
func between(clock humanize.Clock, from, to api.Time) string {
	first, last := clock.Minute(int64(from)), clock.Minute(int64(to))
	if first == last {
		return "at " + first
	}
	return "between " + first[:strings.LastIndexByte(first, ' ')] + " and " + last // one time zone is enough
}
