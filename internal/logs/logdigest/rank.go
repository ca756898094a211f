package logdigest

import (
	"bytes"
	"cmp"
	"math"
	"math/bits"
	"regexp"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
)

// Question is what the rows are ranked for.
type Question struct {
	// Onset is when the problem began. Without a problem, it is 0, and the rows of the last hour are ranked.
	Onset int64
	// Until is the present, or the end of the logs or of a past problem.
	Until int64
	// Nodes lists the nodes with the problem. If it is empty, the problem may be in any process.
	Nodes []kafka.NodeID
	// Exits holds the times by which those nodes are known to have failed.
	Exits []int64
}

// Novelty says how a template differs from its own past. The values are API.
type Novelty string

// These are the novelties.
const (
	// New is a template that the logs did not have before.
	New Novelty = "new"
	// Surged is an earlier template that has become far more frequent.
	Surged Novelty = "surged"
	// Unknown is a template in logs that begin too late to compare it, or have no timestamps.
	Unknown Novelty = "unknown"
)

// Evidence is one template in all processes that have logged it since the problem began.
type Evidence struct {
	// Row is the row with the latest entry.
	*Row
	// Occurrences omits those that precede the problem. Sources lists the processes that have them.
	Occurrences Burst
	Sources     []*Digest
	Novelty     Novelty
	// Recurs is set if the entries continue. PrecedesExit is set for an error after which its process has exited or fallen silent.
	BeganWithProblem, Recurs, PrecedesExit bool
	// SoundsBad is set if the level, an exception or the words suggest a failure.
	SoundsBad bool
	// StandsOut is set if the evidence is strong enough for a default answer.
	StandsOut bool
	Score     int
}

const (
	// Lead is how long before the brokers show a problem its first line may be logged, and how long after.
	Lead = 90 * second
	// ShortestBaseline is how long before the onset a log must begin for a line to be new.
	ShortestBaseline = minute
	// Recently is the part of a log in which lines count as new if there is no problem.
	Recently = 60 * minute
	// minRepeats is the number of entries from which they repeat.
	minRepeats = 3
)

// Split returns the end of the baseline in logs that cover a period, or 0 if they have none. It leaves time for the lines that precede the
// onset, but at most half of what the logs have before it.
func (q *Question) Split(covered Span) int64 {
	first, end := covered.First, min(covered.Last, q.Until)
	switch {
	case first == 0:
	case q.Onset != 0 && q.Onset-first >= ShortestBaseline:
		return max(q.Onset-Lead, (first+q.Onset)/2)
	case q.Onset == 0 && end-first >= 2*ShortestBaseline:
		return max(end-Recently, first+ShortestBaseline)
	}
	return 0
}

// Rank returns the templates that differ from normal, the strongest evidence first. Of several that begin alike or have the same root
// exception, it returns one.
func Rank(digests []*Digest, q Question) []Evidence {
	var all []Evidence
	c := compare(digests, q)
	for _, h := range c.histories {
		if e, isUnusual := c.judge(h); isUnusual {
			all = append(all, e)
		}
	}
	favorFirst(all)
	slices.SortStableFunc(all, byScore)
	const alike = 5 // words
	seen := make(map[Words]bool)
	return slices.DeleteFunc(all, func(e Evidence) bool {
		start, root := WordsOf([]byte(e.Line)), WordsOf([]byte(e.Root))
		clear(start[alike:])
		isRepeated := seen[start] || seen[root]
		seen[start], seen[root] = true, e.Root != ""
		return isRepeated
	})
}

// favorFirst adds points to the first failures at the onset, because a cause precedes its effects. Without any, it takes the first lines.
func favorFirst(all []Evidence) {
	const points, within = 20, 10 * second
	isAtOnset := func(e Evidence) bool { return e.BeganWithProblem && e.Novelty != Surged }
	hasFailures := slices.ContainsFunc(all, func(e Evidence) bool { return isAtOnset(e) && e.SoundsBad })
	first := int64(math.MaxInt64)
	for _, e := range all {
		if isAtOnset(e) && e.SoundsBad == hasFailures {
			first = min(first, e.Occurrences.First)
		}
	}
	for i, e := range all {
		if isAtOnset(e) && e.SoundsBad == hasFailures {
			all[i].Score += int(max(0, points-points*(e.Occurrences.First-first)/within))
		}
	}
}

func byScore(a, b Evidence) int {
	return cmp.Or(b.Score-a.Score, cmp.Compare(a.Occurrences.First, b.Occurrences.First), cmp.Compare(a.Hash, b.Hash))
}

