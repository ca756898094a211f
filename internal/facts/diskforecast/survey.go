package diskforecast

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

// Listing is what a broker keeps on a disk. Sizes are in bytes.
type Listing struct {
	Topics []Topic
	// Unowned is unavailable without being anyone's data: deleted segments that are about to be freed, and reserved blocks.
	Unowned int64
	// Stray is in partitions that the broker has set aside.
	Stray int64
}

// Merge adds the topics of another directory on the same disk.
func (l *Listing) Merge(other *Listing) {
	for _, t := range other.Topics {
		i := slices.IndexFunc(l.Topics, func(known Topic) bool { return known.Name == t.Name })
		if i < 0 {
			l.Topics = append(l.Topics, t)
			continue
		}
		sum := &l.Topics[i]
		sum.Replicas += t.Replicas
		sum.Bytes += t.Bytes
		sum.Files += t.Files
		sum.Dirty += t.Dirty
		sum.IsCopying = sum.IsCopying || t.IsCopying
		if sum.ToCopy == Unknown || t.ToCopy == Unknown {
			sum.ToCopy = Unknown
		} else {
			sum.ToCopy += t.ToCopy
		}
	}
}

// Topic is a topic's share of a disk, with the settings that limit it.
type Topic struct {
	Name                          string
	Replicas, Bytes, Files, Dirty int64
	// RetentionMs and RetentionBytes limit the local segments. They are negative if they are unlimited or unknown.
	RetentionMs, RetentionBytes int64
	SegmentMs, SegmentBytes     int64
	// IsCopying is set if some replicas are catching up. ToCopy is how many bytes they lack, or Unknown.
	IsCopying bool
	ToCopy    int64
}

// Unknown is the value of Topic.ToCopy if the leaders' sizes are not known.
const Unknown = -1

const (
	// A survey consists of surveyListings listings, listingInterval apart. Retention runs in at most one of its intervals, so the others
	// show the write rates. It continues while the disk fills quickly, and is otherwise repeated after surveyInterval.
	surveyListings  = 4
	listingInterval = minute
	surveyInterval  = hour
	// surveyMemory is how long the sizes are kept without a trend. Across a daily cycle, only a real leak has grown.
	surveyMemory = 2 * day
	// maxListingGap is the longest interval from which a write rate is taken.
	maxListingGap = 3 * minute
	// maxSurveyAge is how long write rates are good for a slow trend. A page needs current ones.
	maxSurveyAge = surveyInterval + maxListingGap
	// overLimit is the factor by which a topic must exceed its estimated limit to show that retention does not work, as with
	// timestamps in the future.
	overLimit = 1.25
	// ample is how many times the available space a source must have room for to be beyond the error of that estimate.
	ample = 4
	// blindCopyLimit is the usage up to which copies of an unknown size are assumed to fit.
	blindCopyLimit = 0.9
)

// survey follows the contents of a disk while it has a trend.
type survey struct {
	// sources has the topics by name, and all other files under the empty name.
	sources map[string]*source
	stray   int64
	// listings counts the consecutive listings, of which the last was at listedAt.
	listings int
	listedAt int64
	// wantedSince is when the current survey was first requested, and neededAt when there last was a reason for one.
	wantedSince, neededAt int64
	isWanted              bool
}

// source is something that takes up space.
type source struct {
	Topic
	// firstBytes is its size at the first listing.
	firstBytes int64
	// rates holds the growth in bytes per millisecond between the last listings, and rate their median.
	rates []float64
	rate  float64
}

// plan decides whether listings are needed.
func (s *survey) plan(now int64, isRacing, hasTrend bool) {
	if hasTrend {
		s.neededAt = now
	} else if now-s.neededAt > surveyMemory {
		*s = survey{}
	}
	isUnfinished := s.listings < surveyListings && now-s.listedAt <= maxListingGap
	isWanted := isRacing || isUnfinished || hasTrend && now-s.listedAt >= surveyInterval
	if isWanted && !s.isWanted {
		s.wantedSince = now
	}
	s.isWanted = isWanted
}

func (s *survey) isDue(now int64) bool { return s.isWanted && now-s.listedAt >= listingInterval-second }

// isStarting reports whether no write rates of at most the given age are known yet, but probably will be soon.
func (s *survey) isStarting(now, maxAge int64) bool {
	if s == nil || s.hasRates(now, maxAge) {
		return false
	}
	return !s.isWanted || now-s.wantedSince <= maxListingGap
}

func (s *survey) hasRates(now, maxAge int64) bool {
	return s != nil && s.listings > 2 && now-s.listedAt <= maxAge
}

func (s *survey) add(now int64, l *Listing, d *readings.Disk) {
	if now-s.listedAt > maxListingGap {
		s.listings = 0
	}
	other := Topic{Bytes: d.Total - d.Available - l.Unowned, Files: d.Inodes - d.FreeInodes, RetentionMs: -1, RetentionBytes: -1}
	next := make(map[string]*source, len(l.Topics)+1)
	for _, t := range l.Topics {
		other.Bytes -= t.Bytes
		other.Files -= t.Files
		next[t.Name] = s.update(now, t)
	}
	other.Bytes = max(other.Bytes, 0)
	next[""] = s.update(now, other)
	s.sources = next
	s.stray = l.Stray
	s.listings++
	s.listedAt = now
}

