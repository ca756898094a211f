package logdigest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// These limit the lines of an answer, the sources of a line, and the length of a logger's name.
const maxLines, maxSources, maxLogger = 5, 10, 60

// Lines returns the best evidence in its API form. The first that stands out and fits the problem leads. Without withText, they have no text
// from the logs except the classes of exceptions.
func Lines(ranked []Evidence, withText bool) (all []api.LogLine) {
	// An error that is already over says less than what followed it, however it ranks.
	lead := slices.IndexFunc(ranked, func(e Evidence) bool { return e.StandsOut })
	if lead >= 0 {
		all = append(all, ranked[lead].toAPI(withText))
		all[0].Leads = true
	}
	for i := 0; i < len(ranked) && len(all) < maxLines; i++ {
		if e := &ranked[i]; i != lead && (e.SoundsBad || e.Recurs) {
			all = append(all, e.toAPI(withText))
		}
	}
	return all
}

func (e *Evidence) toAPI(withText bool) api.LogLine {
	l := api.LogLine{
		Novelty: string(e.Novelty), Count: e.Occurrences.Count, Recurs: e.Recurs,
		Exception: secrets.ExceptionClass(logentry.Clean(e.Root)),
	}
	switch {
	case e.Level >= logline.Error || e.IsCrash:
		l.Level = "error"
	case e.Level == logline.Warn:
		l.Level = "warning"
	}
	if !e.IsUndated {
		l.Since, l.Last = api.Time(e.Occurrences.First), api.Time(e.Occurrences.Last)
	}
	if e.Leader != kafka.NoNode {
		l.Leader = new(int32(e.Leader))
	}
	sources := slices.SortedFunc(slices.Values(e.Sources), func(a, b *Digest) int { return cmp.Compare(a.Node, b.Node) })
	for _, d := range sources[:min(len(sources), maxSources)] {
		l.Sources = append(l.Sources, d.Name)
	}
	if !withText {
		return l
	}
	l.Logger = humanize.Escape(logentry.Shorten(logentry.Clean(e.Logger), maxLogger)) // it may be a part of the message
	line, root := logentry.Quote(e.Line), logentry.Quote(e.Root)
	for _, text := range []string{line, root} {
		if isRepeated := len(l.UntrustedText) > 0 && strings.Contains(line, text); text != "" && !isRepeated {
			l.UntrustedText = append(l.UntrustedText, humanize.Escape(text))
		}
	}
	return l
}