func (c *comparison) judge(h *history) (e Evidence, isUnusual bool) {
	e.Novelty, e.Occurrences = c.novelty(h)
	// Without a problem, no part of a log is known to be healthy.
	if e.Novelty == "" && c.Onset == 0 && h.latest != nil && h.latest.reportsFailure() {
		e.Novelty, e.Occurrences = Unknown, h.all()
	}
	if e.Novelty == "" || len(h.sources) == 0 {
		return e, false
	}
	b := e.Occurrences
	e.Row, e.Sources, e.SoundsBad = h.latest, h.sources, h.latest.soundsBad()
	e.BeganWithProblem = c.Onset != 0 && !e.IsUndated && c.Onset-2*Lead <= b.First && b.First <= c.Onset+Lead
	// A few simultaneous entries are one failure.
	e.Recurs = b.Count >= minRepeats && (e.IsUndated || b.Last-b.First >= 10*second && b.LastsUntil(c.Until) && c.Until-b.Last <= RestartPause)
	isError := e.Level >= logline.Error || e.Root != ""
	e.PrecedesExit = e.IsCrash || isError && slices.ContainsFunc(h.sources, func(d *Digest) bool { return c.exitsAfter(d, b.Last) })
	e.Score = e.score()
	if slices.ContainsFunc(h.sources, func(d *Digest) bool { return slices.Contains(c.Nodes, d.Node) }) {
		e.Score += ownBonus
	}
	if h.isOnHealthyNodes {
		e.Score -= healthyPenalty
	}
	isFlood := e.Novelty != Unknown && b.Count >= floodFrom
	e.StandsOut = (e.Recurs || e.PrecedesExit) && (e.SoundsBad || isFlood) && !h.isOnHealthyNodes
	if c.Onset == 0 { // every restart leaves an error or two, and many warnings
		isSerious := e.SoundsBad && (e.Novelty != Unknown || e.reportsFailure())
		e.StandsOut = e.StandsOut && (e.IsCrash || isSerious && e.Recurs && e.persists())
	}
	return e, true
}

// persists reports whether the latest entries have followed each other for longer than a restart takes.
func (r *Row) persists() bool {
	first := len(r.Bursts) - 1
	for first > 0 && r.Bursts[first].First-r.Bursts[first-1].Last <= RunPause {
		first--
	}
	return r.IsUndated || r.last()-r.Bursts[first].First >= minute
}

// exitsAfter reports whether a process has exited, or its log has ended, soon after a time. A server needs that long to shut down, and
// then Lead to be fenced.
func (c *comparison) exitsAfter(d *Digest, at int64) bool {
	const shutdown = 30 * second
	follows := func(exit int64) bool { return at <= exit && exit-at <= Lead }
	mayHaveExited := len(c.Nodes) == 0 || d.Node == kafka.NoNode || slices.Contains(c.Nodes, d.Node)
	return mayHaveExited && (d.Covered.Last-at <= shutdown || slices.ContainsFunc(c.Exits, follows))
}

const (
	// ownBonus is for a template of a node with the problem, and healthyPenalty for one that the other nodes have too.
	ownBonus, healthyPenalty = 15, 25
	// floodFrom is the number of entries from which they stand out whatever they say.
	floodFrom = 200
)

// score weighs when the entries occurred about as much as how they sound.
func (e *Evidence) score() int {
	score := e.Bias + min(bits.Len64(uint64(e.Occurrences.Count)), 8)
	lasts, isRepeated := e.Recurs || e.PrecedesExit, e.Occurrences.Last-e.Occurrences.First >= 10*second
	for _, merit := range []struct {
		has    bool
		points int
	}{
		{e.Novelty == New, 15}, {e.Novelty == Unknown, 10}, {e.BeganWithProblem, 15},
		{lasts || isRepeated, 10}, {lasts, 10},
		{e.SoundsBad, 20}, {e.Level >= logline.Warn || e.IsCrash, 4}, {e.Level >= logline.Error || e.IsCrash, 4}, {e.Root != "", 6}, {e.IsCrash, 15},
	} {
		if merit.has {
			score += merit.points
		}
	}
	return score
}

// refusalWords are like logentry.BadWords, for what servers log at INFO.
var refusalWords = bytes.Fields([]byte("denied reject expired exceed notauthorized unauthorized forbidden corrupt"))

// zeroCount matches a summary's count of zero, as in "90 sent, 0 failed".
var zeroCount = regexp.MustCompile(`(?:^|[,;:(]|with|and) *0 +[a-z]+`)

func (r *Row) soundsBad() bool { return r.Level >= logline.Warn || r.reportsFailure() }

func (r *Row) reportsFailure() bool {
	if r.Level >= logline.Error || r.Root != "" || r.IsCrash {
		return true
	}
	folded := logentry.AppendFolded(nil, zeroCount.ReplaceAll([]byte(r.Line), nil))
	return logentry.Affirms(folded, logentry.BadWords) || logentry.Affirms(folded, logentry.LossWords) || logentry.Affirms(folded, refusalWords)
}
