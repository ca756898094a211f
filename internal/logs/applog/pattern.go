package applog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/web/api"
)

// This file selects and ranks the patterns that a report shows. They are evidence for the reader, and never reach the diagnosis.

// PatternKind says what is notable about some lines.
type PatternKind string

// These are the kinds of patterns. Later releases may add others.
const (
	// NewLine is a template that the baseline lacks.
	NewLine PatternKind = "new"
	// Surged is an earlier template that has become far more frequent.
	Surged PatternKind = "surged"
	// NewStatus is an earlier template with a number from 400 to 599, where the baseline has only a few other such codes.
	NewStatus PatternKind = "newStatus"
	// Jumped is an earlier template with a number that is far larger than any in the baseline.
	Jumped PatternKind = "jumped"
	// Stopped is a template that was regular in the baseline, and has ended although the log continues.
	Stopped PatternKind = "stopped"
	// Start is the log's first line, if it recurs since the onset. Its count estimates the restarts.
	Start PatternKind = "start"
	// BeforeStart is the application's last line before most occurrences of the line that begins a run or an attempt.
	BeforeStart PatternKind = "beforeStart"
	// LastLine is the application's last line in a log that has been silent since the onset, or in a container's earlier run.
	LastLine PatternKind = "last"
	// PerAttempt is a template that has occurred about as often since the onset as a new member has joined.
	PerAttempt PatternKind = "perAttempt"
)

// Pattern stands for lines that differ only in their values.
type Pattern struct {
	Kind PatternKind `json:"kind"`
	// Source is as in Quote. Sources counts the logs that have the template, of which Source is one.
	Source  string `json:"source"`
	Sources int    `json:"sources"`
	Count   int64  `json:"count"`
	// Since and Last are the times of the first and the last line that Count includes. They are absent if the lines have no timestamps.
	Since api.Time `json:"since,omitzero"`
	Last  api.Time `json:"last,omitzero"`
	// HasStopped is set if the log or the time has continued for long after the last line.
	HasStopped bool `json:"stopped,omitempty"`
	// Factor is a lower bound on the ratio of the number that has jumped to the largest in the baseline.
	Factor int64 `json:"factor,omitempty"`
	// Line is one of the lines, without its timestamp and level. It is absent if quotes are disabled.
	Line string `json:"line,omitempty"`
	// IsOfClient is set if a Kafka client seems to have written the lines, or if they describe a rebalance.
	IsOfClient bool `json:"client,omitempty"`
	// FitsProblem is set if the lines began with the problem, or recur with each restart.
	FitsProblem bool `json:"-"`
	// IsQuoted is set if a quote has such a line.
	IsQuoted bool `json:"quoted,omitempty"`
}

// Period is a closed interval of time.
type Period struct {
	From  api.Time `json:"from"`
	Until api.Time `json:"until"`
}

// candidate is a pattern with its text and its rank.
type candidate struct {
	kind PatternKind
	*history
	source      *stream
	occurrences logdigest.Burst
	example     example
	factor      int64
	score       int
}

func (h *history) candidate(kind PatternKind, occurrences logdigest.Burst, score int) candidate {
	return candidate{kind: kind, history: h, source: h.stream, occurrences: occurrences, example: example{line: string(h.Line)}, score: score}
}

// These are the scores of the kinds of patterns. A pattern is worth the default answer from leadScore on.
const (
	statusScore, jumpScore        = 80, 75
	lastWordScore, startScore     = 70, 55
	ordinaryLastWordScore         = 45
	leadScore                     = 40
	stoppedScore, singleScore     = 30, 25
	perAttemptScore               = 20
	waitingBonus                  = 15
	clientPenalty, startupPenalty = 50, 25
)

// These limit the patterns of a report: in all, of one kind, and of Kafka clients.
const maxPatterns, maxOfKind, maxOfClients = 8, 3, 1

