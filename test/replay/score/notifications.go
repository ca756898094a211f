package score

import (
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/web/api"
)

// resolutionDeadline is how long after a group's recovery its incident must have been resolved.
const resolutionDeadline = 2 * time.Minute

// These are the errors that concern notifications. All others are false statements.
const (
	falsePage           = "false page"
	missedPage          = "missed page"
	latePage            = "late page"
	duplicateFiring     = "duplicate firing"
	earlyResolution     = "early resolution"
	missedResolution    = "missed resolution"
	duplicateResolution = "duplicate resolution"
	changedIdentity     = "changed id or kind"
)

// lifecycleErrors lists the errors in the messages of an incident that was notified.
var lifecycleErrors = []string{duplicateFiring, earlyResolution, missedResolution, duplicateResolution, changedIdentity}

// notification is a webhook message. At most one of Group, Broker and Topic is set.
type notification struct {
	at                                time.Time
	ID, Status, Severity, Kind        string
	CurrentKind, Group, Broker, Topic string
	Summary, Place, Evidence, Remedy  string
}

// alsoNames reports whether the message stands for another group too.
func (n notification) alsoNames(group string) bool {
	_, others, _ := strings.Cut(n.Summary, " The same ")
	return slices.Contains(strings.Fields(strings.ReplaceAll(strings.TrimSuffix(others, "."), ",", "")), group)
}

func byTime(a, b notification) int { return a.at.Compare(b.at) }

func (n notification) isFiring() bool { return n.Status == "firing" }

func (n notification) isPage() bool { return n.isFiring() && n.Severity == "critical" }

// isOutsideFault reports whether the group was healthy at the given time, although it has a fault that is repaired.
func (j *judge) isOutsideFault(at time.Time) bool {
	return !j.Recovered.IsZero() && (at.Before(j.Began) || at.After(j.Recovered.Add(j.resolvesWithin())))
}

// checkPages finds the time to page, and false, late and missed pages.
func (j *judge) checkPages() {
	isClusterFault := slices.ContainsFunc(j.Causes, func(term string) bool { return diagnose.Kind(term).IsOutageEffect() })
	for _, n := range slices.SortedStableFunc(slices.Values(slices.Concat(j.notifications, j.mentions)), byTime) {
		concernsGroup := n.Group != "" || isClusterFault
		switch {
		case !n.isPage() || !concernsGroup:
		case !j.Pages && !j.MayPage || n.at.Before(j.Began) || j.isOutsideFault(n.at):
			j.fail(falsePage, "%s, %v after the start", n.Kind, n.at.Sub(j.Started).Round(time.Second))
		case j.timeToPage < 0:
			j.timeToPage = n.at.Sub(j.Began)
		}
	}
	if j.timeToPage > j.deadline() {
		j.fail(latePage, "after %v instead of %v", j.timeToPage.Round(time.Second), j.deadline())
	}
	if lasted := j.Ended.Sub(j.Began); j.Pages && j.timeToPage < 0 && j.observation.samples != nil && lasted >= j.deadline() {
		if j.isDisguised = j.hasDisguise(); !j.isDisguised {
			j.fail(missedPage, "after %v", lasted)
		}
	}
}

// hasDisguise reports whether the recording confirms the truth's Disguise.
func (j *judge) hasDisguise() bool {
	if j.Disguise == RanBriefly {
		return j.Began.Sub(j.Started) < 5*time.Minute
	}
	if j.Disguise != CommitsAnyway || j.group == nil || j.group.Lag == nil {
		return false
	}
	return !slices.ContainsFunc(j.group.Lag.Partitions, func(p api.PartitionLag) bool {
		written, _, isWaiting := j.recording.Written(p.Topic, p.Partition, p.CommittedOffset, j.answeredAt)
		return isWaiting && j.answeredAt.Sub(written) > keepingUp
	})
}

