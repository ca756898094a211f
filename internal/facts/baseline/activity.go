package baseline

import "slices"

const (
	// minAbsence is the shortest time without members that ends a run. Anything shorter is a restart.
	minAbsence = 30 * second
	// minSilence is the time without a commit that ends the run of a consumer that never joins its group.
	minSilence = 20 * minute
	// longestJob is the run length beyond which a group is a service, whatever it did before.
	longestJob = 6 * hour
	maxCycles  = 8
)

// Activity tracks when a group runs. A run lasts while the group has members, or keeps committing without members.
type Activity struct {
	// Run is the current or the last run. Its start is 0 if the group was never seen running.
	Run `cbor:"6,keyasint,omitempty"`
	// ActiveAt is when the last member left, or the time of the last commit since then.
	ActiveAt     int64 `cbor:"5,keyasint,omitempty"`
	MembersSince int64 `cbor:"2,keyasint,omitempty"`
	Members      int32 `cbor:"1,keyasint,omitempty"`
	// Size is the last number of members that has become usual, and SizeHeld is how long the group has had that size.
	Size     int32 `cbor:"3,keyasint,omitempty"`
	SizeHeld int32 `cbor:"4,keyasint,omitempty"`
	// TroubledFor is the time from MembersSince to when the group was last stalled or behind.
	TroubledFor int32 `cbor:"12,keyasint,omitempty"`
	// Leftover is the time lag that the previous run left behind.
	Leftover int32 `cbor:"11,keyasint,omitempty"`
	// WasService is set if an earlier run was a service's. HasReturned is set if there was an earlier run.
	WasService  bool `cbor:"7,keyasint,omitempty"`
	HasReturned bool `cbor:"8,keyasint,omitempty"`
	// Cycles lists the latest runs that were followed by a comparably long absence, newest first. Breaks lists those
	// that were followed by a longer absence than the schedule explains.
	Cycles []Cycle `cbor:"9,keyasint,omitempty"`
	Breaks []Cycle `cbor:"10,keyasint,omitempty"`
}

// Run is a period of activity.
type Run struct {
	RunStart int64 `cbor:"1,keyasint,omitempty"`
	// BehindUntil is when the run was last seen working off its first backlog, or 0. CaughtUp is set once it has done so.
	BehindUntil int64 `cbor:"4,keyasint,omitempty"`
	CaughtUp    bool  `cbor:"5,keyasint,omitempty"`
	// StartIsBound is set if the run may have begun earlier, in records that are missing.
	StartIsBound bool `cbor:"2,keyasint,omitempty"`
	// Progressed is set if the run has committed a new offset. Lag is the time lag at its last commit, and IsBehind is
	// set if that was more than usual.
	Progressed bool  `cbor:"6,keyasint,omitempty"`
	IsBehind   bool  `cbor:"8,keyasint,omitempty"`
	Lag        int32 `cbor:"7,keyasint,omitempty"`
	// AbsentBefore is how long the group had been absent when the run began.
	AbsentBefore int32 `cbor:"3,keyasint,omitempty"`
}

// Cycle is a run and the absence that followed it.
type Cycle struct {
	Start int64 `cbor:"1,keyasint"`
	// Period is the time until the next run began, of which the group was absent for Absence.
	Period  int32 `cbor:"2,keyasint"`
	Absence int32 `cbor:"3,keyasint"`
	// Wait is how long messages waited for the next run, or 0 if that was not measured.
	Wait int32 `cbor:"4,keyasint,omitempty"`
}

func (a *Activity) setMembers(at int64, members int32, completeSince int64) (startedOrStopped bool) {
	isFirst := a.MembersSince == 0
	if at < a.MembersSince || members == a.Members && !isFirst { // a restored profile may be ahead of the records
		return false
	}
	a.settleSize(at)
	startedOrStopped = isFirst || members == 0 || a.Members == 0
	switch {
	case members == 0:
		a.ActiveAt = max(a.ActiveAt, at)
	case a.Members == 0:
		if a.RunStart == 0 || at-a.ActiveAt >= minAbsence {
			a.startRun(at, at <= completeSince, completeSince)
		}
	}
	a.Members, a.MembersSince, a.TroubledFor = members, at, 0
	return startedOrStopped
}

// UsualSize returns the usual number of members, or 0 if it is unknown. A new size is usual once the group has kept up with it for
// as long as it had the previous size, or for NewNormalAfter. A smaller size, which a fault can leave, needs ten times as long.
func (a *Activity) UsualSize(now int64) int32 {
	needed := int64(a.SizeHeld)
	if a.Members < a.Size {
		needed *= 10
	}
	if a.Members > 0 && a.healthyFor(now) >= min(needed, NewNormalAfter) {
		return a.Members
	}
	return a.Size
}

// healthyFor returns how long the group has kept up with its current size.
func (a *Activity) healthyFor(now int64) int64 { return now - a.MembersSince - int64(a.TroubledFor) }

