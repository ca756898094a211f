package lag

// doubtedWrites is the number of rounds in which a log must grow before a backlog that may hold only aborted
// transactions counts as messages. A busy log reaches it by the time that a stall is reported.
const doubtedWrites = 5

// doubt tracks whether a backlog holds any message. A consumer that commits the offset after its last message stays in
// front of the transaction markers and aborted records at the end of a log, where it looks stalled. Only the log files
// reveal an abort without fetching records. The zero value means that there is no evidence either way, and each new
// committed offset resets it.
type doubt struct {
	// writesLeft is positive while a lookup could not rule out that the backlog is free of messages.
	writesLeft uint8
	// confirmed reports that the backlog holds a message, according to a lookup or because producers kept writing.
	confirmed bool
}

// inDoubt reports whether the group has a backlog that may hold no message.
func (r *readState) inDoubt() bool { return r.writesLeft > 0 && r.hasBacklog() }

// deletedInDoubt reports whether the group's whole backlog was deleted before it was known to hold a message.
func (r *readState) deletedInDoubt() bool {
	return r.loss != nil && r.overtaken() && !r.confirmed && r.log.transactions && r.loss.until.offset >= r.end &&
		r.loss.messages == 0
}

// weigh records the result of a finished lookup that checked for transactions.
func (d *doubt) weigh(f *Found) {
	switch {
	case f.Note != MayBeMarker && f.Note != MayBeAborted:
		d.writesLeft, d.confirmed = 0, d.confirmed || f.Note == "" && f.Earliest > 0
	case !d.confirmed && d.writesLeft == 0:
		d.writesLeft = doubtedWrites
	}
}

// logGrew updates the doubt when the end offset has advanced, before r.end is updated.
func (r *readState) logGrew(g *group) {
	switch {
	case r.writesLeft == 0:
	case r.first == r.committed && r.first+1 == r.end && !g.empty:
		// Assume a marker, or the next message would inherit its age. This applies once per committed offset.
		r.skipTo(r.first + 1)
		r.doubt = doubt{}
	default:
		r.writesLeft--
		r.confirmed = r.writesLeft == 0
	}
}
