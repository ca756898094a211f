package applog

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
)

// Result is what all files say.
type Result struct {
	// Facts has no text from the files.
	Facts facts.Facts
	// observations is parallel to Facts.Events.
	observations []observation
	logs         *Logs
	zones        map[*file]zoneBasis
	library      string
}

// observation is an event with its text.
type observation struct {
	facts.Event
	stream *stream
	// cluster is nil for a thread and for the start of another group.
	cluster *cluster
	thread  Thread
	other   string
	// lastsToEnd is set if the entries were still recurring when the stream ended, however long ago that was.
	lastsToEnd bool
	score      int
}

// lastWords is the number of entries that may follow a single error for it to count as the reason why the log ends.
const lastWords = 3

// undatedTail is the number of entries that may follow one without a timestamp for it to count as recent.
const undatedTail = 50

// Finish determines the time zones, and selects the events. zone may be nil. No file may be read afterward.
func (l *Logs) Finish(zone *time.Location) *Result {
	r := &Result{Facts: facts.Facts{Group: l.group}, logs: l, zones: make(map[*file]zoneBasis)}
	for _, f := range l.files {
		r.zones[f] = f.chooseZone(zone)
	}
	for _, s := range l.streams {
		r.observeStream(s)
		r.Facts.HasLog = r.Facts.HasLog || !s.isForeign() && !s.isOnlyDump() && s.mayBeNeeded()
	}
	clusters := slices.Concat(slices.Collect(maps.Values(l.clusters))...)
	slices.SortFunc(clusters, func(a, b *cluster) int { return cmp.Compare(b.lastUse, a.lastUse) })
	for _, c := range clusters {
		isOthers := c.stream.isForeign() || c.owner == ofNewClient && c.stream.lastOwn > 0
		if l.until < l.now && l.hasProblem {
			c.bursts.DropAfter(func(at int64) bool { return c.isBound || c.stream.actual(at, c.form) > l.until+logdigest.Lead })
		}
		if isOthers || len(c.bursts.All()) == 0 {
			continue
		}
		if o := c.observe(); o.Since == 0 || o.Last >= l.from() || !l.hasProblem {
			r.observations = append(r.observations, o)
		}
	}
	slices.SortStableFunc(r.observations, func(a, b observation) int { return cmp.Or(b.score-a.score, cmp.Compare(b.Count, a.Count)) })
	r.observations = r.observations[:min(len(r.observations), facts.MaxEvents)]
	for i := range r.observations {
		o := &r.observations[i]
		for _, m := range o.stream.currentMembers() {
			o.Members = append(o.Members, m.id)
		}
		if len(o.Members) > maxNames { // a client ID that so many members share says little
			o.Members = nil
		}
		r.Facts.Events = append(r.Facts.Events, o.Event)
	}
	return r
}

// from returns the earliest time at which an entry can be about the problem. Without one, the last rebalance is the subject.
func (s *Subject) from() int64 {
	if s.onset == 0 {
		return cmp.Or(s.lastRebalance, s.until) - logdigest.RestartPause
	}
	return s.onset - logdigest.Lead
}

func (r *Result) observeStream(s *stream) {
	if s.isForeign() {
		return
	}
	if s.isIdentified() && s.library != 0 && r.Facts.PollRecords == 0 {
		r.Facts.Library, r.Facts.PollRecords, r.Facts.PollIntervalMs = s.library, s.pollRecords, s.pollIntervalMs
		r.library = s.library.Name()
		if s.library == clients.Java {
			r.library = strings.TrimSpace(r.library + " " + s.version)
		}
	}
	// A Kafka Connect worker starts other connectors at any time.
	if i := slices.IndexFunc(s.others, func(o otherGroup) bool { return o.entry > s.lastOwn }); i >= 0 && s.lastOwn > 0 && !s.runsTasks {
		o := observation{Kind: facts.OtherGroup, Count: 1, IsFinal: true, Offset: -1, stream: s, other: s.others[i].id, score: 50}
		if o.Last = s.actual(s.others[i].at.At, s.others[i].at.Form); !s.others[i].isBound {
			o.Since = o.Last
		}
		r.observations = append(r.observations, o)
	}
	if !s.isReal || s.isForeignDump() || s.isDumpStale() {
		return
	}
	// A dump seldom names a group, so the logs that come with it vouch for it.
	isIdentified := s.dumpNamesGroup() || slices.ContainsFunc(s.Logs.streams, func(other *stream) bool { return other.isIdentified() })
	for _, t := range s.consumerStates() {
		event := facts.Event{Kind: t.State, Count: 1, Repeats: t.IsLasting, IsFinal: !t.IsUncertain, IsAnonymous: !isIdentified, Offset: -1}
		event.Last, _ = s.dumpTime()
		event.IsDeadlocked = t.IsDeadlocked
		r.observations = append(r.observations, observation{Event: event, stream: s, thread: t, score: math.MaxInt32})
	}
}

// isDumpStale reports whether the dump was taken before the problem began, or before the consumer last joined.
func (s *stream) isDumpStale() bool {
	_, latest := s.dumpTime()
	return s.onset != 0 && (latest < s.onset || s.lastJoin > s.entriesBefore)
}

// dumpTime returns when the dump was probably taken, and the latest time at which it can have been. A JVM prints the time without a
// zone, which only a log or the user can supply.
func (s *stream) dumpTime() (probable, latest int64) {
	if s.takenAt.Form != logline.Local {
		return s.file.savedAt, s.file.savedAt
	}
	for _, f := range append([]*file{s.file}, s.files...) {
		if f.isZoneCertain {
			at := logline.InZone(s.takenAt.At, f.zone)
			return at, at
		}
	}
	if _, wasJustTaken := logline.Offset(s.takenAt.At, s.file.savedAt); wasJustTaken {
		return s.file.savedAt, s.file.savedAt
	}
	return s.actual(s.takenAt.At, logline.Local), min(s.file.savedAt, s.takenAt.At+logline.MaxZone)
}

