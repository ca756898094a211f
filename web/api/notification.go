package api

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
)

// Notification says whether a critical finding has been sent, and otherwise why not.
type Notification struct {
	// State is one of these. Later releases may add states.
	//   - sent: its alert is firing.
	//   - waiting: the problem has not lasted for notify.for yet.
	//   - ignored: a group rule or notify.groups excludes the group, or the event predates the instance.
	//   - merged: another group's alert names the group.
	//   - held: a broker outage may account for the problem.
	//   - limited: a limit on the number of alerts delays it.
	//   - failing: a receiver has not accepted it.
	State string `json:"state"`
	// Summary gives the reason, without a final period. It is absent once the finding has been sent. Its wording may change.
	Summary string `json:"summary,omitempty"`
}

// These are the values of [Notification.State].
const (
	NotificationSent    = "sent"
	NotificationWaiting = "waiting"
	NotificationIgnored = "ignored"
	NotificationMerged  = "merged"
	NotificationHeld    = "held"
	NotificationLimited = "limited"
	NotificationFailing = "failing"
)

// WhyNotSent returns the reason why a finding has not been sent, or "" if it has been, or is not meant to be.
func (f *Finding) WhyNotSent() string {
	if f.Notification == nil {
		return ""
	}
	return humanize.Escape(f.Notification.Summary)
}

// ignoredByRule returns the notification of a finding that would be critical without a group rule, or nil.
func ignoredByRule(f *diagnose.Finding) *Notification {
	if !f.Ignored {
		return nil
	}
	return &Notification{NotificationIgnored, "it would be critical, but a group rule ignores the group"}
}

// NewIgnoredGroups returns the first of v's groups that would be critical if isIgnored were false.
func NewIgnoredGroups(v *pipeline.View, checker *diagnose.Checker, isIgnored func(group string) bool) (ids []string) {
	wouldBeCritical := func(f diagnose.Finding) bool { return f.Ignored }
	unverified, _ := checker.Triage()
	for _, g := range unverified {
		if len(ids) < maxAttention && v.Answers(g) && isIgnored(g.ID) && slices.ContainsFunc(checker.Check(g).Findings, wouldBeCritical) {
			ids = append(ids, g.ID)
		}
	}
	return ids
}
