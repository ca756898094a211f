package lag

// Jump is a commit that advanced through a backlog implausibly fast. A seek or an offset reset by a running consumer leaves no other
// trace, but a consumer that suddenly becomes much faster looks the same. It is immutable.
type Jump struct {
	// At is the time of the commit, From the previous offset, and To the new offset.
	At, From, To int64
	// Rate is the group's consumption rate before the commit, in messages per second.
	Rate float64
}

// A jump covers at least minJump of work at the previous rate, and jumpFactor times the time that had passed.
const (
	minJump    = minute
	jumpFactor = 30
)

// watchJump records commit c if it is a Jump. It must be called before the commit is applied to r.
func (r *readState) watchJump(c mark) {
	// Offsets in a compacted log have gaps, and a share group's start offset waits for its slowest record.
	rate, hasGaps := r.readRate(c.at), r.log.retention.Compact || r.share != nil
	if r.state <= KeepsUp || rate == 0 || hasGaps {
		return
	}
	// The rate shows the group's capacity only while messages are waiting. It says nothing about a burst that has just arrived,
	// as when producers flush their buffers after an outage.
	backlog := min(c.offset, r.log.ends.reached(r.movedAt-tolerance)) - r.committed
	work := float64(backlog) / rate * second
	if work >= float64(max(minJump, jumpFactor*(c.at-r.movedAt))) {
		r.jump = &Jump{c.at, r.committed, c.offset, rate}
	}
}
