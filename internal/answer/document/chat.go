package document

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/web/api"
)

// Paragraphs renders parts as plain paragraphs, for a chat message. A command is a paragraph of its own, so that it can be copied.
func Paragraphs(parts []api.Part) (all []string) {
	for _, p := range parts {
		if len(p.Paragraphs) > 0 {
			all = append(all, cmp.Or(p.Caption, p.Label)+": "+strings.Join(p.Paragraphs, " "))
		}
		all = slices.Concat(all, p.Quotes, nonEmpty([]string{p.Command}))
	}
	return all
}
