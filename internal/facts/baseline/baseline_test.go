package baseline

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// monday is a Monday at 00:00 UTC.
const monday = 1_700_438_400_000

// history builds a profile from the events of one partition of topic t.
type history struct {
	Profile
	now, committedAt, completeSince int64
}

func started() *history {
	h := &history{now: monday, committedAt: monday}
	h.SetMembers(h.now, 1, 0)
	return h
}

func (h *history) commit(times int, interval int64) *history {
	for range times {
		h.now += interval
		h.Commit(Commit{Topic: "t", Previous: h.committedAt, At: h.now, KeptUp: true}, h.completeSince)
		h.committedAt = h.now
	}
	return h
}

func (h *history) leave() *history {
	h.SetMembers(h.now, 0, h.completeSince)
	return h
}

func (h *history) returnAfter(absence int64) *history {
	h.now += absence
	h.SetMembers(h.now, 1, h.completeSince)
	return h
}

func (h *history) usual() int64 { return int64(h.Rhythm("t").Usual) }

func (h *history) expect() Expectation { return h.Expect("t", h.committedAt, h.Activity.Members > 0) }

func TestLimitsTightenAsAHabitIsEstablished(t *testing.T) {
	h := started()
	require.Equal(t, Expectation{Warning: 90 * second, Critical: UnknownLimit}, h.expect())
	require.EqualValues(t, 5*minute, h.commit(12, 5*second).expect().Critical)
	require.Equal(t, Expectation{Habit: Commits, Usual: 5 * second, Normal: 20 * second, Warning: 90 * second, Critical: 2 * minute},
		h.commit(60, 5*second).expect())
}

func TestRareCommitsAreNormalAfterOneInterval(t *testing.T) {
	h := started().commit(1, 8*minute)
	require.Greater(t, h.expect().Normal, int64(8*minute))
	require.EqualValues(t, 24*minute, h.commit(2, 8*minute).expect().Critical)

	hourly := started().commit(1, hour)
	require.Greater(t, hourly.expect().Warning, int64(hour))
	require.EqualValues(t, hour, hourly.commit(2, hour).usual())
}

func TestStallsAreNotLearned(t *testing.T) {
	h := started().commit(100, 5*second)
	for range 20 {
		h.commit(1, 7*minute).commit(100, 5*second)
	}
	require.EqualValues(t, 5*second, h.usual())

	for range 20 { // back to back, but the group falls further behind
		h.now += 7 * minute
		h.Commit(Commit{Topic: "t", Previous: h.now - 7*minute, At: h.now}, 0)
	}
	require.EqualValues(t, 5*second, h.usual())
}

func TestNewRhythmIsAdopted(t *testing.T) {
	h := started().commit(100, 5*second)
	require.EqualValues(t, 2*minute, h.commit(2, 10*minute).expect().Critical)
	require.EqualValues(t, 30*minute, h.commit(1, 10*minute).expect().Critical, "it stops paging before it is usual")
	require.EqualValues(t, 5*second, h.commit(2, 10*minute).usual())
	require.EqualValues(t, 10*minute, h.commit(1, 10*minute).usual())
	require.EqualValues(t, 5*second, h.commit(1000, 5*second).usual())
}

func TestSlowedCommitsAreNoHabit(t *testing.T) {
	for _, keepsUp := range []bool{false, true} {
		h, random := started().commit(480, second), rand.New(rand.NewPCG(1, 2))
		slowFor := func(lasted int64) int64 {
			for until := h.now + lasted; h.now < until; {
				interval := 10*second + random.Int64N(40*second)
				h.now += interval
				h.Commit(Commit{Topic: "t", Previous: h.now - interval, At: h.now, KeptUp: keepsUp}, 0)
			}
			return h.usual()
		}
		require.EqualValues(t, second, slowFor(50*minute))
		require.Equal(t, keepsUp, slowFor(20*minute) > 30*second)
	}
}

func TestLostMemberIsNoHabit(t *testing.T) {
	h := new(history)
	h.SetMembers(monday, 2, 0)
	h.SetMembers(monday+4*minute, 1, 0)
	at := int64(monday + 5*minute)
	for ; at < monday+day; at += minute {
		require.EqualValues(t, 2, h.Activity.UsualSize(at))
		h.SetTimeLag(at, (at-monday)/2)
	}
	require.EqualValues(t, 2, h.Activity.UsualSize(at+30*minute))
	require.EqualValues(t, 1, h.Activity.UsualSize(at+hour), "it has kept up since")
	h.SetStall(at+2*hour, 5*minute)
	require.EqualValues(t, 1, h.Activity.UsualSize(at+2*hour), "later trouble does not undo that")
}

func TestBurstsOfCommitsDoNotHideTheirPause(t *testing.T) {
	h := started()
	for range 5 {
		h.commit(60, second).commit(1, 4*minute)
	}
	require.EqualValues(t, 4*minute, h.usual())
}

func TestStaggeredPartitionsKeepTheirInterval(t *testing.T) {
	h := started()
	for h.now = monday + 8*minute; h.now < monday+hour; h.now += 5 * second {
		h.Commit(Commit{Topic: "t", Previous: h.now - 8*minute, At: h.now, KeptUp: true}, 0)
	}
	require.EqualValues(t, 8*minute, h.usual())
}

