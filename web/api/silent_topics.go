package api

import (
	"strings"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// SilentTopics describes the topics of a group that receive no messages. It is no problem of the group.
type SilentTopics struct {
	// Topics is sorted. It lists all of the group's topics if [SilentTopics.IsAll] is true, and otherwise those with a finding.
	Topics []string `json:"topics"`
	// IsAll is true if the group has no lag and all its topics are silent, so that it has nothing to consume.
	IsAll bool `json:"isAll,omitempty"`
	// Summary names the topics and the time, as a clause. Its wording may change.
	Summary string `json:"summary"`
	// Reported is the topic with the most severe finding, if there is one.
	Reported string `json:"reported,omitempty"`
	// Why gives the cause of that finding, if it is known. Its wording may change.
	Why string `json:"why,omitempty"`
}

// idleReason returns a phrase that follows the word idle, or "" if the topics do not explain it.
func (d *Diagnosis) idleReason() string {
	if d.SilentTopics == nil || !d.SilentTopics.IsAll {
		return ""
	}
	return " because " + humanize.Escape(d.SilentTopics.Summary)
}

// describeSilentTopics adds the finding about a silent topic to the answer for a group without a problem. s may be nil.
func (a *Answer) describeSilentTopics(s *SilentTopics, isIdle bool) {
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
