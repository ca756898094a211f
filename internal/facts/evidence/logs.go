package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// maxLogger limits the length of a logger's name.
const maxLogger = 60

// OfLogs returns the rows for the best of some ranked log lines. The first that stands out comes first, and can lead. Without withText, they
// have no text from the logs except the classes of exceptions.
func OfLogs(ranked []logdigest.Evidence, withText bool) (rows []Row) {
	// An error that is already over says less than what followed it, however it ranks.
	lead := slices.IndexFunc(ranked, func(e logdigest.Evidence) bool { return e.StandsOut })
	if lead >= 0 {
		rows = append(rows, OfLog(&ranked[lead], withText).LeadingIf(true))
	}
	for i := 0; i < len(ranked) && len(rows) < maxOfKind; i++ {
		if e := &ranked[i]; i != lead && (e.SoundsBad || e.Recurs) {
			rows = append(rows, OfLog(e, withText))
		}
	}
	return rows
}

// OfLog returns the row for one ranked log line.
func OfLog(e *logdigest.Evidence, withText bool) Row {
	// This puts a new error that began with the problem next to a setting that changed then.
	const base, best = 20, 95
	r := Row{ID: idOf(Log, 0, fmt.Sprint(e.Hash)), Kind: Log, Text: describeLog(e, withText), Score: min(base+e.Score*2/3, best)}
	if e.IsUndated {
		r.Text += "."
	} else {
		r.At, r.Last = api.Time(e.Occurrences.First), api.Time(e.Occurrences.Last)
	}
	if !withText {
		return r
	}
	line, root := logentry.Quote(e.Line), logentry.Quote(e.Root)
	for _, text := range []string{line, root} {
		if isRepeated := len(r.UntrustedText) > 0 && strings.Contains(line, text); text != "" && !isRepeated {
			r.UntrustedText = append(r.UntrustedText, humanize.Escape(text))
		}
	}
	return r
}

// describeLog says who has logged a line, and how often. Of the line itself, it has only the logger and the exception's class.
func describeLog(e *logdigest.Evidence, withLogger bool) string {
	article, noun := "an ", "entry"
	switch {
	case e.Level >= logline.Error || e.IsCrash:
		noun = "error"
	case e.Level == logline.Warn:
		article, noun = "a ", "warning"
	}
	if e.Novelty == logdigest.New {
		article = "a new "
	}
	text := describeSources(e.Sources) + " logged " + article + noun
	if e.Leader != kafka.NoNode {
		text += fmt.Sprint(" about broker ", e.Leader)
	}
	names := []string{"", secrets.ExceptionClass(logentry.Clean(e.Root))}
	if withLogger { // it may be a part of the message
		names[0] = shortLogger(humanize.Escape(logentry.Shorten(logentry.Clean(e.Logger), maxLogger)))
	}
	if names = slices.DeleteFunc(names, func(name string) bool { return name == "" }); len(names) > 0 {
		text += " (" + strings.Join(names, ", ") + ")"
	}
	switch count := e.Occurrences.Count; {
	case e.Novelty == logdigest.Surged:
		return text + " far more often than usual, " + humanize.Count(count, "time") + " from then on"
	case count == 1:
		return text
	case e.IsUndated:
		return text + " " + humanize.Count(count, "time")
	default:
		return text + fmt.Sprint(", the first of ", count)
	}
}

// shortLogger keeps a chat client from turning a forged name into a link. Kafka's named loggers end with a word that is no top-level domain.
func shortLogger(name string) string {
	if strings.HasSuffix(name, ".logger") {
		return name
	}
	return name[strings.LastIndexByte(name, '.')+1:]
}

func describeSources(sources []*logdigest.Digest) string {
	const maxNamed = 2
	var names, ids []string
	for _, d := range slices.SortedStableFunc(slices.Values(sources), func(a, b *logdigest.Digest) int { return cmp.Compare(a.Node, b.Node) }) {
		names = append(names, d.Name)
		if id, isBroker := strings.CutPrefix(d.Name, "broker "); isBroker {
			ids = append(ids, id)
		}
	}
	if len(ids) > 1 && len(ids) == len(names) {
		return "brokers " + humanize.And(humanize.Limit(ids, maxNamed))
	}
	return humanize.And(humanize.Limit(names, maxNamed))
}

// Mentions reports whether a text has a name as a whole word, or a partition of it.
func Mentions(text, name string) bool {
	isInName := func(r rune) bool {
		return r >= 0x80 || logentry.IsAlphanumeric(byte(r)) || strings.ContainsRune("._-", r)
	}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !isInName(r) }) {
		rest, hasName := strings.CutPrefix(strings.TrimSuffix(word, "."), name)
		if hasName && (rest == "" || rest[0] == '-' && strings.Trim(rest[1:], "0123456789") == "") {
			return true
		}
	}
	return false
}
