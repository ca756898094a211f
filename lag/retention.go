package lag

import "cmp"

const (
	// lossGrace is how long a commit may be on its way to us. Kafka Streams deletes what it has
	// committed of its repartition topics, and we may see the deletion first.
	lossGrace = 15 * second
	// lossKept is for how long a loss is told after the group has gone on.
	lossKept = 24 * hour
)

// loss is messages that were deleted before a group committed them. Once it has gone on, by
// auto.offset.reset, nothing in Kafka shows that.
type loss struct {
	messages int64
	until    mark // the start of the log up to which they are counted, and when it was last beyond the group
	suspect  mark // the committed offset that is below the start, and since when
	jumped   mark // the offset from which the group jumped, and when
}

func (l *loss) count() int64 {
	if l == nil {
		return 0
	}
	return l.messages
}

// add counts the offsets from one up to the start of the log, each once.
func (l *loss) add(from, start, now int64) {
	l.messages += max(0, start-max(from, l.until.offset))
	l.until = mark{now, start}
}

// overtaken reports whether the log starts beyond what the group has yet to read. A single offset does not
// count: where producers use transactions it is a marker, and once it is gone nothing tells.
func (r *reading) overtaken() bool { return r.next+1 < r.log.start }

// watchStart counts what is lost.
func (r *reading) watchStart(now int64) {
	start := r.log.start
	if r.loss == nil && !r.overtaken() {
		return
	}
	r.loss = cmp.Or(r.loss, new(loss))
	switch l := r.loss; {
	case now-l.jumped.at <= 2*lossGrace && l.jumped.offset < start:
		l.add(l.jumped.offset, start, now)
	case !r.overtaken():
		if now-max(l.until.at, l.jumped.at) > lossKept {
			r.loss = nil
		}
	case l.suspect.at == 0 || l.suspect.offset != r.committed:
		l.suspect = mark{now, r.committed}
	case now-l.suspect.at >= lossGrace:
		l.add(r.next, start, now)
	}
}

// jumps reports whether a commit is far beyond what a group could have read that retention was about to
// overtake, and notes that. Such a group goes on within seconds, before the new start of the log is seen.
func (r *reading) jumps(c mark) bool {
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

// lossIn is after how long retention may reach a group. Kafka deletes whole segments, so it is often later.
func (l *log) lossIn(of *Lag) int64 {
	growth := of.WriteRate - of.ReadRate
	ageing := 1.0 // by how much the oldest unread message is older after each second
	switch {
	case of.State == FallingBehind && growth > 0:
		ageing = growth / of.WriteRate
	case of.State != Stalled:
		return None
	}
	in := int64(None)
	if l.retention.Ms >= 0 {
		// Kafka goes by timestamps, however wrong they are.
		in = foreseen((float64(l.retention.Ms) - float64(of.Age.Likely+l.skew.likely)) / ageing)
	}
	if l.retention.Bytes >= 0 && l.capacity > 0 && growth > 0 {
		in = sooner(in, foreseen(float64(l.capacity-of.Messages)/growth*second))
	}
	return in
}

// foreseen is a duration from now on, or None if it is too long to speak of. People write the
// largest number that there is for a retention without end.
func foreseen(duration float64) int64 {
	if duration > 365*24*hour {
		return None
	}
	return max(0, int64(duration))
}
