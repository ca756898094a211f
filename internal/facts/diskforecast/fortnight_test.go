package diskforecast_test

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/diskforecast"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

var (
	firstSeed = flag.Uint64("first-seed", 0, "the first seed of each kind of disk in TestFortnight")
	seeds     = flag.Uint64("seeds", 5, "the number of disks of each kind in TestFortnight")
)

const (
	fortnight = 14 * day
	// wantedLead is how long before a disk is full it must page. If it fills faster, it must page within evident of the onset, which
	// is two runs of retention and a reading.
	wantedLead = 30 * minute
	evident    = 11 * minute
)

// scenario is a kind of disk. setUp adds its contents, and any event at the time onset.
type scenario struct {
	name  string
	setUp func(d *disk, onset int64)
	// filler is what fills the disk, or empty if the disk never fills. The disk's size is chosen so that the highest usage, before
	// the onset of a disk that fills, is between 50% and 90%.
	filler string
}

const foreignFiles = "foreign files"

func ordinary(d *disk) { d.addOrdinaryTopics(2*hour, 7*day, d.between(0, 0.5), 0) }

// event adds a topic that is only written to between two times.
func event(d *disk, retention, from, until int64, rate float64) *topic {
	t := d.addTopic("event", 0, retention)
	t.cohorts = make([]cohort, 1)
	t.extra, t.extraFrom, t.extraUntil = rate, from, until
	return t
}

// leak returns a rate that adds the nominal size in a time between two limits.
func leak(d *disk, shortest, longest int64) float64 {
	return nominal / float64(d.spread(shortest, longest))
}

var scenarios = []scenario{
	{name: "steady", setUp: func(d *disk, _ int64) { d.addOrdinaryTopics(day, 7*day, 0, 0) }},
	{name: "sawtooth", setUp: func(d *disk, _ int64) { d.addOrdinaryTopics(30*minute, 6*hour, 0, 0) }},
	{name: "daily cycle", setUp: func(d *disk, _ int64) { d.addOrdinaryTopics(hour, day, d.between(0.3, 0.9), 0) }},
	{name: "weekly cycle", setUp: func(d *disk, _ int64) { d.addOrdinaryTopics(6*hour, 3*day, 0.5, d.between(0.3, 0.8)) }},
	{name: "new topic levels off by time", setUp: func(d *disk, onset int64) {
		ordinary(d)
		retention := d.spread(20*minute, 2*day)
		event(d, retention, onset, math.MaxInt64, nominal*d.between(0.2, 1)/float64(retention))
	}},
	{name: "new topic levels off by size", setUp: func(d *disk, onset int64) {
		ordinary(d)
		t := event(d, 7*day, onset, math.MaxInt64, leak(d, hour, day))
		t.RetentionBytes = int64(nominal*d.between(0.2, 1)) / t.Replicas
	}},
	{name: "reassignment", setUp: func(d *disk, onset int64) {
		ordinary(d)
		event(d, 30*day, onset, math.MaxInt64, leak(d, 30*minute, 12*hour)).copySize = nominal * d.between(0.2, 1)
	}},
	// No forecast can tell a burst from a leak before it ends. These would need at least 2 more hours to fill the last 10%.
	{name: "long burst", setUp: func(d *disk, onset int64) {
		ordinary(d)
		event(d, day, onset, onset+d.spread(10*minute, 6*hour), leak(d, 20*hour, 3*day))
	}},
	{name: "short burst", setUp: func(d *disk, onset int64) {
		ordinary(d)
		event(d, day, onset, onset+d.spread(minute, 2*minute), leak(d, 10*minute, hour))
	}},
	{name: "nightly foreign file", setUp: func(d *disk, onset int64) {
		ordinary(d)
		size := nominal * d.between(0.02, 0.2)
		d.foreign = func(now int64) float64 {
			if (now+onset)%day < hour {
				return size
			}
			return 0
		}
	}},

	{name: "slow leak", filler: "event", setUp: func(d *disk, onset int64) {
		ordinary(d)
		event(d, 30*day, onset, math.MaxInt64, leak(d, 12*hour, 4*day)).RetentionMs = -1
	}},
	{name: "fast leak", filler: "event", setUp: func(d *disk, onset int64) {
		ordinary(d)
		event(d, 7*day, onset, math.MaxInt64, leak(d, 30*minute, 12*hour))
	}},
	{name: "leak under a sawtooth", filler: "event", setUp: func(d *disk, onset int64) {
		d.addOrdinaryTopics(30*minute, 6*hour, 0, 0)
		event(d, 7*day, onset, math.MaxInt64, leak(d, hour, 2*day))
	}},
	{name: "traffic surge", filler: "ordinary-0", setUp: func(d *disk, onset int64) {
		ordinary(d)
		t := d.topics[0]
		t.RetentionBytes = -1
		t.extra, t.extraFrom, t.extraUntil = nominal*d.between(3, 10)/float64(t.RetentionMs), onset, math.MaxInt64
	}},
	{name: "retention stops working", filler: "event", setUp: func(d *disk, onset int64) {
		ordinary(d)
		d.addTopic("event", nominal*d.between(0.2, 1), d.spread(2*hour, day)).retentionFailsAt = onset
	}},
	{name: "reassignment that does not fit", filler: "event", setUp: func(d *disk, onset int64) {
		ordinary(d)
		event(d, 30*day, onset, math.MaxInt64, leak(d, 30*minute, 12*hour)).copySize = 4 * nominal
	}},
	{name: "foreign leak", filler: foreignFiles, setUp: func(d *disk, onset int64) {
		ordinary(d)
		rate := leak(d, hour, 4*day)
		d.foreign = func(now int64) float64 { return rate * float64(max(0, now-onset)) }
	}},
}

