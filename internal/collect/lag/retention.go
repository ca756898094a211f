package lag

import (
	"cmp"
	"slices"
)

const (
	// lossGrace is how long a commit may take to reach the instance. Kafka Streams deletes committed records from its
	// repartition topics, and the instance may see the deletion before the commit.
	lossGrace = 15 * second
	// lossKept is how long a loss is still reported after the group has moved past it.
	lossKept = 24 * hour
)

// loss tracks messages that were deleted before a group committed them. Once auto.offset.reset has moved the group past
// them, Kafka has no record of the loss.
type loss struct {
	messages int64
	until    mark // log start offset up to which losses are counted, and when it was last ahead of the group
	suspect  mark // committed offset that is below the log start offset, and since when
	jumped   mark // the offset from which the group jumped, and when
	last     Loss
}

func (l *loss) count() int64 {
	if l == nil {
		return 0
	}
	return l.messages
}

// add counts the offsets of a log from the given one to its start as lost, skipping any that are already counted.
func (l *loss) add(in *log, from, now int64) {
	if from = max(from, l.until.offset); from < in.start {
		if now-l.last.Until > LossQuietPeriod {
			l.last = Loss{Earlier: l.messages, Since: now}
		}
		l.messages += in.start - from
		l.last.DeletedAt, l.last.Age = now, 0
		if written := in.ends.when(in.start - 1); written.earliest > 0 { // the start offset never exceeds the last end offset
			l.last.Age = now - written.earliest
		}
		l.noteTimestamps(in, now)
	}
	l.until = mark{now, in.start}
	if l.messages > 0 {
		l.last.Until = now
	}
}

// noteTimestamps keeps the log's clock skew with the loss, because much earlier or later timestamps say nothing about the lost messages.
func (l *loss) noteTimestamps(in *log, now int64) {
	if in.hasSkew && now-in.checkedAt <= 2*checkInterval {
		l.last.Backdated, l.last.KnowsTimestamps = in.skew.latest, true
	}
}

// overtaken reports whether the log start offset has passed the next offset that the group will consume. A gap of a
// single offset does not count, because with transactional producers that offset may be a transaction marker, and a
// deleted record can no longer be inspected.
func (r *readState) overtaken() bool { return r.next+1 < r.log.start }

// watchStart counts the messages lost as the log start offset advances.
func (r *readState) watchStart(now int64) {
	start := r.log.start
	if r.loss == nil && !r.overtaken() {
		return
	}
	r.loss = cmp.Or(r.loss, new(loss))
	if l := r.loss; l.messages > 0 && !l.last.KnowsTimestamps && now-l.last.DeletedAt <= LossQuietPeriod {
		l.noteTimestamps(r.log, now) // the skew is measured only once a group is behind
	}
	switch l := r.loss; {
	case now-l.jumped.at <= 2*lossGrace && l.jumped.offset < start:
		l.add(r.log, l.jumped.offset, now)
	case !r.overtaken():
		if l.hasExpired(now) {
			r.loss = nil
		}
	case l.suspect.at == 0 || l.suspect.offset != r.committed:
		l.suspect = mark{now, r.committed}
	case now-l.suspect.at < lossGrace:
	case start == r.end && r.log.transactions && !r.confirmed:
		l.until = mark{now, start} // these offsets may have held an aborted transaction, and are never counted
	case !r.inDoubt():
		l.add(r.log, r.next, now)
	}
}

// jumps reports whether commit c is far beyond what the group could have consumed, at a time when retention was about
// to delete the group's unconsumed messages. If so, it records the jump in r.loss. This check is needed because a group
// whose messages are deleted resets its position within seconds, before the new log start offset is sampled.
func (r *readState) jumps(c mark) bool {
	reach := 3 * r.readRate(c.at) * float64(max(c.at-r.movedAt, tolerance)) / second
	if r.state <= KeepsUp || reach == 0 || float64(c.offset-r.committed) <= reach {
		return false
	}
	l := r.log
	at, _ := r.written()
	old := l.retention.Ms >= 0 && (c.at-at.likely+l.skew.likely >= l.retention.Ms || r.overtaken())
	if !old && (l.capacity == 0 || r.end-r.committed < l.capacity/10*9) {
		return false
	}
	r.loss = cmp.Or(r.loss, new(loss))
	r.loss.jumped = mark{c.at, r.committed}
	return true
}

// vanished is the loss of a partition whose committed offset has disappeared while the group was behind. A client that finds
// its offset out of range may commit -1 until it has consumed something at its new position.
type vanished struct {
	log *log
	*loss
}

// noteVanished is called with a read state that no longer has a committed offset.
func (g *group) noteVanished(r *readState) {
	if isActive := g.members > 0 && g.subscribes(r.log.Topic); isActive && !r.log.gone && r.share == nil && (r.hasBacklog() || r.loss != nil) {
		v := vanished{r.log, cmp.Or(r.loss, new(loss))}
		v.jumped = mark{g.at, r.committed}
		g.vanished = append(g.vanished, v)
	}
}

// watchVanished counts the messages that were deleted just before their partition's offset disappeared.
func (g *group) watchVanished() {
	g.vanished = slices.DeleteFunc(g.vanished, func(v vanished) bool {
		if g.at-v.jumped.at <= 2*lossGrace && v.jumped.offset+1 < v.log.start {
			v.add(v.log, v.jumped.offset, g.at)
		}
		return v.log.gone || g.at-v.jumped.at > lossKept
	})
}

// takeVanished returns the loss of a partition that has a committed offset again, or nil.
func (g *group) takeVanished(l *log) *loss {
	i := slices.IndexFunc(g.vanished, func(v vanished) bool { return v.log == l })
	if i < 0 {
		return nil
	}
	found := g.vanished[i].loss
	if found.last.DeletedAt >= found.jumped.at { // the loss could not be reported while the partition had no offset
		found.last.Until = g.at
	}
	g.vanished = slices.Delete(g.vanished, i, i+1)
	return found
}

// lossIn returns the time, in milliseconds, until retention may delete messages that a group with the given lag has not
// consumed. It returns None if no loss is predicted. Kafka deletes whole segments, so the actual loss often happens
// later.
func (l *log) lossIn(of *Lag) int64 {
	growth := of.WriteRate - of.ReadRate
	aging := 1.0 // seconds by which the age of the oldest unread message grows per second
	switch {
	case of.State == FallingBehind && growth > 0:
		aging = growth / of.WriteRate
	case of.State != Stalled:
		return None
	}
	if l.retention.Tiered && l.retention.Bytes >= 0 && l.capacity == 0 && growth > 0 {
		return None // retention.bytes may apply long before retention.ms
	}
	in := int64(None)
	if l.retention.Ms >= 0 {
		// Kafka applies retention by message timestamps, even if they are wrong.
		in = forecast((float64(l.retention.Ms) - float64(of.Age.Likely+l.skew.likely)) / aging)
	}
	if l.retention.Bytes >= 0 && l.capacity > 0 && growth > 0 {
		in = sooner(in, forecast(float64(l.capacity-of.Messages)/growth*second))
	}
	return in
}

// forecast converts a predicted duration in milliseconds to an integer of at least zero, and returns None if the
// duration exceeds a year. Operators often set retention to the maximum value to mean unlimited.
func forecast(duration float64) int64 {
	if duration > 365*24*hour {
		return None
	}
	return max(0, int64(duration))
}
