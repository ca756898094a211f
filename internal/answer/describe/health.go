package describe

import (
	"cmp"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// recentRebalance is how long a rebalance stays in the headline of a group without problems.
	recentRebalance = 15 * time.Minute
	// A rebalance that paused a partition for costlyPause, which is the default of notify.pause, or after which messages
	// were repeated or skipped, stays there for recentCostlyRebalance.
	costlyPause           = 30 * time.Second
	recentCostlyRebalance = 24 * time.Hour
)

// Headline summarizes a group in a few sentences, for an incident channel. It starts with the group's current problem,
// or says that there is none. The newest episode follows if it is recent or was costly, with its cause and impact. The
// result is empty if there is nothing to report, and its wording may change.
//
// episode is the newest episode, and now the current state; either may be nil. unknown means that now is nil because no
// instance reported the group, and not because the group no longer exists. Without a diagnosis of the group, the result
// is the same as for EpisodeHeadline.
func Headline(clock humanize.Clock, group string, episode *api.Episode, now *api.Group, unknown bool) string {
	h := headline{clock: clock, group: humanize.Name(group), Episode: episode}
	if unknown || !h.isSettled(now) {
		return h.problemAndEpisode(now, unknown)
	}
	if episode != nil && !h.isNotable() {
		h.Episode = nil
	}
	verdict, remark := h.verdict(now), ""
	if all := now.Diagnosis.Findings; len(all) > 0 {
		remark = summaryOf(now, cmp.Or(remarkOf(now.Diagnosis), &all[0]))
	}
	switch {
	case verdict == "":
		return h.problemAndEpisode(now, false)
	case h.Episode == nil:
		return joinSentences(verdict, remark)
	}
	h.group = "The group" // the verdict has named it
	event, impact := h.event(), h.impact()
	if len(now.Members) == 0 {
		remark = cmp.Or(remark, h.state(now, false))
	}
	shorter := joinSentences(event, remark)
	if remark == "" || h.Cost != nil && (h.Cost.LongestMs > 0 || redeliveryOf(h.Cost) != "") {
		shorter = joinSentences(event, impact)
	}
	return joinSentences(verdict) + " " + firstThatFits(joinSentences(event, impact, remark), shorter)
}

// isSettled reports whether group g is known to have no problem, and has completed and recovered from the episode.
func (h *headline) isSettled(g *api.Group) bool {
	if g == nil {
		return false
	}
	if state, _ := standingOf(g); state == hasProblem || state == isNotCurrent {
		return false
	}
	inEpisode := h.Episode != nil &&
		(h.CompletedAt == nil || h.Cost != nil && h.Cost.Recovery != nil && h.Cost.Recovery.State == "catchingUp")
	isSteady := (g.State == "Stable" || g.State == "Empty") && !awaitsRejoin(g)
	return isSteady && !inEpisode
}

// isNotable reports whether the completed episode is recent or costly enough to explain without being asked.
func (h *headline) isNotable() bool {
	age, c := h.clock.Reference().Sub(time.UnixMilli(int64(*h.CompletedAt))), h.Cost
	isCostly := c != nil && (c.LongestMs >= costlyPause.Milliseconds() || redeliveryOf(c) != "")
	return age <= recentRebalance || isCostly && age <= recentCostlyRebalance
}

// verdict returns the sentence that opens the headline of group g, which has no problem. It returns "" if an
// informational finding should open the headline instead.
func (h *headline) verdict(g *api.Group) string {
	switch state, _ := standingOf(g); state {
	case isIgnored:
		return h.group + " is ignored by a group rule"
	case isPartlyChecked: // the reasons are long, and are listed below the headline
		return "No problem was found in " + h.group + ", but " + describeUnchecked(g.Diagnosis) + " could not be checked"
	case isIdle:
		if reason := idleReason(g.Diagnosis); reason != "" {
			return h.group + " is idle" + reason
		}
		return "No problem was found in " + h.group + ", but it is idle"
	case isImplicated:
		return h.group + " has no problem of its own"
	case isHealthy:
		return h.group + " is healthy"
	}
	return ""
}