// newDisk returns a disk whose topics have reached their steady state. Equal arguments give equal disks.
func (s *scenario) newDisk(seed uint64) (d *disk, onset int64) {
	kind := slices.IndexFunc(scenarios, func(other scenario) bool { return other.name == s.name })
	d = &disk{Rand: rand.New(rand.NewPCG(seed, uint64(kind))), foreign: func(int64) float64 { return 0 }}
	onset = start + int64(d.between(0.1, 6)*float64(day))
	s.setUp(d, onset)
	for now := start - 8*day; now < start; now += 5 * minute {
		d.advance(now, 5*minute)
	}
	return d, onset
}

func (s *scenario) sizeOf(seed uint64) int64 {
	d, onset := s.newDisk(seed)
	var peak float64
	for now := start; now < start+fortnight && (s.filler == "" || now < onset); now += step {
		peak = max(peak, d.advance(now, step))
	}
	return int64(peak / d.between(0.5, 0.9))
}

// outcome is what a sidecar reported about one disk. The times are 0 if the event did not happen.
type outcome struct {
	onset, firstPage, full    int64
	pages, warnings, listings int
	filler                    string
	// quiet holds the minutes from the end of each page to the next one.
	quiet []int64
}

func (s *scenario) run(shared engine.Shared, seed uint64) (o outcome) {
	total := s.sizeOf(seed)
	d, onset := s.newDisk(seed)
	o.onset = onset
	var tracker diskforecast.Tracker
	var was diagnose.Severity
	var resolved int64
	var last *readings.Filling
	for now := start; now < start+fortnight; now += step {
		available := total - int64(d.advance(now, step))
		if available <= 0 {
			o.full = now
			break
		}
		reading := tracker.Observe(now, readings.Disk{Dir: "/data", Total: total, Available: available})
		if tracker.WantsListing(now) {
			tracker.List(d.list())
			reading.Filling = tracker.Filling()
			o.listings++
		}
		f := reading.Filling
		isUnchanged := f == last || f != nil && last != nil && f.IsUrgent == last.IsUrgent
		last = f
		if isUnchanged {
			continue
		}
		severity := severityOf(shared, now, reading)
		if severity == diagnose.Warning && was == "" {
			o.warnings++
		}
		if was == diagnose.Critical {
			resolved = now
		}
		was = severity
		if severity != diagnose.Critical {
			continue
		}
		if resolved != 0 {
			o.quiet = append(o.quiet, (now-resolved)/minute)
		}
		if o.pages++; o.pages == 1 {
			o.firstPage = now
			o.filler = nameOf(f.Filler)
		}
	}
	return o
}

func nameOf(f *readings.Filler) string {
	switch {
	case f == nil:
		return "nothing"
	case f.Topic == "":
		return foreignFiles
	}
	return f.Topic
}

// oneBroker returns the facts about a cluster that has only broker 1.
func oneBroker(t *testing.T) engine.Shared {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`)
	shared := engine.NewShared(c.View(), c.Now(), nil)
	shared.SkipsCauses = true
	return shared
}

// severityOf returns the severity that the rules give a reading, or "".
func severityOf(shared engine.Shared, now int64, reading readings.Disk) diagnose.Severity {
	shared.Now = now
	node := readings.Node{ID: 1, Disks: &readings.Disks{At: now, Dirs: []readings.Disk{reading}}}
	state := &cluster.State{Health: new(health.Health), Readings: readings.Snapshot{1: {node}}}
	for _, f := range cluster.Diagnose(&shared, state).Causes {
		if f.Kind == "diskFilling" {
			return f.Severity
		}
	}
	return ""
}

// TestFortnight checks that every disk that fills pages once, in time and with the right filler, and that no other disk pages.
//
// On disks that were not used for tuning (-first-seed 400 -seeds 25), none of the 251 that never fill pages, and they get 20 warnings.
// All 174 that fill page, and name the filler. One page comes only 25 min ahead, and one disk pages again after 8 h. One traffic surge
// is too weak to fill its disk, which fails the test.
func TestFortnight(t *testing.T) {
	sampling.Skip(t)
	for _, s := range scenarios {
		var pages, warnings, listings, late, named int
		for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
			o := s.run(oneBroker(t), seed)
			pages += o.pages
			warnings += o.warnings
			listings += o.listings
			which := fmt.Sprintf("%s, seed %d: first page %d min after the onset", s.name, seed, (o.firstPage-o.onset)/minute)
			if s.filler == "" {
				assert.Zero(t, o.full, which)
				assert.Zero(t, o.pages, which)
				continue
			}
			assert.NotZero(t, o.full, which)
			assert.Equal(t, 1, o.pages, "%s, and again after %d min of quiet", which, o.quiet)
			isInTime := o.firstPage >= o.onset && o.firstPage <= max(o.full-wantedLead, o.onset+evident)
			if !assert.True(t, isInTime, "%s, and %d min before the disk was full", which, (o.full-o.firstPage)/minute) {
				late++
			}
			if assert.Equal(t, s.filler, o.filler, which) {
				named++
			}
		}
		t.Logf("%-31s %3d pages, %2d late, %3d named the filler, %3d warnings, %4d listings per disk",
			s.name, pages, late, named, warnings, listings/int(*seeds))
	}
}
