package cluster_test

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/assert"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// fortnight is a schedule of metadata records. Its times count from the start of day 0.
type fortnight struct {
	*clustertest.Cluster
	*rand.Rand
	events []scheduled
	topics int
}

type scheduled struct {
	at time.Duration
	do func()
}

const oneDay = 24 * time.Hour

// spread schedules n calls at random times in a period.
func (f *fortnight) spread(n int, from, length time.Duration, do func()) {
	for range n {
		f.events = append(f.events, scheduled{at: from + time.Duration(f.Int64N(int64(length))), do: do})
	}
}

func (f *fortnight) producers(n int, from, length time.Duration) {
	f.spread(n/1000, from, length, f.TakeProducerIDs)
}

// dailyProducers schedules producers whose hourly rate is three times as high from 08:00 to 20:00, and half as high on weekends.
func (f *fortnight) dailyProducers(peak int) {
	for h := range 14 * 24 {
		n := peak * (80 + f.IntN(40)) / 100
		if h%24 < 8 || h%24 >= 20 {
			n /= 3
		}
		if h/24%7 >= 5 {
			n /= 2
		}
		f.producers(n, time.Duration(h)*time.Hour, time.Hour)
	}
}

// create schedules requests that create perRequest topics each. The topics are deleted after lifetime, unless that is 0.
func (f *fortnight) create(n, perRequest int, from, length, lifetime time.Duration) {
	for range n / perRequest {
		var creations, deletions []string
		for range perRequest {
			f.topics++
			creations = append(creations, clustertest.NewTopicRecords(clustertest.TemporaryName(f.topics), f.topics, 1)...)
			deletions = append(deletions, fmt.Sprintf(`RemoveTopicRecord {"topicId":%q}`, clustertest.NumberedTopicID(f.topics)))
		}
		at := from + time.Duration(f.Int64N(int64(length)))
		f.events = append(f.events, scheduled{at: at, do: func() { f.Metadata(creations...) }})
		if lifetime > 0 {
			f.events = append(f.events, scheduled{at: at + lifetime, do: func() { f.Metadata(deletions...) }})
		}
	}
}

// continuousIntegration schedules 12 builds per working day, each with 60 topics that last for 20 minutes.
func (f *fortnight) continuousIntegration() {
	for day := range time.Duration(14) {
		for i := 0; day%7 < 5 && i < 12; i++ {
			f.create(60, 20, day*oneDay+9*time.Hour+time.Duration(f.Int64N(int64(8*time.Hour))), 2*time.Minute, 20*time.Minute)
		}
	}
}

// run returns the days on which a warning began, and those on which it became an incident, which is when it is sent.
func (f *fortnight) run(t *testing.T) (shown, sent []int) {
	slices.SortStableFunc(f.events, func(a, b scheduled) int { return cmp.Compare(a.at, b.at) })
	start, wasShown, wasSent := f.Now(), false, false
	for now := time.Minute; now <= 14*oneDay+time.Hour; now += time.Minute {
		for ; len(f.events) > 0 && f.events[0].at < now; f.events = f.events[1:] {
			f.Wait(start.Add(f.events[0].at).Sub(f.Now()))
			f.events[0].do()
		}
		m := &f.View().Storms
		isStorming := func(m storm.Meter) bool { return m.IsStorming(start.Add(now).UnixMilli()) }
		hasStorm := isStorming(m.ProducerIDs) || isStorming(m.Topics) || isStorming(m.Partitions)
		if !wasShown && !wasSent && !hasStorm {
			continue // the rules would take most of the test's time
		}
		f.Pass(start.Add(now).Sub(f.Now()))
		checker := f.Checker()
		checker.ObserveCluster()
		isShown, isSent := len(checker.CheckCluster().Findings) > 0, false
		for _, i := range f.View().Incidents.About(subject.OfCluster()) {
			isSent = isSent || i.IsOpen()
		}
		if isShown && !wasShown {
			shown = append(shown, int(now/oneDay))
		}
		if isSent && !wasSent {
			sent = append(sent, int(now/oneDay))
		}
		wasShown, wasSent = isShown, isSent
	}
	assert.False(t, wasShown || wasSent, "the warning has not ended")
	return shown, sent
}

// TestStormFortnight checks on which days the storm rules warn. Day 0 is a Monday.
func TestStormFortnight(t *testing.T) {
	const stormAt = 10*oneDay + 14*time.Hour
	nightlyJob := func(f *fortnight, producers int) {
		for day := range time.Duration(14) {
			f.producers(producers, day*oneDay+2*time.Hour, 20*time.Minute)
		}
	}
	for name, s := range map[string]struct {
		schedule    func(*fortnight)
		shown, sent []int
	}{
		"quiet cluster with rolling restarts of producers": {schedule: func(f *fortnight) {
			f.dailyProducers(3000)
			for day := range time.Duration(14) {
				f.producers(30_000, day*oneDay+11*time.Hour, 5*time.Minute)
			}
		}},
		"small nightly job": {schedule: func(f *fortnight) { nightlyJob(f, 40_000) }},
		// Nothing distinguishes its first two runs from a storm.
		"large nightly job": {func(f *fortnight) { nightlyJob(f, 150_000) }, []int{0, 1}, []int{0, 1}},
		// The cluster is new, so its first two days are the only evidence of its normal.
		"busy cluster, then 4.2 million producers per hour": {func(f *fortnight) {
			f.dailyProducers(50_000)
			f.producers(1_400_000, stormAt, 20*time.Minute)
		}, []int{0, 1, 10}, []int{0, 1, 10}},
		"the same storm twice": {func(f *fortnight) {
			f.producers(300_000, 3*oneDay+23*time.Hour, 2*time.Hour)
			f.producers(300_000, stormAt, 2*time.Hour)
		}, []int{3, 10}, []int{3, 10}},
		"continuous integration": {schedule: (*fortnight).continuousIntegration},
		"bulk imports beside continuous integration": {func(f *fortnight) {
			f.continuousIntegration()
			f.create(300, 100, 2*oneDay+10*time.Hour, time.Second, 0)
			f.create(3000, 500, 3*oneDay+10*time.Hour, time.Second, 0)
			f.create(2000, 40, 8*oneDay+10*time.Hour, 6*time.Minute, 0)
		}, []int{3, 8}, nil},
		"short loop after two imports": {func(f *fortnight) {
			f.create(2000, 500, oneDay, time.Second, 0)
			f.create(2000, 500, 4*oneDay, time.Second, 0)
			f.create(1500, 30, stormAt, 3*time.Minute, 0)
		}, []int{1, 4, 10}, nil},
		"long loop beside continuous integration": {func(f *fortnight) {
			f.continuousIntegration()
			f.create(1500, 10, stormAt, 25*time.Minute, 0)
		}, []int{10}, []int{10}},
		"slow loop": {func(f *fortnight) { f.create(1500, 2, stormAt, 8*time.Hour, 0) }, []int{10}, []int{10}},
		"nightly test suite with 800 topics": {func(f *fortnight) {
			for day := range time.Duration(14) {
				f.create(800, 100, day*oneDay+2*time.Hour, 5*time.Minute, 30*time.Minute)
			}
		}, []int{0, 1, 2}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fortnight{Cluster: clustertest.New(t), Rand: rand.New(rand.NewPCG(1, 1))}
			s.schedule(f)
			shown, sent := f.run(t)
			assert.Equal(t, s.shown, shown, "days with a warning")
			assert.Equal(t, s.sent, sent, "days with a notification")
		})
	}
}
