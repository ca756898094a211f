package rebalance

// Recovery is what the pauses of a rebalance did to the lag of their partitions. No log has it: it
// is what one sidecar saw.
type Recovery struct {
	State RecoveryState `cbor:"State"`
	// Messages were written to the partitions while nobody read them: by so many the lag grew.
	Messages int64 `cbor:"Messages"`
	// At is the time of the commit that showed the last of them CaughtUp, else one at which some were
	// still behind, in milliseconds since 1970.
	At int64 `cbor:"At"`
	// Due says that it has yet to be exported.
	Due bool `cbor:"Due"`
}

// RecoveryState says whether the lag is back where it was before the pauses.
type RecoveryState string

// The states. The last two are final.
const (
	CatchingUp RecoveryState = "catchingUp"
	CaughtUp   RecoveryState = "caughtUp"
	Unwatched  RecoveryState = "unwatched" // it had not caught up when the watching ended
)

// SetRecovery keeps the recovery with a rebalance. It is false if that is gone, or has a final one.
func (e *Explainer) SetRecovery(of *Rebalance, r Recovery) bool {
	n := e.editKept(of)
	if n == nil || n.Recovery != nil && n.Recovery.State != CatchingUp {
		return false
	}
	n.Recovery = &r
	return true
}

// RecoveryExported notes that the recovery of a rebalance is not due any more.
func (e *Explainer) RecoveryExported(of *Rebalance) {
	if n := e.editKept(of); n != nil {
		r := *of.Recovery
		r.Due, n.Recovery = false, &r
	}
}

// editKept is the newest state of a rebalance, to be written to; nil if it is not kept.
func (e *Explainer) editKept(of *Rebalance) *Rebalance {
	t := e.groups[of.Group]
	if t == nil || of.Replaced || t.index(of.ID) < 0 {
		return nil
	}
	e.changed[of.Group] = struct{}{}
	return t.edit(t.rebalances[t.index(of.ID)])
}