// update returns the source of a topic with its new size.
func (s *survey) update(now int64, t Topic) *source {
	const maxRates = 5
	found := s.sources[t.Name]
	switch {
	case found == nil && s.sources != nil:
		return &source{Topic: t}
	case found == nil || found.IsCopying && !t.IsCopying: // a finished copy says nothing about the topic's traffic
		return &source{Topic: t, firstBytes: t.Bytes}
	}
	if s.listings == 0 {
		found.rates = nil
	} else if growth := t.Bytes - found.Bytes; growth >= 0 && now > s.listedAt {
		found.rates = append(found.rates[max(0, len(found.rates)-maxRates+1):], float64(growth)/float64(now-s.listedAt))
	}
	found.rate = 0
	if len(found.rates) > 0 {
		sorted := slices.Clone(found.rates)
		slices.Sort(sorted)
		found.rate = sorted[len(sorted)/2]
	}
	found.Topic = t
	return found
}

// room returns by how many bytes a source can still grow at its write rate. Kafka deletes a segment once its newest message has expired,
// or once the partition would still have retention.bytes without it (UnifiedLog.deleteOldSegments).
func (s *source) room() float64 {
	if s.IsCopying {
		if s.ToCopy == Unknown {
			return never
		}
		return float64(s.ToCopy)
	}
	limit := never
	if s.RetentionMs >= 0 {
		limit = s.rate * float64(s.RetentionMs)
	}
	if s.RetentionBytes >= 0 {
		limit = min(limit, float64(s.Replicas)*float64(s.RetentionBytes))
	}
	limit += min(float64(s.Replicas*s.SegmentBytes), s.rate*float64(s.SegmentMs)) + s.rate*retentionCycle
	if float64(s.Bytes) > overLimit*limit {
		return never
	}
	return max(0, limit-float64(s.Bytes))
}

// timeLeft returns the milliseconds until the disk is full if each source grows until it levels off, or 0 if the sources are not known.
// The part of the disk's trend that no source accounts for continues indefinitely.
func (s *survey) timeLeft(g *gauge, trend float64) float64 {
	if !s.hasRates(g.now, maxSurveyAge) {
		return 0
	}
	available := (1 - g.used) * float64(g.total)
	unexplained := trend * float64(g.total)
	for _, source := range s.sources {
		unexplained -= source.rate
	}
	growthIn := func(ms float64) float64 {
		sum := max(unexplained, 0) * ms
		for _, source := range s.sources {
			if source.ToCopy != Unknown || g.used >= blindCopyLimit {
				sum += min(source.rate*ms, source.room())
			}
		}
		return sum
	}
	notYet, full := 0.0, float64(7*day)
	if growthIn(full) < available {
		return never
	}
	for full-notYet > max(second, full/100) {
		if middle := (notYet + full) / 2; growthIn(middle) < available {
			notYet = middle
		} else {
			full = middle
		}
	}
	return full
}

// fillsUnchecked reports whether the sources that are far from leveling off are enough to fill the disk within a time.
func (s *survey) fillsUnchecked(g *gauge, within float64) bool {
	if !s.hasRates(g.now, maxListingGap) {
		return false
	}
	available := (1 - g.used) * float64(g.total)
	var rate float64
	for _, source := range s.sources {
		if !source.IsCopying && source.room() >= ample*available {
			rate += source.rate
		}
	}
	return rate*within >= available
}

// filler returns what fills a disk that is forecast to be full in the given time, which may be 0 for no forecast.
func (s *survey) filler(d *readings.Disk, fullIn int64) *readings.Filler {
	grown := func(c *source) float64 { return float64(c.Bytes - c.firstBytes) }
	if fullIn > 0 {
		// A busy topic has a high write rate, and a topic in its daily cycle has grown. The source at fault has both, and room to continue.
		score := func(c *source) float64 {
			share := min(1, c.room()/float64(ample*d.Available+1))
			return c.rate * grown(c) * share * share
		}
		if c := s.highest(score); c != nil {
			return s.describe(c, min(c.rate, float64(d.Available)/float64(fullIn))) // retention may offset part of its writes
		}
	}
	const noticeable = 0.01
	if c := s.highest(grown); c != nil && grown(c) >= noticeable*float64(d.Total) {
		return s.describe(c, 0)
	}
	return s.describe(s.highest(func(c *source) float64 { return float64(c.Bytes) }), 0)
}

func (s *survey) mostFiles() *readings.Filler {
	return s.describe(s.highest(func(c *source) float64 { return float64(c.Files) }), 0)
}

// highest returns the source with the highest positive score, or nil.
func (s *survey) highest(score func(*source) float64) (best *source) {
	var bestScore float64
	for _, c := range s.sources {
		n := score(c)
		winsTie := best != nil && n == bestScore && c.Name < best.Name
		if n > bestScore || winsTie {
			best = c
			bestScore = n
		}
	}
	return best
}

func (s *survey) describe(c *source, rate float64) *readings.Filler {
	if c == nil {
		return nil
	}
	f := &readings.Filler{Topic: c.Name, Bytes: c.Bytes, Files: c.Files, Rate: int64(rate * second), Dirty: c.Dirty, IsCopying: c.IsCopying}
	if c.Name == "" {
		f.Stray = s.stray
	}
	return f
}
