package storm

import "slices"

const (
	minute = 60_000
	hour   = 60 * minute
	day    = 24 * hour

	// QuietPeriod is how long a surge continues after its excess last grew, unless it is slow.
	QuietPeriod = 10 * minute
	// memory is how long an hour counts toward the normal. It covers two runs of a weekly job.
	memory = 15 * day
	// learningDelay keeps the start of a storm that grows slowly out of the normal.
	learningDelay = 12 * hour
	// separateDays is the least time between two hours that count as a recurrence. It allows for a daily job that starts early.
	separateDays = 20 * hour
	// headroom is the factor by which a cluster may exceed its normal.
	headroom = 2
)

// policy says how much of a resource a cluster may create, whatever its normal is.
type policy struct {
	// harmlessRate is the hourly rate, and harmlessExcess the total beyond that rate, below which there is no storm.
	harmlessRate, harmlessExcess int64
	// minDuration is how long a surge must last to be a storm.
	minDuration int64
	// recurrences is the number of days on which an hourly count must have been reached to be normal.
	recurrences int
	// expires is set if Kafka discards the resource after a day. The harm then stops growing, so a storm may become the normal.
	expires bool
}

// Surge is a period in which more was created than the cluster's normal allows.
type Surge struct {
	// Since is the time of the first creation, and Last the time at which the excess was highest. Both are 0 if there is no surge.
	Since int64 `cbor:"1,keyasint,omitempty"`
	Last  int64 `cbor:"2,keyasint,omitempty"`
	// Count is the number created from Since to Last, including any that were deleted again.
	Count int64 `cbor:"3,keyasint,omitempty"`
	// Minutes is the number of minutes in which the excess grew. It distinguishes a loop from a few bulk operations.
	Minutes int64 `cbor:"4,keyasint,omitempty"`
	// IsStorm is set once the surge is large and long enough to report.
	IsStorm bool `cbor:"5,keyasint,omitempty"`
}

// LoopMinutes is the value of Surge.Minutes beyond which a surge is not a few bulk operations.
const LoopMinutes = 10

// quietPeriod is longer than QuietPeriod for a slow loop, which has long gaps by chance.
func (s *Surge) quietPeriod() int64 {
	if s.Minutes <= LoopMinutes {
		return QuietPeriod
	}
	meanGap := (s.Last - s.Since) / s.Minutes
	return min(max(QuietPeriod, QuietPeriod*meanGap/minute), 3*QuietPeriod)
}

// Meter compares the creation of one resource with the cluster's normal, as a cumulative sum (CUSUM): each creation adds to an
// excess, which deletions and the allowed rate reduce. A fast loop and a slow one therefore need no separate windows.
type Meter struct {
	Surge Surge `cbor:"1,keyasint"`
	// Normal is the highest hourly count that has recurred on several days, or 0 if none has.
	Normal int64 `cbor:"2,keyasint,omitempty"`
	// At is the time of the last update, and ThisHour the number created in the hour that contains At.
	At       int64 `cbor:"3,keyasint,omitempty"`
	ThisHour int64 `cbor:"4,keyasint,omitempty"`
	// Excess is the cumulative sum, Peak its highest value during the surge, and Created the number created since the surge began.
	Excess  float64 `cbor:"5,keyasint,omitempty"`
	Peak    float64 `cbor:"6,keyasint,omitempty"`
	Created int64   `cbor:"7,keyasint,omitempty"`

	// hours holds the earlier hours in which anything was created, oldest first. Copies of a Meter share it, so it is never modified.
	hours []hourlyCount
}

type hourlyCount struct {
	Start int64 `cbor:"1,keyasint"`
	Count int64 `cbor:"2,keyasint"`
}

// IsStorming reports whether a storm is in progress, or has stopped within QuietPeriod.
func (m *Meter) IsStorming(now int64) bool {
	return m.Surge.IsStorm && now-m.Surge.Last <= m.Surge.quietPeriod()
}

// add records creations and deletions. tolerance is an excess that may be an artifact of how the resource is counted.
func (m *Meter) add(p *policy, at, created, deleted, tolerance int64) {
	if at < m.At && m.At-at <= QuietPeriod { // the clocks of two controllers differ a little
		at = m.At
	}
	if at < m.At || at-m.Surge.Last > m.Surge.quietPeriod() {
		m.endSurge()
	}
	if at/hour != m.At/hour {
		m.beginHour(p, at)
	}
	allowedRate := max(p.harmlessRate, headroom*m.Normal)
	if m.Surge.IsStorm { // otherwise a storm just above that rate would end by chance, and begin again
		allowedRate = allowedRate * 3 / 5
	}
	m.Excess = max(0, m.Excess-float64(allowedRate)*float64(max(0, at-m.At))/hour-float64(deleted))
	// A few unrelated creations before a storm must not date it. Their excess stays, because they may be a slow loop.
	precedesPause := m.Excess < float64(p.harmlessExcess)/20 && at-m.At >= minute
	if excess := m.Excess; !m.Surge.IsStorm && (excess == 0 || precedesPause) {
		m.endSurge()
		m.Excess = excess
	}
	m.At = at
	m.ThisHour += created
	m.Created += created
	m.Excess += float64(created)
	if m.Excess <= m.Peak {
		return
	}
	s := &m.Surge
	if s.Since == 0 {
		s.Since = at
	}
	if at/minute != s.Last/minute {
		s.Minutes++
	}
	m.Peak, s.Last, s.Count = m.Excess, at, m.Created
	isLarge := m.Excess >= float64(max(p.harmlessExcess, headroom*m.Normal)+tolerance)
	s.IsStorm = s.IsStorm || isLarge && s.Last-s.Since >= p.minDuration
}

func (m *Meter) endSurge() {
	m.Surge = Surge{}
	m.Excess, m.Peak, m.Created = 0, 0, 0
}

// beginHour moves the current hour to the earlier ones, and updates the normal.
func (m *Meter) beginHour(p *policy, at int64) {
	hours := slices.Clone(m.hours)
	if m.ThisHour > 0 {
		hours = append(hours, hourlyCount{Start: m.At / hour * hour, Count: m.ThisHour})
	}
	m.hours = slices.DeleteFunc(hours, func(h hourlyCount) bool { return h.Start < at-memory || h.Start > at })
	m.ThisHour = 0
	if p.expires || !m.Surge.IsStorm {
		m.Normal = recurringCount(m.hours, at-learningDelay, p.recurrences)
	}
}

// recurringCount returns the highest hourly count that was reached on n separate days before a time.
func recurringCount(hours []hourlyCount, before int64, n int) int64 {
	left := slices.DeleteFunc(slices.Clone(hours), func(h hourlyCount) bool { return h.Start > before })
	var highest hourlyCount
	for range n {
		highest = hourlyCount{}
		for _, h := range left {
			if h.Count > highest.Count {
				highest = h
			}
		}
		left = slices.DeleteFunc(left, func(h hourlyCount) bool {
			return h.Start > highest.Start-separateDays && h.Start < highest.Start+separateDays
		})
	}
	return highest.Count
}

// assume makes an hourly count the normal of a new Meter, until it is as old as any learned count can be.
func (m *Meter) assume(p *policy, at, count int64) {
	m.hours = nil
	for days := int64(p.recurrences); days > 0; days-- {
		m.hours = append(m.hours, hourlyCount{Start: at - days*day, Count: count})
	}
}
