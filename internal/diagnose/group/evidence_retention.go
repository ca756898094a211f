package group

import (
	"cmp"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"slices"
	"strings"
)

// This file answers why messages were deleted. The answers depend only on what held at the time of the deletion, so that neither a
// repair nor the passing of time changes them.

var wasDeleted = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	e := q.Finding.OffsetEvent
	return infer.ObservedIf(q.Finding.Kind == "messagesLost" || e != nil && e.Kind == groups.OffsetsInvalidated,
		"Kafka does not record why it deleted messages.")
})

// deletionPeriod returns the period in which a change can have caused the deletion. It reaches far back, because a deletion may be
// noticed long after it happened.
func (q *inquiry) deletionPeriod() period {
	lost := where(q.affected, func(p partition) bool { return p.Lost > 0 })
	if len(lost) == 0 { // only the timing can link a change to a discarded offset
		return q.Onset
	}
	noticed := period{From: q.Now}
	for _, p := range lost {
		noticed = period{From: min(noticed.From, cmp.Or(p.LastLoss.Since, q.Now)), Until: max(noticed.Until, p.LastLoss.DeletedAt)}
	}
	return period{From: noticed.From - forecastHorizon, Until: cmp.Or(noticed.Until, q.Now)}
}

// lifetimeOf returns the period in which the newest message that a partition lost can have been in the log.
func (q *inquiry) lifetimeOf(p partition) period {
	if l := &p.LastLoss; l.Age > 0 {
		return period{From: l.DeletedAt - l.Age, Until: l.DeletedAt}
	}
	return q.deletionPeriod()
}

// timestampAge returns an upper bound on the age of the newest lost message by its timestamp, which retention goes by. It returns 0 if
// that is unknown.
func timestampAge(l *lag.Loss) int64 {
	if l.Age == 0 || !l.KnowsTimestamps {
		return 0
	}
	return max(1, l.Age+l.Backdated)
}

// isBelow compares an age or a limit with a retention limit. As an unsigned number, the -1 of an unlimited retention is the highest.
func isBelow(value, limit int64) bool { return uint64(value) < uint64(limit) }

func (q *inquiry) retentionAt(at int64, p partition) brokerconfig.Retention {
	return brokerconfig.Configs{Log: q.settingsAt(at).Configs(), Told: q.Configs.Told}.Retention(p.Topic, p.leader)
}

// retentionChanges returns the changes that can have altered a partition's retention in a period, newest first.
func (q *inquiry) retentionChanges(p partition, in period) []engine.Change {
	return slices.DeleteFunc(q.ChangesBetween(in.From, in.Until, delta.ConfigChanged), func(c engine.Change) bool {
		isRelevant := strings.Contains(c.Name, "retention") || strings.HasSuffix(c.Name, "cleanup.policy")
		return !isRelevant || c.Topic != p.Topic && !c.OfBrokerConfig(p.leader) || q.isInitial(c)
	})
}

// lowestRetention returns the lowest limits to which the newest lost message of a partition was subject.
func (q *inquiry) lowestRetention(p partition) brokerconfig.Retention {
	lifetime, lowest := q.lifetimeOf(p), q.Configs.Retention(p.Topic, p.leader)
	if len(q.retentionChanges(p, period{From: lifetime.Until, Until: q.Now})) > 0 {
		lowest = q.retentionAt(lifetime.Until, p)
	}
	for _, c := range q.retentionChanges(p, lifetime) {
		was := q.retentionAt(c.At-1, p)
		if isBelow(was.Ms, lowest.Ms) {
			lowest.Ms = was.Ms
		}
		if isBelow(was.Bytes, lowest.Bytes) {
			lowest.Bytes = was.Bytes
		}
	}
	return lowest
}

// mayHaveDeleted reports whether a change lowered a partition's retention to a value that accounts for its loss, which the previous
// value does not.
func (q *inquiry) mayHaveDeleted(c engine.Change, p partition) bool {
	loss, old, lowered := &p.LastLoss, q.retentionAt(c.At-1, p), q.retentionAt(c.At+second, p)
	// A change that was reverted before the message was written cannot have deleted it.
	whenWritten := q.retentionAt(max(c.At+second, q.lifetimeOf(p).From), p)
	if isBelow(lowered.Bytes, old.Bytes) && isBelow(whenWritten.Bytes, old.Bytes) {
		return true
	}
	isShorter := isBelow(lowered.Ms, old.Ms) && isBelow(whenWritten.Ms, old.Ms)
	wasRetained := loss.Age > 0 && isBelow(loss.Age+loss.Backdated, lowered.Ms)
	if !loss.KnowsTimestamps && loss.Since-c.At <= lag.LossQuietPeriod { // the timing suggests that the timestamps were older
		wasRetained = false
	}
	hadExpired := !isBelow(max(0, loss.Age+loss.Backdated), old.Ms)
	return isShorter && !wasRetained && !hadExpired
}

var retentionLowered = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	if q.Ask(wasDeleted).Is != infer.True {
		return fact{}
	}
	for _, p := range q.affected {
		for _, c := range q.retentionChanges(p, q.deletionPeriod()) {
			if c.At < q.createdAt() || !q.mayHaveDeleted(c, p) {
				continue
			}
			f := q.blameSetting(c)
			if old, now := q.retentionAt(c.At-1, p), q.Configs.Retention(p.Topic, p.leader); !isBelow(now.Ms, old.Ms) &&
				!isBelow(now.Bytes, old.Bytes) {
				f.RefinedFix, f.Command, f.IsAfterRepair = "The retention has been restored. "+recoverMessages, kafkacmd.Command{}, true
			}
			return f
		}
	}
	return fact{}
})

const (
	recoverMessages   = "Recover the missed messages from their source."
	correctTimestamps = "Correct the producers' timestamps, or set message.timestamp.type=LogAppendTime on the topic."
)

// largestLoss returns the partition that lost the most messages, and its lowest retention.
func (q *inquiry) largestLoss() (*lag.Loss, brokerconfig.Retention) {
	if len(q.affected) == 0 {
		return new(lag.Loss), brokerconfig.Retention{}
	}
	p := slices.MaxFunc(q.affected, func(a, b partition) int { return cmp.Compare(a.Lost-a.LastLoss.Earlier, b.Lost-b.LastLoss.Earlier) })
	return &p.LastLoss, q.lowestRetention(p)
}

var outlivedRetention = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	loss, r := q.largestLoss()
	limit := "the topic's retention of " + humanize.Millis(max(0, r.Ms))
	expiredOnArrival := loss.Backdated >= r.Ms
	switch {
	case r.Ms <= 0 || max(loss.Age, timestampAge(loss)) < r.Ms && !expiredOnArrival:
		return fact{}
	case q.Ask(retentionLowered).Is == infer.True: // the same timestamps were within the previous retention
		return infer.Recorded("its backlog was older than "+limit, "")
	case expiredOnArrival || loss.Age < r.Ms:
		return infer.Recorded("the timestamps of its backlog were older than "+limit, "The producers set timestamps in the past.").
			At(inTraffic).FixedBy(correctTimestamps + " " + recoverMessages)
	}
	return infer.Recorded("its backlog outlived "+limit, "")
})

var deletedEarly = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	loss, r := q.largestLoss()
	wasRetained := timestampAge(loss) > 0 && isBelow(timestampAge(loss), r.Ms) && r.Bytes < 0
	return infer.ObservedIf(wasRetained && !q.PolledMetadata && q.Ask(wasDeleted).Is == infer.True, // polls may miss a brief change
		"The brokers deleted messages whose timestamps were within the topic's retention.")
})
