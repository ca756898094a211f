package group

import (
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file says when a group has nothing to consume. That is no finding, so the group gets no incident, and no memo depends on it.

// minGroupSilence is the shortest silence that explains why a group is idle. It spans several readings of the high watermarks.
const minGroupSilence = 45 * second

// findSilentTopics returns nil unless the group has nothing to consume for longer than usual, or one of its topics has a finding.
func (d *diagnosis) findSilentTopics() *engine.SilentTopics {
	isWatched := d.others != nil && d.View.Traffic != nil
	if !isWatched || d.Brief || d.outdated || len(d.Members) == 0 {
		return nil
	}
	var silent, reported []traffic.Status
	out := new(engine.SilentTopics)
	var worst engine.Severity
	isAll, exceedsPauses := true, true
	d.eachConsumedTopic(func(name string) {
		s := d.View.Traffic.Of(name)
		if s.Problem(d.Now) != "" || s.Silence() < minGroupSilence {
			isAll = false
			return
		}
		silent = append(silent, s)
		severity, why, isReported := d.others.SilenceOf(name)
		if !isReported {
			exceedsPauses = exceedsPauses && s.Silence() >= max(baseline.MinSilence, s.LongestPause)
			return
		}
		reported = append(reported, s)
		if worst == "" || severity.Compare(worst) < 0 {
			worst, out.Reported, out.Why = severity, name, why
		}
	})
	out.IsAll = isAll && len(silent) > 0 && d.hasConsumedAll(silent) && (d.Idle || exceedsPauses || worst != "")
	switch {
	case out.IsAll:
		nameSilentTopics(out, silent)
	case worst != "":
		nameSilentTopics(out, reported)
	default:
		return nil
	}
	return out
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

// nameSilentTopics sets Topics and Summary. It reports the shortest silence.
func nameSilentTopics(s *engine.SilentTopics, topics []traffic.Status) {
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
	s.Summary += " received no message for " + engine.Roughly(silence)
}