// settleSize ends a healthy period, and keeps its size if that has become usual.
func (a *Activity) settleSize(at int64) {
	if size := a.UsualSize(at); size == a.Members && size > 0 {
		if size != a.Size {
			a.Size, a.SizeHeld = size, 0
		}
		a.SizeHeld = pack(int64(a.SizeHeld) + a.healthyFor(at))
	}
}

// setTroubled records that the group is stalled or behind.
func (a *Activity) setTroubled(at int64) {
	a.settleSize(at)
	a.TroubledFor = max(a.TroubledFor, pack(at-a.MembersSince))
}

// HasLeft reports whether the last run ended because its members left, and no consumer without membership has committed
// since. A poll may see a member's last commit after its departure.
func (a *Activity) HasLeft() bool { return a.ActiveAt-a.MembersSince < minAbsence }

// commit records a commit whose oldest message had been waiting since the given time.
func (a *Activity) commit(at, waitingSince int64, followsGap bool, completeSince int64) {
	if a.Members == 0 && at > a.ActiveAt {
		if a.RunStart == 0 || at-a.ActiveAt >= minSilence {
			a.startRun(at, followsGap && at-completeSince < minSilence, completeSince)
		}
		a.ActiveAt = at
	}
	if at < a.RunStart {
		return
	}
	if a.Progressed = true; len(a.Cycles) > 0 {
		if c := &a.Cycles[0]; c.Start+int64(c.Period) == a.RunStart && waitingSince < a.RunStart {
			c.Wait = max(c.Wait, min(c.Absence, pack(a.RunStart-waitingSince)))
		}
	}
}

func (a *Activity) setTimeLag(at, lag int64, isBehind bool) {
	if a.Lag, a.IsBehind = pack(lag), isBehind; isBehind {
		a.setTroubled(at)
	}
	if a.CaughtUp = a.CaughtUp || !isBehind; !a.CaughtUp && at-a.RunStart < longestJob {
		a.BehindUntil = at
	}
}

// startRun begins a run, and learns from the previous run and the absence in between.
func (a *Activity) startRun(at int64, isBound bool, completeSince int64) {
	next := Run{RunStart: at, StartIsBound: isBound}
	if a.ActiveAt > 0 {
		next.AbsentBefore = pack(at - a.ActiveAt)
	}
	if a.RunStart > 0 {
		if a.WasService = a.isService(); !a.StartIsBound && a.RunStart > completeSince {
			a.addCycle(Cycle{Start: a.RunStart, Period: pack(at - a.RunStart), Absence: next.AbsentBefore})
		}
		a.Leftover, a.HasReturned = a.Lag, true
	}
	a.Run = next
}

// addCycle learns from the last run, unless the absence that followed it was an outage or a deployment.
func (a *Activity) addCycle(c Cycle) {
	ran, absence := a.ActiveAt-a.RunStart, int64(c.Absence)
	isCycle := ran <= 4*absence
	if a.WasService {
		// A service in a crash loop also comes and goes regularly, but it falls further behind with each run.
		keepsUp := a.Progressed && (!a.IsBehind || int64(a.Lag) <= max(int64(a.Leftover), ran)+lagTolerance)
		isCycle = isCycle && keepsUp && absence >= min(ran, hour)
	}
	if a.outgrewCycles() || !isCycle && a.cyclicHabit() == Unknown {
		a.Cycles, a.Breaks = nil, nil
	}
	if !isCycle {
		return
	}
	period := a.Period()
	a.Cycles = slices.Insert(a.Cycles[:min(len(a.Cycles), maxCycles-1)], 0, c)
	unjudged := a.Cycles[:1]
	if period == 0 { // a weekend can come before the schedule is known
		period, unjudged = a.Period(), a.Cycles
	}
	for _, c := range slices.Backward(unjudged) {
		isBreak := period > 0 && int64(c.Period) > period+allowedDelay(period)
		isNew := len(a.Breaks) == 0 || c.Start > a.Breaks[0].Start
		if isBreak && isNew {
			a.Breaks = slices.Insert(a.Breaks[:min(len(a.Breaks), maxBreaks-1)], 0, c)
		}
	}
}

// isService reports whether the group, which must have no members, is meant to run all the time. A job exits when it has
// caught up, whereas a service stays at the log end, and for longer than it had been absent.
func (a *Activity) isService() bool {
	keptUpFor := a.ActiveAt - max(a.RunStart, a.BehindUntil)
	return a.WasService || a.RunStart > 0 && keptUpFor >= min(max(EstablishedAfter, int64(a.AbsentBefore)), longestJob)
}

// outgrewCycles reports whether the last run was so long that the group is no longer a job.
func (a *Activity) outgrewCycles() bool {
	var longest int32
	for _, c := range a.Cycles {
		longest = max(longest, c.Period)
	}
	return a.ActiveAt-a.RunStart > max(4*int64(longest), hour)
}
