package logdigest

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
)

// Digest is what one process has logged.
type Digest struct {
	// Name is the name of a file or a pod, or "". Node is the process's ID if it is a Kafka server, and otherwise kafka.NoNode.
	Name string       `json:"-"`
	Node kafka.NodeID `json:"-"`
	// Covered is the period from the first entry to the last.
	Covered Span  `json:"covered"`
	Rows    []Row `json:"rows"`
}

// Row is a template with actual times. Clients can choose its texts, and they are not escaped.
type Row struct {
	Hash     uint64 `json:"hash"`
	Likeness `json:"-"`
	Level    logline.Level `json:"level"`
	Leader   kafka.NodeID  `json:"leader"`
	IsCrash  bool          `json:"isCrash,omitempty"`
	Line     string        `json:"line"`
	Root     string        `json:"root,omitempty"`
	Logger   string        `json:"logger,omitempty"`
	// Bursts holds the occurrences, oldest first, and Surge counts the latest surge.
	Bursts []Burst `json:"bursts"`
	Surge  Burst   `json:"surge,omitzero"`
	// IsUndated is set if the log has no times, and MayBeOlder if earlier occurrences may have been forgotten.
	IsUndated  bool `json:"-"`
	MayBeOlder bool `json:"mayBeOlder,omitempty"`
	// Bias is what a reader that knows more about the line adds to its score.
	Bias int `json:"-"`
}

// Row converts a template, with a function that converts its times.
func (table *Table[T]) Row(t *Template[T], actual func(int64) int64) Row {
	convert := func(b Burst) Burst { return Burst{Span{actual(b.First), actual(b.Last)}, b.Count} }
	r := Row{
		Hash: t.Hash, Likeness: t.Likeness, Level: t.Level, Leader: t.Leader, IsCrash: t.IsCrash,
		Line: string(t.Line), Root: string(t.Root), Logger: string(t.Logger),
		Surge: convert(t.surge.current()), IsUndated: t.Form == logline.Absent, MayBeOlder: table.MayHaveForgotten(t.Hash),
	}
	for _, b := range t.Bursts.All() {
		r.Bursts = append(r.Bursts, convert(b))
	}
	return r
}

const (
	// maxUnusual limits the rows that a sidecar shares, and unusualFor how long before the end of its log they may have ended.
	maxUnusual = 16
	unusualFor = 30 * minute
)

// Unusual returns the rows that could be evidence about a problem that began with them, masked and shortened. The table must have one
// source with actual times.
func (table *Table[T]) Unusual(covered Span, now int64) *Digest {
	var all []Evidence
	for _, t := range table.Templates() {
		isRoutine := t.Level < logline.Warn && t.Bursts.Total() < minRepeats && len(t.Root) == 0 && !t.IsCrash
		if t.Line == nil || isRoutine || t.Bursts.Last() < covered.Last-unusualFor {
			continue
		}
		run, _ := t.Bursts.Run()
		one := &Digest{Covered: covered, Rows: []Row{table.Row(t, func(at int64) int64 { return at })}}
		for _, e := range Rank([]*Digest{one}, Question{Onset: cmp.Or(one.Rows[0].Surge.First, run.First), Until: now}) {
			if e.StandsOut || e.SoundsBad {
				all = append(all, e)
			}
		}
	}
	slices.SortStableFunc(all, byScore)
	d := &Digest{Covered: covered}
	for _, e := range all[:min(len(all), maxUnusual)] {
		r := *e.Row
		r.Line, r.Root, r.Logger = logentry.Quote(r.Line), logentry.Quote(r.Root), logentry.Quote(r.Logger)
		d.Rows = append(d.Rows, r)
	}
	return d
}
