package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// This file says when a group has nothing to consume. That is no finding, so the group gets no incident, and no memo depends on it.

// minGroupSilence is the shortest silence that explains why a group is idle. It spans several readings of the high watermarks.
const minGroupSilence = 45 * second

// SilentTopics describes the topics of a group that receive no messages.
type SilentTopics struct {
	// Topics is sorted. It lists all of the group's topics if IsAll is set, and otherwise those with a finding.
	Topics []string
	// IsAll is set if the group has no lag and all its topics are silent, so that it has nothing to consume.
	IsAll bool
	// Summary names the topics and the time, as a clause.
	Summary string
	// Reported is the topic with the most severe finding, or "". Why is a sentence with the cause of that finding, or "".
	Reported, Why string
}

// findSilentTopics returns nil unless the group has nothing to consume for longer than usual, or one of its topics has a finding.
func (d *diagnosis) findSilentTopics() *SilentTopics {
	isWatched := d.checker != nil && d.checker.view.Traffic != nil
	if !isWatched || d.brief || d.outdated || len(d.Members) == 0 {
		return nil
	}
	var silent, reported []traffic.Status
	var worst *trafficProblem
	isAll, exceedsPauses := true, true
	d.eachConsumedTopic(func(name string) {
		s := d.checker.view.Traffic.Of(name)
		if s.Problem(d.now) != "" || s.Silence() < minGroupSilence {
			isAll = false
			return
		}
		silent = append(silent, s)
		p := d.checker.silenceOf(name)
		if p == nil {
			exceedsPauses = exceedsPauses && s.Silence() >= max(baseline.MinSilence, s.LongestPause)
			return
		}
		reported = append(reported, s)
		if worst == nil || p.severity.Compare(worst.severity) < 0 {
			worst = p
		}
	})
	out := &SilentTopics{IsAll: isAll && len(silent) > 0 && d.hasConsumedAll(silent) && (d.Idle || exceedsPauses || worst != nil)}
	switch {
	case out.IsAll:
		out.name(silent)
	case worst != nil:
		out.name(reported)
	default:
		return nil
	}
	if worst != nil {
		out.Reported, out.Why = worst.Topic, shortanswer.Ago(d.now).Finish(worst.describeCauseToGroup())
	}
	return out
}

// silenceOf returns the problem of a topic that is reported as silent, or nil.
func (c *Checker) silenceOf(topic string) *trafficProblem {
	if len(c.view.Traffic.Notable()) == 0 {
		return nil
	}
	state := c.diagnoseCluster().state
	if state == nil || state.traffic == nil {
		return nil
	}
	if p := state.traffic.byTopic[topic]; p != nil && p.kind == topicSilent && !p.settings.Ignore {
		return p
	}
	return nil
}

// hasConsumedAll reports whether the group is known to have no lag, and has consumed no message that the readings have yet to show.
func (d *diagnosis) hasConsumedAll(silent []traffic.Status) bool {
	mayHaveMessages := func(u lag.Uncommitted) bool { return !u.Committed && u.Messages != 0 }
	if d.lag == nil || d.lag.Incomplete() || slices.ContainsFunc(d.uncommitted, mayHaveMessages) {
		return false
	}
	readAt := int64(never)
	for i := range silent {
		readAt = min(readAt, silent[i].ReadAt)
	}
	for p := range d.lagging {
		if p.State != lag.KeepsUp || p.Messages > 0 && p.Note != lag.Markers || p.CommittedAt > readAt {
			return false
		}
	}
	return true
}

// name sets Topics and Summary. It reports the shortest silence.
func (s *SilentTopics) name(topics []traffic.Status) {
	last := &topics[0]
	for i := range topics {
		s.Topics = append(s.Topics, topics[i].Topic)
		if topics[i].Silence() < last.Silence() {
			last = &topics[i]
		}
	}
	silence := measure.Exact(last.Silence())
	if last.WrittenAt == 0 || last.WasBlocked {
		silence = measure.AtLeast(last.Silence())
	}
	names := humanize.And(humanize.Limit(humanize.Names(s.Topics), humanize.MaxListed))
	s.Summary = "topic " + names + " has"
	if len(topics) > 1 {
		s.Summary = "topics " + names + " have"
	}
	s.Summary += " received no message for " + roughly(silence)
}

func (p *trafficProblem) describeCauseToGroup() string {
	switch {
	case p.cause == nil:
		return ""
	case p.cause.isProven:
		return "The writes to " + humanize.Name(p.Topic) + " stopped because " + p.cause.clause + "."
	}
	return "The writes to " + humanize.Name(p.Topic) + " probably stopped because " + p.cause.clause + "."
}
