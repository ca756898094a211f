package signals

import "cmp"

// These are fractions of a signal's limit. The margins are wider than a disk's, because a few reconnecting clients can use them up.
const (
	nearlyExhausted = 0.95
	mostlyUsed      = 0.8
	// halfUsed is the usage below which no forecast is made, because a broker that starts also grows steadily.
	halfUsed = 0.5
	// relieved is the fraction of its peak below which a signal has recovered.
	relieved = 0.75
)

const (
	// A forecast matters within warnWithin. It is urgent within urgentWithin, but only from mostlyUsed on, because most growth ends.
	warnWithin   = hour
	urgentWithin = 15 * minute
	// pressureHold is how long a Pressure outlasts its last evidence, because a leak may come in bursts.
	pressureHold = 5 * minute
)

// Pressure describes a signal that is near its limit, or is forecast to reach it. It is zero otherwise.
type Pressure struct {
	Since    int64
	IsUrgent bool
	// LimitAt is when the limit will be reached, or 0 if the signal is not growing steadily.
	LimitAt int64
}

// pressure is a Pressure with the times at which its levels end without new evidence.
type pressure struct {
	Pressure
	until, urgentUntil int64
	peak, limit        float64
}

// update takes a measurement, and its growth per millisecond.
func (p *pressure) update(at int64, v Value, growth float64) {
	isFarFromLimit := v.Limit == 0 || v.Value < halfUsed*v.Limit
	if isRepaired := v.Value < relieved*p.peak || v.Limit > p.limit; isRepaired || isFarFromLimit {
		*p = pressure{}
	}
	p.limit = v.Limit
	if isFarFromLimit {
		return
	}
	reachesLimitWithin := func(period float64) bool { return v.Value+growth*period >= v.Limit }
	if v.Value >= nearlyExhausted*v.Limit || v.Value >= mostlyUsed*v.Limit && reachesLimitWithin(urgentWithin) {
		p.urgentUntil = at + pressureHold
	}
	if v.Value >= mostlyUsed*v.Limit || reachesLimitWithin(warnWithin) {
		p.until = at + pressureHold
	}
	if at >= p.until {
		*p = pressure{}
		return
	}
	p.Since, p.IsUrgent, p.peak, p.LimitAt = cmp.Or(p.Since, at), at < p.urgentUntil, max(p.peak, v.Value), 0
	if v.Value < v.Limit && reachesLimitWithin(warnWithin) {
		p.LimitAt = at + int64((v.Limit-v.Value)/growth)
	}
}
