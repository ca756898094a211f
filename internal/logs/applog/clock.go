package applog

import (
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// clock follows the timestamps of a stream. A stream can mix forms, because librdkafka logs beside its application.
type clock struct {
	// spans holds the first and the last time in each form.
	spans [logline.Zoned + 1]logdigest.Span
	// floor is the latest time that an entry without a timestamp is known to follow.
	floor logline.Time
	// day is the number of midnights that times of day have passed.
	day int64
}

// reordering is how much older than its predecessor an entry may be, because threads log concurrently.
const reordering = 5 * minute

// advance returns an entry's time. If the entry has none, it returns a lower bound, whose form is Absent if there is none.
func (c *clock) advance(t logline.Time, now int64) (_ logline.Time, isBound bool) {
	if t = t.Complete(now + logline.MaxZone); t.Form == logline.Absent {
		return c.floor, true
	}
	s := &c.spans[t.Form]
	if t.Form == logline.TimeOfDay {
		if t.At += (c.day + 2) * logline.Day; t.At < s.Last-reordering {
			c.day, t.At = c.day+1, t.At+logline.Day
		} else if s.Last != 0 && t.At > s.Last+logline.Day-reordering {
			t.At -= logline.Day
		}
	}
	s.Extend(logdigest.Once(t.At).Span)
	c.floor = t
	return t, false
}

// joinTolerance is how long before or after its record a member may log a join.
const joinTolerance = minute

// vote notes the zone in which a logged time matches the actual time of the same event, such as a join.
func (f *file) vote(logged logline.Time, recorded int64) {
	if logged.Form == logline.TimeOfDay {
		logged.At = nearestWithTimeOfDay(logged.At, recorded)
	}
	if offset, isZone := logline.OffsetWithin(logged.At, recorded, joinTolerance); isZone && logged.Form != logline.Zoned {
		f.votes[offset]++
	}
}

// nearestWithTimeOfDay returns the time within 12 hours of another that has a time of day.
func nearestWithTimeOfDay(timeOfDay, near int64) int64 {
	const half = logline.Day / 2
	return near + ((timeOfDay-near)%logline.Day+logline.Day+half)%logline.Day - half
}

// zoneBasis says how a file's zone was determined.
type zoneBasis uint8

const (
	zoneIsKnown zoneBasis = iota
	zoneIsAssumed
	zoneOverridesFlag // the joins contradict the zone that the user gave
)

// skew is how far the application's clock may be ahead of the cluster's.
const skew = 2 * minute

// chooseZone sets the zone of the times that have none. given may be nil.
func (f *file) chooseZone(given *time.Location) zoneBasis {
	f.zone = time.UTC
	if f.isZoneCertain = len(f.votes) > 0 || given != nil; !f.isZoneCertain && f.lastLocalTime() == 0 {
		return zoneIsKnown
	}
	if len(f.votes) > 0 {
		offset := slices.MaxFunc(slices.Sorted(maps.Keys(f.votes)), func(a, b int64) int { return f.votes[a] - f.votes[b] })
		f.zone = logline.FixedZone(offset)
		if given == nil {
			return zoneIsKnown
		}
		_, seconds := time.UnixMilli(f.savedAt).In(given).Zone()
		// A time of day does not tell two offsets apart that differ by a day.
		if isConfirmed := f.votes[int64(seconds)*second]+f.votes[int64(seconds)*second-logline.Day] > 0; !isConfirmed {
			return zoneOverridesFlag
		}
	}
	if f.zone = given; given != nil {
		return zoneIsKnown
	}
	f.zone = time.UTC
	inUTC := f.savedAt - f.lastLocalTime()
	f.zone = time.Local
	inLocal := f.savedAt - f.lastLocalTime()
	if inUTC >= -skew && (inLocal < -skew || inUTC <= inLocal) {
		f.zone = time.UTC
	} else if inLocal < -skew { // no log is from the future, so the zone is at least this far east
		const step = 15 * minute
		f.zone = logline.FixedZone(min((-inUTC-skew+step-1)/step*step, logline.MaxZone))
	}
	if f.savedAt-f.lastLocalTime() <= skew && f.zone == time.UTC {
		return zoneIsKnown
	}
	return zoneIsAssumed
}

// lastLocalTime returns the latest time that depends on the zone, or 0.
func (f *file) lastLocalTime() (last int64) {
	for _, s := range f.streams {
		for _, form := range []logline.Form{logline.TimeOfDay, logline.Local} {
			last = max(last, s.actual(s.spans[form].Last, form))
		}
	}
	return last
}

// actual converts one of the stream's times, unless it is 0. Times of day end within the day before the file was saved.
func (s *stream) actual(at int64, form logline.Form) int64 {
	switch {
	case at == 0 || form == logline.Zoned:
		return at
	case form == logline.TimeOfDay:
		_, offset := time.UnixMilli(s.file.savedAt).In(s.file.zone).Zone()
		latest := s.file.savedAt + skew + int64(offset)*second
		at += (latest - s.spans[form].Last) / logline.Day * logline.Day
	}
	return logline.InZone(at, s.file.zone)
}

// covered returns the period from the stream's first timestamp to its last.
func (s *stream) covered() (all logdigest.Span) {
	for form, one := range s.spans {
		all.Extend(logdigest.Span{First: s.actual(one.First, logline.Form(form)), Last: s.actual(one.Last, logline.Form(form))})
	}
	return all
}