// isLoss reports whether the message is about lost messages, which have an alert of their own.
func (n notification) isLoss() bool { return incident.IsLoss(diagnose.Kind(n.Kind).Problem()) }

// alert returns the group's messages about losses or about other findings, starting with the first firing message after the fault.
func (j *judge) alert(ofLoss bool) (messages []notification) {
	for _, n := range j.notifications {
		isSelected := n.Group != "" && n.Kind != "rebalancePause" && n.isLoss() == ofLoss
		begins := n.isFiring() && !n.at.Before(j.Began) && !j.isOutsideFault(n.at)
		if isSelected && (begins || len(messages) > 0) {
			messages = append(messages, n)
		}
	}
	return messages
}

// checkIncident checks the alert for the fault and the alert for its losses, and that no rebalancePause repeats the fault.
func (j *judge) checkIncident() {
	messages := j.alert(false)
	j.checkAlert(messages)
	j.checkAlert(j.alert(true))
	for _, n := range j.notifications {
		if j.Fault != "" && len(messages) > 0 && n.Kind == "rebalancePause" && n.at.After(messages[0].at) {
			j.fail(duplicateFiring, "%s after %v", n.Kind, n.at.Sub(j.Began).Round(time.Second))
		}
	}
}

// checkAlert checks that a fault sends one firing message per severity and one timely resolution, all with the same ID
// and kind.
func (j *judge) checkAlert(messages []notification) {
	if j.Fault == "" || len(messages) == 0 {
		return
	}
	brokenUntil := j.Repaired
	if brokenUntil.IsZero() && j.Ongoing {
		brokenUntil = j.Asked.Add(Hold)
	}
	if next, hasNext := j.nextStage(); hasNext { // its alert may replace this one
		brokenUntil = next
	}
	first := messages[0]
	var severities []string
	var resolutions []time.Time
	for i, n := range messages {
		after := n.at.Sub(j.Began).Round(time.Second)
		if n.isFiring() && j.isOutsideFault(n.at) { // a false alert, not a part of this incident
			break
		}
		// As docs/notifications.md says, a sidecar that has lost its store repeats the alerts that were firing.
		if i > 0 && messages[i-1].isFiring() && j.wasWiped(messages[i-1].at, n.at) {
			severities = nil
		}
		// The escalation of an alert about a broker or the cluster is a new page, with the kind of its own finding.
		if n.Group == "" && n.isFiring() && n.Severity == "critical" && first.Severity == "warning" {
			first.Kind, first.Severity = n.Kind, n.Severity
		}
		if n.ID != first.ID || n.Kind != first.Kind {
			j.fail(changedIdentity, "%s %s after %v, but first %s %s", n.Kind, n.ID, after, first.Kind, first.ID)
		}
		switch {
		case n.isFiring() && slices.Contains(severities, n.Severity):
			j.fail(duplicateFiring, "%s %s after %v", n.Severity, n.Kind, after)
		case n.isFiring():
			severities = append(severities, n.Severity)
		case n.at.Before(brokenUntil):
			j.fail(earlyResolution, "%s after %v", n.Kind, after)
		default:
			resolutions = append(resolutions, n.at)
		}
	}
	if len(resolutions) > 1 {
		j.fail(duplicateResolution, "%d resolutions", len(resolutions))
	}
	deadline := j.resolvesWithin()
	isDue := !j.Recovered.IsZero() && j.Ended.Sub(j.Recovered) >= deadline
	if isDue && (len(resolutions) == 0 || resolutions[0].Sub(j.Recovered) > deadline) {
		j.fail(missedResolution, "none within %v of the recovery", deadline)
	}
}

// wasWiped reports whether kraftside lost its store between two times.
func (j *judge) wasWiped(from, until time.Time) bool {
	return slices.ContainsFunc(j.sidecarRestarts, func(r SidecarRestart) bool { return r.Wipes && r.At.After(from) && r.At.Before(until) })
}