func TestIdleTimeIsNotACommitInterval(t *testing.T) {
	live, replayed := started(), started()
	for at := int64(monday + hour); at < monday+day; at += hour {
		live.Commit(Commit{Topic: "t", Previous: at - hour, Written: at - 3*second, At: at, KeptUp: true}, 0)
		replayed.Replay(Commit{Topic: "t", Previous: at - hour, At: at}, 0, 1, 0)
	}
	require.EqualValues(t, 6*second, live.usual())
	require.Zero(t, replayed.usual())
}

func TestNothingIsLearnedAcrossAGap(t *testing.T) {
	h := started()
	h.completeSince = monday + day
	for range 10 {
		h.commit(1, 10*minute).leave().returnAfter(hour)
	}
	require.Zero(t, h.usual())
	require.Empty(t, h.Activity.Cycles)
}

func TestHabitsOfGroupsWithoutMembers(t *testing.T) {
	job := func(absences ...int64) *history {
		h := started().commit(1, 10*second).leave()
		for _, absence := range absences {
			h.returnAfter(absence).commit(1, 10*second).leave()
		}
		return h
	}
	crashLoop := started().commit(100, 5*second).leave()
	for range 10 {
		crashLoop.returnAfter(5 * minute)
		crashLoop.now += 10 * second
		crashLoop.leave()
	}
	backfill := started()
	for left := int64(day); left >= 0; left -= hour {
		backfill.commit(12, 5*second).SetTimeLag(backfill.now, left)
	}
	for name, c := range map[string]struct {
		h    *history
		want Habit
	}{
		"service":                     {started().commit(100, 5*second).leave(), Commits},
		"service after three outages": {started().commit(100, 5*second).leave().returnAfter(5*minute).commit(100, 5*second).leave().returnAfter(5*minute).commit(100, 5*second).leave().returnAfter(5*minute).commit(100, 5*second).leave(), Commits},
		"service in a crash loop":     {crashLoop, Commits},
		"job that became a service":   {job(hour, hour, hour).returnAfter(hour).commit(10_000, 5*second).leave(), Commits},
		"brief":                       {job(), OneOff},
		"ran until it had caught up":  {backfill.leave(), OneOff},
		"started by hand a few times": {job(minute, 4*minute, 2*minute), OneOff},
		"has returned once":           {job(day), Occasional},
		"hourly":                      {job(hour, hour), Scheduled},
		"hourly, with an extra run":   {job(hour, hour, hour, 20*minute, 40*minute, hour), Scheduled},
		"returns at irregular times":  {job(minute, hour, 9*minute, 3*hour, 25*minute), OnDemand},
	} {
		assert.Equal(t, c.want, c.h.expect().Habit, name)
	}
}

// limitAfter returns how long after now a message that is written now makes the group critical.
func (h *history) limitAfter() int64 { return h.Expect("t", h.now, h.Activity.Members > 0).Critical }

// run adds a run that begins at the given time and commits every 5 s.
func (h *history) run(start, length int64) *history {
	h.now = monday + start
	h.SetMembers(h.now, 1, 0)
	return h.commit(int(length/(5*second)), 5*second).leave()
}

func TestKillingAHungJobIsNoRecovery(t *testing.T) {
	h := new(history)
	for start := int64(0); start < 5*hour; start += hour {
		h.run(start, minute)
	}
	h.returnAfter(59*minute).commit(3, 5*second)
	h.now += 10 * minute
	e := h.leave().expect()
	require.Zero(t, e.Normal)
	require.LessOrEqual(t, e.Critical, int64(5*minute))
}

func TestServiceThatIsOffAtNight(t *testing.T) {
	h := new(history)
	for start := int64(0); start < 5*day; start += day {
		h.run(start, 16*hour)
	}
	require.Greater(t, h.limitAfter(), int64(8*hour))
	require.EqualValues(t, 2*minute, h.run(5*day, 3*hour).limitAfter(), "it crashed during the day")
}

func TestScheduledTrafficIsNoSchedule(t *testing.T) {
	var h history // a job that never joins, and whose topic is idle at night
	for start := int64(monday); start < monday+5*day; start += day {
		for h.now = start; h.now < start+8*hour; h.now += 10 * second {
			h.Commit(Commit{Topic: "t", Previous: h.committedAt, Written: h.now - 10*second, At: h.now, KeptUp: true}, 0)
			h.committedAt = h.now
		}
	}
	require.EqualValues(t, 2*minute, h.limitAfter())
}

func TestJobThatLookedLikeAServiceShowsItsSchedule(t *testing.T) {
	h := new(history)
	for start := int64(0); start < 5*hour; start += hour {
		if h.run(start, 8*minute); start > 0 { // it reads up to the log end as of its start
			h.SetTimeLag(h.now, 8*minute)
		}
	}
	require.Equal(t, Scheduled, h.expect().Habit)
}

