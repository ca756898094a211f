package describe

import (
	"strings"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// idleReason returns a phrase that follows the word idle, or "" if the topics do not explain it.
func idleReason(d *api.Diagnosis) string {
	if d.SilentTopics == nil || !d.SilentTopics.IsAll {
		return ""
	}
	return " because " + humanize.Escape(d.SilentTopics.Summary)
}

// describeSilentTopics adds the finding about a silent topic to the answer for a group without a problem. s may be nil.
func describeSilentTopics(a *api.Answer, s *api.SilentTopics, isIdle bool) {
	if s == nil || s.Reported == "" || s.Summary == "" {
		return
	}
	command := "kraftside explain " + subject.OfTopic(s.Reported).Arguments()
	if isIdle && s.IsAll {
		a.Why, a.Next, a.Command = humanize.Escape(s.Why), "Look at the topic's producers, not at this group:", command
		return
	}
	a.Also = append(a.Also, humanize.Escape(strings.ToUpper(s.Summary[:1])+s.Summary[1:])+". See "+command+".")
}