// addPatterns completes a report that has its quotes. quoted holds the hashes of their templates.
func (r *Result) addPatterns(report *Report, quoted []uint64) {
	c := r.logs.compare()
	report.Patterns, report.HasTooManyTemplates = []Pattern{}, c.templates.HasForgotten()
	if c.split != 0 {
		report.Baseline = &Period{api.Time(c.covered.First), api.Time(c.split)}
	}
	all := c.candidates()
	slices.SortStableFunc(all, func(a, b candidate) int {
		return cmp.Or(b.score-a.score, cmp.Compare(b.occurrences.Count, a.occurrences.Count), cmp.Compare(a.LastUse, b.LastUse))
	})
	var shown []candidate
	for _, one := range all {
		if len(shown) < maxPatterns && one.addsTo(shown) {
			shown = append(shown, one)
			p := c.patternOf(&one, report.HasText)
			p.IsQuoted = slices.Contains(quoted, one.Hash) && slices.Contains([]PatternKind{NewLine, Surged, PerAttempt, LastLine}, one.kind)
			report.Patterns = append(report.Patterns, p)
		}
	}
	for i := range shown {
		// A quote of the same line also has its exception, and says more than any pattern of a lower rank.
		if isValue := shown[i].kind == NewStatus || shown[i].kind == Jumped; !isValue && slices.Contains(quoted, shown[i].Hash) {
			break
		}
		if c.mayLead(&shown[i], report) {
			report.Lead = &report.Patterns[i]
			break
		}
	}
	if report.Lead != nil && !report.HasProblem {
		report.Concern = max(report.Concern, NewFailures)
	}
}

// addsTo reports whether a list of better candidates has room for another.
func (one *candidate) addsTo(shown []candidate) bool {
	ofKind, ofClients := 0, 0
	for _, other := range shown {
		if other.history == one.history && other.kind != LastLine && one.kind != LastLine || other.example == one.example {
			return false
		}
		if other.kind == one.kind {
			ofKind++
		}
		if other.isChatter && other.kind != Start {
			ofClients++
		}
	}
	return ofKind < maxOfKind && (!one.isChatter || one.kind == Start || ofClients < maxOfClients)
}

// mayLead reports whether a candidate says more than the report's first quote.
func (c *comparison) mayLead(one *candidate, report *Report) bool {
	if !c.hasProblem {
		// A busy server always has some failed requests, which a short baseline may lack.
		const maxLinesPerFailure = 20
		isFrequent := one.occurrences.Pace() <= maxLinesPerFailure*max(1, one.all.Pace())
		isFailure := one.kind == NewStatus && isFrequent || one.kind == NewLine && c.soundsBad(one.history)
		lasts := one.occurrences.Count >= minRepeats && c.continues(one.occurrences)
		isOverlooked := one.Level <= logline.Info && report.Concern < RecentErrors
		return isFailure && lasts && isOverlooked && !one.isChatter
	}
	if len(report.Quotes) == 0 {
		return one.score >= leadScore
	}
	first := &report.Quotes[0]
	return one.score >= startScore && !first.IsLinked && !first.IsCrash && !first.Kind.IsFromApplication()
}

func (c *comparison) patternOf(one *candidate, withText bool) Pattern {
	p := Pattern{
		Kind: one.kind, Source: sourceName(one.source, withText), Count: one.occurrences.Count, Factor: one.factor,
		IsOfClient: one.isChatter,
	}
	p.FitsProblem = one.kind == Start || one.kind == BeforeStart || !one.isUndated && c.beganWithProblem(one.occurrences.First)
	sources := make(map[string]bool)
	for _, t := range one.parts {
		sources[t.stream.file.name+"\n"+t.stream.source] = true
	}
	p.Sources = len(sources)
	if one.kind == LastLine {
		p.Sources = 1
	}
	if !one.isUndated || one.kind == LastLine {
		p.Since, p.Last = api.Time(one.occurrences.First), api.Time(one.occurrences.Last)
		p.HasStopped = one.kind == Stopped || !c.continues(one.occurrences) || c.now-one.occurrences.Last > logdigest.RestartPause
	}
	if withText {
		p.Line = one.example.quote()
	}
	return p
}

// quote keeps the number that matters in view.
func (e example) quote() string {
	if e.number == "" {
		return quote(e.line)
	}
	return quoteThrough(e.line, func(text string) int {
		if at := strings.LastIndex(text, e.number); at >= 0 {
			return at + len(e.number)
		}
		return 0
	})
}