func TestJobOnMondayWednesdayAndFriday(t *testing.T) {
	h := new(history)
	for start := int64(2 * hour); start < 4*week; start += week {
		h.run(start, minute).run(start+2*day, minute).run(start+4*day, minute)
	}
	require.Greater(t, h.limitAfter(), int64(3*day))
	require.Less(t, h.run(4*week+2*hour, minute).limitAfter(), int64(2*day+12*hour))
}

func TestWeekendIsLearnedWhateverTheFirstDay(t *testing.T) {
	const friday, saturday = 4, 5
	for first := range int64(saturday) {
		h := new(history)
		for n := first; n <= 7+friday; n++ {
			if n%7 < saturday {
				h.run(n*day+9*hour, minute)
			}
		}
		require.Greater(t, h.limitAfter(), int64(3*day), "first seen on day %d", first)
	}
}

func TestRunsBetweenTwoPollsShowASchedule(t *testing.T) {
	h := &history{now: monday, committedAt: monday}
	h.SetMembers(h.now, 0, h.now)
	for range 5 {
		h.now += 4 * minute
		h.Commit(Commit{Topic: "t", Previous: h.committedAt, At: h.now, KeptUp: true, MayHaveJoined: true}, 0)
		h.committedAt = h.now
	}
	require.Equal(t, h.now+4*minute, h.expect().Due)
}

func TestManualRunDoesNotShiftTheSchedule(t *testing.T) {
	h := new(history)
	for start := int64(2 * hour); start < 9*day; start += day {
		h.run(start, minute)
	}
	h.run(8*day+14*hour, minute)
	require.EqualValues(t, monday+9*day+2*hour, h.expect().Due)
	require.EqualValues(t, monday+10*day+2*hour, h.run(9*day+2*hour, minute).expect().Due)
}

func TestSlowestPartitionBecomesTheRhythm(t *testing.T) {
	h := started()
	for n := int64(1); n <= 3*19; n++ {
		for _, minutes := range []int64{1, 7, 11, 19} {
			if at := monday + n*minute; n%minutes == 0 {
				h.Commit(Commit{Topic: "t", Previous: at - minutes*minute, At: at, KeptUp: true}, 0)
			}
		}
	}
	require.EqualValues(t, 19*minute, h.usual())
}

func TestSlowDegradationDoesNotBecomeUsual(t *testing.T) {
	var p Profile
	for at := int64(0); at < 3*day; at += minute {
		p.SetTimeLag(monday+at, max(0, at-hour)/200) // 7 min per day
	}
	require.Less(t, p.TimeLag.Highest(), int64(minute))
}

func TestProfileIsBounded(t *testing.T) {
	h, random := started(), rand.New(rand.NewPCG(1, 2))
	for range 50_000 {
		h.now += random.Int64N(hour)
		h.SetMembers(h.now, random.IntN(2), 0)
		h.Commit(Commit{Topic: string(rune('a' + random.IntN(26))), Previous: h.now - minute, At: h.now, KeptUp: true}, 0)
	}
	require.True(t, h.isValid())
	require.Less(t, len(rowvalue.Encode(&h.Profile)), 2048)
}

func TestLearningDoesNotAllocate(t *testing.T) {
	var r Registry
	at := int64(monday)
	learn := func(p *Profile) {
		p.Replay(Commit{Topic: "t", Previous: at - 5*second, At: at}, 3, 50, 0)
		p.SetTimeLag(at, 0)
	}
	var out Profile
	step := func() {
		at += 5 * second
		r.Update("g", 0, learn)
		r.Read("g", &out)
	}
	step()
	require.Zero(t, testing.AllocsPerRun(100, step))
}

func TestPausesNeedABacklog(t *testing.T) {
	replay := func(afterPause int64) []Pause {
		h := started()
		commit := func(times int, interval, distance int64) {
			for range times {
				h.now += interval
				h.Replay(Commit{Topic: "t", Previous: h.now - interval, At: h.now}, 0, distance, 0)
			}
		}
		commit(240, 5*second, 50)
		commit(1, 7*minute, afterPause)
		commit(20, 5*second, afterPause)
		commit(240, 5*second, 50)
		return h.Pauses
	}
	require.Equal(t, []Pause{{"t", []int32{0}, monday + 20*minute, monday + 27*minute, 5 * second, false}}, replay(250))
	require.Empty(t, replay(50), "the producers may have paused")
}

// FuzzRestore checks that no row and no peer can make a profile panic.
func FuzzRestore(f *testing.F) {
	job := started().commit(100, 5*second)
	for range 4 {
		job.leave().returnAfter(hour).commit(1, second)
	}
	f.Add(rowvalue.Encode(&job.Profile))
	f.Fuzz(func(t *testing.T, row []byte) {
		var r Registry
		if !r.Restore("g", row) {
			return
		}
		r.Update("g", 0, func(p *Profile) {
			p.Expect("t", monday, false)
			p.SetMembers(monday+week, 1, 0)
			p.Replay(Commit{Topic: "t", Previous: monday, At: monday + week}, 0, 9, 0)
			p.SetTimeLag(monday+week, hour)
			p.Expect("t", monday, true)
		})
		require.True(t, r.Restore("g", r.Row("g")))
	})
}