// isOwnLog reports whether the stream has entries, and may be the subject's.
func (s *stream) isOwnLog() bool { return !s.isForeign() && !s.isOnlyDump() }

// isOnlyDump reports whether the stream has no entries besides the few lines that surround a dump.
func (s *stream) isOnlyDump() bool {
	return s.entries == 0 || s.isReal && s.levelled == 0 && s.entriesBefore <= 3
}

func (c *cluster) observe() observation {
	s := c.stream
	run, pause := c.bursts.Run()
	if c.isBound {
		run.Count = c.bursts.Total()
	}
	o := observation{stream: s, cluster: c,
		Kind: c.kind, Code: c.code, Count: run.Count, Last: s.actual(run.Last, c.form), Topic: c.topic, Partition: c.partition, Offset: c.offset,
		IsFinal: c.lastEntry > max(s.lastJoinOf(c.consumer), s.lastResume), Dependency: c.dependency, SparesProcess: c.endsThread}
	o.IsFinal = o.IsFinal && !s.rejoinsAfterRotation()
	// In a process with several groups, an entry that names none may be about any of them.
	endsAll := c.isCrash && !c.endsThread
	mayBeOthers := len(s.others) > 0 && c.owner == ofStream && !c.isAtCommit() && !endsAll
	o.IsAnonymous = !s.isIdentified() || c.owner == ofNewClient || mayBeOthers
	endsLog := s.entries-c.lastEntry <= undatedTail && (c.isBound || s.covered().Last-o.Last <= minute)
	if o.IsCrash = c.isCrash || c.isFatal && endsLog; c.isBound {
		isRecent := s.entries-c.lastEntry <= undatedTail
		// A consumer that restarts after each failure logs its whole startup in between.
		keepsPace := o.Count > 2 && s.entries-c.lastEntry <= 2*(c.lastEntry-c.firstEntry)/(o.Count-1)
		o.lastsToEnd, o.IsFinal = o.Count > 1 && isRecent || keepsPace, o.IsFinal && isRecent
		o.Repeats = o.lastsToEnd
	} else {
		o.Since = s.actual(run.First, c.form)
		o.lastsToEnd = o.Count > 1 && min(s.covered().Last, s.until)-o.Last <= pause
		// A client retries these for as long as they last, so silence means that they have ended.
		isRetried := c.kind == facts.Unreachable || c.kind == facts.CoordinatorUnavailable || c.kind == facts.Throttled
		o.Repeats = o.lastsToEnd && (!isRetried || min(s.file.savedAt, s.until)-o.Last <= pause)
	}
	switch {
	case s.isAlone:
		o.judgeAlone()
	case s.hasProblem:
		o.score = o.rate()
	default:
		o.score = o.rateWithoutProblem()
	}
	return o
}

// isChronic reports whether the entries were recurring before the problem began.
func (o *observation) isChronic() bool { return o.Since != 0 && o.Since < o.stream.from() }

// rate returns how much an observation says about the problem. It is negative if it is not worth quoting by itself.
func (o *observation) rate() (score int) {
	s, c := o.stream, o.cluster
	isAffected := o.Topic != "" && s.affected[partition{o.Topic, o.Partition}]
	namesOffset := isAffected && o.Offset >= 0 && (c.isAtCommit() || o.lastsToEnd || o.IsCrash || !isAboutOffset(o.Kind))
	isSpecific := !isGeneral(o.Kind)
	isRecent := o.Last >= s.from() || o.Since == 0 && (o.Repeats || o.IsFinal)
	// A few simultaneous lines are one failure.
	keepsRepeating := o.lastsToEnd && o.Count > 2 && (o.Since == 0 || o.Last-o.Since >= 10*second)
	isLastWord := o.IsCrash || o.IsFinal && (isSpecific || c.level >= logline.Error && s.entries-c.lastEntry <= lastWords)
	isRemoval := o.Kind == facts.PollTimeout || o.Kind == facts.Evicted
	standsOut := keepsRepeating || isLastWord || isRemoval
	switch {
	case o.Kind.IsRoutine() && !(namesOffset && keepsRepeating), o.Topic != "" && !isAffected:
		return -1
	case s.onset == 0 && !(isRemoval && isRecent), o.Offset >= 0 && !namesOffset:
		return -2
	case !namesOffset && (!isRecent || o.isChronic() || !standsOut):
		return -2
	}
	for _, merit := range []struct {
		has    bool
		points int
	}{
		{namesOffset && !o.Kind.IsRoutine(), 64}, {o.IsCrash, 16}, {isSpecific && !o.Kind.IsRoutine() && o.Kind != facts.CoordinatorUnavailable, 32},
		{o.Kind == facts.PollTimeout, 16}, {isAffected, 8}, {!o.Kind.IsRoutine(), 9}, {c.root != "", 4}, {c.level != logline.Info, 2},
		{o.Since != 0 && o.Since <= s.onset+logdigest.Lead, 3},
	} {
		if merit.has {
			score += merit.points
		}
	}
	return score
}

// maxShownName is the length at which a name from a log is cut.
const maxShownName = 80

// named returns a name from a log as the output shows it.
func named(name string) string { return humanize.Name(clip(secrets.Mask(name), maxShownName)) }
