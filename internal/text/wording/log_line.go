package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// LogLine returns a sentence that says who has logged a line, how often and since when. at words a time, as in "at 03:04:05" or "2 min ago".
// Of the line itself, it has only the logger and the exception's class, so a notification may have it.
func LogLine(l *api.LogLine, at func(int64) string) string {
	text := describeSources(l.Sources) + " logged "
	switch noun := cmp.Or(l.Level, "entry"); {
	case l.Novelty == "new":
		text += "a new " + noun
	case noun == "warning":
		text += "a warning"
	default:
		text += "an " + noun
	}
	if l.Leader != nil {
		text += fmt.Sprint(" about broker ", *l.Leader)
	}
	if names := slices.DeleteFunc([]string{shortLogger(l.Logger), l.Exception}, func(name string) bool { return name == "" }); len(names) > 0 {
		text += " (" + strings.Join(names, ", ") + ")"
	}
	if l.Count > 1 {
		text += " " + humanize.Count(l.Count, "time")
	}
	if l.Novelty == "surged" {
		text += ", which is far more often than usual"
	}
	switch {
	case l.Since == 0:
	case l.Last-l.Since < 2000 && l.Novelty != "surged":
		text += " " + at(int64(l.Since))
	case l.Recurs:
		text += ", first " + at(int64(l.Since))
	default:
		text += ", first " + at(int64(l.Since)) + " and last " + at(int64(l.Last))
	}
	return text + "."
}

// shortLogger keeps a chat client from turning a forged name into a link. Kafka's named loggers end with a word that is no top-level domain.
func shortLogger(name string) string {
	if strings.HasSuffix(name, ".logger") {
		return name
	}
	return name[strings.LastIndexByte(name, '.')+1:]
}

func describeSources(sources []string) string {
	var ids []string
	for _, source := range sources {
		if id, isBroker := strings.CutPrefix(source, "broker "); isBroker {
			ids = append(ids, id)
		}
	}
	if len(ids) > 1 && len(ids) == len(sources) {
		return "brokers " + humanize.And(humanize.Limit(ids, 2))
	}
	return humanize.And(humanize.Limit(sources, 2))
}
