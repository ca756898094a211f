package answer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Status is the output of `status`.
type Status struct {
	// State is as in Cluster.Health.
	State string `json:"state"`
	*api.Status
	// Committed is as in Scope.
	Committed *bool `json:"committed,omitempty"`
	// EndedIncidents lists the critical incidents of groups that ended in the last hour, latest start first.
	EndedIncidents []api.Incident `json:"endedIncidents,omitempty"`
	// EndedClusterIncidents is the same for brokers and the cluster.
	EndedClusterIncidents []api.Incident `json:"endedClusterIncidents,omitempty"`
	// LastKnownIncidents lists the open incidents of groups that no sidecar can diagnose now, because its data is not current.
	LastKnownIncidents []api.Incident `json:"lastKnownIncidents,omitempty"`
	// OneShot is set if the command read the cluster itself, so that there is no sidecar to describe.
	OneShot bool `json:"-"`
}

// NewStatus wraps s for printing. files is true if s was read from log files instead of from sidecars.
func NewStatus(s *api.Status, files bool) *Status {
	a := &Status{Status: s}
	if s.Missing == nil {
		s.Missing = []api.Missing{}
	}
	if files {
		a.Committed = new(bool)
	}
	a.State = a.Overview("").Health
	return a
}

// Lacking implements Qualified. It returns an error if the status is incomplete.
func (a *Status) Lacking() error {
	err := a.scope().Lacking()
	if len(a.Quarantined) > 0 {
		err = errors.Join(err, cli.Errorf(cli.Incomplete, "incomplete: quarantined after an internal error: %s",
			humanize.Escape(strings.Join(a.Quarantined, ", "))))
	}
	return err
}

// Warn implements Qualified. If an outage is why the data is not current, the outage must be the first thing that the user reads.
func (a *Status) Warn(t *display.Text) {
	if !isBlinding(a.Findings) || t.Wide {
		a.scope().Warn(t)
	}
}

// isBlinding reports whether the first of some findings about the cluster explains why the metadata is not current.
func isBlinding(all []api.Finding) bool {
	if len(all) == 0 || all[0].Severity != "critical" {
		return false
	}
	kind := all[0].Kind
	if cause := all[0].ExplainedBy; cause != nil {
		kind = cause.Kind
	}
	return diagnose.Kind(kind).IsFirsthand()
}

func (a *Status) scope() *Scope {
	return &Scope{Missing: a.Missing, NotCurrent: a.NotCurrent}
}

// borrowed reports whether the queried sidecar is not ready, and a peer described the cluster instead.
func (a *Status) borrowed() bool {
	isPolling := a.Metadata.Polled != nil && a.Metadata.Problem == nil
	return !a.Ready && !isPolling && a.MetadataFrom != nil
}

// unread reports whether the queried sidecar knows nothing about the cluster.
func (a *Status) unread() bool {
	return a.Metadata.Offset == nil || a.Health == nil && withoutMetadata(a.NotCurrent)
}

// Text prints what is broken, in the cluster, the groups and kraftside itself, or else one line that says that nothing is.
// Recent activity and the background follow.
func (a *Status) Text(t *display.Text) {
	paragraph(t)
	before := len(t.Bytes())
	var reported []api.GroupFinding
	if a.leadsWithCluster() {
		a.faults(t)
		reported = a.attention(t)
	} else {
		reported = a.attention(t)
		a.faults(t)
	}
	isBlinded := isBlinding(a.Findings) && len(a.NotCurrent) > 0 && !t.Wide
	if isBlinded {
		paragraph(t)
		t.Sentence("", "The rest is the last known state"+fromText(t, a.NotCurrent)+".", 2)
	}
	a.lastKnown(t)
	if a.hasSidecars() && !isBlinded {
		a.reasons(t)
		a.rollout(t)
	}
	if len(t.Bytes()) == before {
		a.calm(t)
	}
	if !isBlinded { // the brokers that they call running may be down
		a.cautions(t)
	}
	a.ignored(t)
	a.open(t)
	a.lagging(t, reported)
	a.recentlyEnded(t)
	a.busiest(t)
	a.recent(t)
	a.background(t)
}

// leadsWithCluster reports whether a problem of the cluster is at least as severe as every group's own.
func (a *Status) leadsWithCluster() bool {
	own, _ := a.ownProblems()
	hasCriticalGroup := own != nil && len(own.Groups) > 0 && own.Groups[0].Severity == "critical"
	return len(a.Findings) > 0 && (a.Findings[0].Severity == "critical" || !hasCriticalGroup)
}

// paragraph adds a blank line, unless the text is empty or already ends with one.
func paragraph(t *display.Text) {
	if b := t.Bytes(); len(b) > 0 && !bytes.HasSuffix(b, []byte("\n\n")) {
		t.Printf("\n")
	}
}

// calm prints the headline of a status that shows no problem. Data that is not current has a warning instead.
func (a *Status) calm(t *display.Text) {
	switch {
	case len(a.scope().NotCurrent) > 0:
	case a.Lacking() != nil:
		t.Sentence("", t.Yellow("INCOMPLETE")+"  no problem found in the known groups, but others may exist", 2)
	case a.doubt() != "":
		t.Sentence("", t.Yellow("UNKNOWN")+"  "+a.calmText(), 2)
	default:
		document.PrintHeadline(t, api.NoProblemSeen, a.calmText())
	}
}

// doubt returns why a complete status may have missed a problem, or "". The exit code ignores that, because a team may be meant
// to see only its own topics and groups.
func (a *Status) doubt() string {
	switch {
	case a.Access != nil && len(a.Access.Hidden) > 0:
		return "ACLs may hide " + humanize.Escape(humanize.And(a.Access.Hidden))
	case merge.TotalCounts(a.Status).Groups == 0:
		return ""
	case a.Lag == nil: // a stall shows only in the lag
		return "consumer lag is not known"
	case a.Lag.Incomplete > 0:
		return "the consumer lag of " + humanize.Count(a.Lag.Incomplete, "group") + " is not known"
	}
	if at := slices.IndexFunc(a.Lag.Worst, mayBeStalled); at >= 0 {
		return "it is not known yet whether " + humanize.Name(a.Lag.Worst[at].Group) + " is making progress"
	}
	return ""
}

// mayBeStalled reports whether a group's consumption rate is unknown, as in a one-shot query, while its lag may exceed a minute.
// The rule for the finding "behind" reports such a group's progress as not checked.
func mayBeStalled(g api.LaggingGroup) bool {
	isUnrated := g.State == lag.Behind.String() && g.ReadRate == 0
	mayBeOld := g.MaxAgeMs == nil || *g.MaxAgeMs >= time.Minute.Milliseconds()
	return isUnrated && mayBeOld && !g.Dormant
}

// calmText summarizes a complete status that shows no problem.
func (a *Status) calmText() string {
	groups := humanize.Count(merge.TotalCounts(a.Status).Groups, "group")
	if doubt := a.doubt(); doubt != "" {
		return "no problem found in " + groups + ", but " + doubt
	}
	return "checked the cluster and " + groups
}

// background describes the cluster and counts its groups. kraftside's own state needs -o wide, unless it is in doubt.
func (a *Status) background(t *display.Text) {
	paragraph(t)
	a.cluster(t)
	rows := slices.Concat(a.groupRows(t), a.lagRows(t))
	if t.Wide || a.Health != nil && quorumText(a.Health.Quorum) != "" {
		rows = append(rows, voterLagRows(a.Health, t.Wide)...)
	}
	if a.hasSidecars() {
		rows = append(rows, []string{a.instancesLabel(), a.answering(t)})
	}
	if isCalm := len(a.Findings) == 0 && a.Attention == nil; a.Risks > 0 && (isCalm || t.Wide) { // they can wait until the problems are solved
		rows = append(rows, []string{"risks", fmt.Sprintf("%d; to list them, run kraftside risks", a.Risks)})
	}
	if a.NoReceiver {
		rows = append(rows, []string{"alerts", t.Yellow("no receiver, so none are sent") + "; see kraftside help notifications"})
	}
	detailed := t.Wide || a.isImpaired()
	if detailed || a.Committed != nil { // the reader needs to know where files end
		rows = append(rows, a.logRows(t)...)
	}
	t.Fit("", rows)
	if detailed && a.hasSidecars() {
		paragraph(t)
		t.Fit("", a.sidecars(t))
	}
	if a.Access != nil && (t.Wide || a.Access.Level != "full" || len(a.Access.Missing) > 0) {
		paragraph(t)
		accessText(t, a.Access)
	}
}

func (a *Status) cluster(t *display.Text) {
	name := "cluster " + optional(a.ClusterID)
	if a.Cluster != nil {
		name = t.Bold(humanize.Name(*a.Cluster)) + "   " + name
	}
	if a.unread() {
		state := "metadata not known yet"
		if a.Committed != nil { // files
			state = "no metadata log"
		}
		t.Printf("%s   %s\n", name, t.Yellow(state))
		return
	}
	mode := "metadata version " + a.metadataVersion()
	if a.Access != nil && a.Access.ZooKeeper {
		mode = "ZooKeeper mode"
	}
	t.Fit("", [][]string{{name, mode + "   " + humanize.Count(a.Kafka.Brokers, "broker")}})
}

// metadataVersion formats the cluster's finalized metadata.version and, after a Kafka upgrade, the version to which it
// can be raised.
func (a *Status) metadataVersion() string {
	text := optional(a.Kafka.MetadataVersion)
	if h := a.Health; h != nil && a.Kafka.MetadataVersion != nil && h.MetadataVersion.Supported != nil &&
		*h.MetadataVersion.Supported != text {
		text += " (all nodes support " + *h.MetadataVersion.Supported + ")"
	}
	return text
}

// open prints the rebalances in progress, with their durations and the members that they are waiting for.
func (a *Status) open(t *display.Text) {
	if len(a.OpenRebalances) == 0 {
		return
	}
	paragraph(t)
	t.Printf("%s\n", t.Yellow(humanize.Plural(len(a.OpenRebalances), "rebalance in progress", "rebalances in progress")))
	var rows [][]string
	for i := range a.OpenRebalances[:min(len(a.OpenRebalances), humanize.MaxListed)] {
		r := &a.OpenRebalances[i]
		row := []string{t.Bold(humanize.Name(r.Group)), "-", waitedText(r)}
		if elapsed := t.Elapsed(int64(r.StartedAt)); elapsed != "" {
			row[1] = "for " + elapsed
		}
		if t.Wide {
			row = slices.Insert(row, 1, fmt.Sprintf("epoch %d", r.Epoch))
		}
		rows = append(rows, row)
	}
	t.Fit("  ", rows)
	if more := len(a.OpenRebalances) - humanize.MaxListed; more > 0 {
		t.Printf("  and %d more\n", more)
	}
}

// waitedText names the first member that a rebalance is waiting for.
func waitedText(r *api.OpenRebalance) string {
	if len(r.WaitedFor) == 0 {
		return "waiting for a target assignment"
	}
	w := &r.WaitedFor[0]
	text := "waiting for " + humanize.Name(w.MemberID)
	if strings.Trim(w.ClientHost, "/") != "" {
		text += " (host " + humanize.Host(w.ClientHost) + ")"
	}
	if w.Partitions != nil {
		text += " to revoke " + humanize.Partitions(*w.Partitions)
	}
	if more := len(r.WaitedFor) - 1; more > 0 {
		text += fmt.Sprintf(" and for %s", humanize.Count(more, "other"))
	}
	return text + fmt.Sprintf("; %d of %d members have finished", r.Done, r.Members)
}

// busiest prints the groups that rebalanced most often.
func (a *Status) busiest(t *display.Text) {
	if len(a.Busiest) == 0 {
		return
	}
	paragraph(t)
	t.Printf("most rebalances %s\n", t.InTheLast("15 minutes"))
	var rows [][]string
	for _, g := range a.Busiest[:min(len(a.Busiest), humanize.MaxListed)] {
		rows = append(rows, []string{t.Bold(humanize.Name(g.Group)), g.Type, fmt.Sprint(g.Bumps)})
	}
	t.Fit("  ", rows)
}

// lastKnown prints the problems of groups that cannot be diagnosed now, because the data is not current.
func (a *Status) lastKnown(t *display.Text) {
	var rows [][]string
	for at := range min(len(a.LastKnownIncidents), humanize.MaxListed) {
		i := &a.LastKnownIncidents[at]
		seen := "since " + t.Minute(int64(i.Start)) + ", last seen " + t.Ago(int64(i.LastSeen))
		rows = append(rows, []string{humanize.Name(i.Finding.Severity), t.Bold(subject.OfIncident(i).String()), kindText(i.Finding.Kind), seen})
	}
	if rows == nil {
		return
	}
	paragraph(t)
	t.Printf("%s\n", t.Yellow(humanize.Count(len(a.LastKnownIncidents), "last known problem")))
	t.Fit("  ", rows)
}

// recentlyEnded prints the critical incidents that ended in the last hour, latest start first.
func (a *Status) recentlyEnded(t *display.Text) {
	const maxEnded = 3
	all := merge.WithoutEffects(slices.Concat(a.EndedClusterIncidents, a.EndedIncidents))
	if len(all) == 0 {
		return
	}
	paragraph(t)
	t.Printf("%s ended %s\n", humanize.Count(len(all), "critical incident"), t.InTheLast("hour"))
	var rows [][]string
	for at := range min(len(all), maxEnded) {
		i := &all[at]
		ended := "ended at " + t.Minute(int64(*i.End))
		if i.EndIsBound {
			ended += " or earlier"
		}
		rows = append(rows, []string{t.Bold(subject.OfIncident(i).String()), kindText(i.Finding.Kind), ended + describe.Ending(i)})
	}
	t.Fit("  ", rows)
	if more := len(all) - maxEnded; more > 0 {
		t.Printf("  and %d more; to list them, run kraftside incidents\n", more)
	}
}

// recent prints the latest metadata changes, each with the number of groups that it caused to rebalance. Changes that are
// more than an hour old need -o wide.
func (a *Status) recent(t *display.Text) {
	hourAgo := api.Time(cmp.Or(t.End, t.Now).Add(-time.Hour).UnixMilli())
	var rows [][]string
	for i := range a.RecentChanges {
		c := &a.RecentChanges[i]
		if c.Timestamp < hourAgo && !t.Wide {
			continue
		}
		text := humanize.Escape(c.Summary)
		if c.MoreSummary != "" {
			text += "; " + humanize.Escape(c.MoreSummary)
		}
		if more := c.More - c.MoreSummarized; more > 0 {
			text += ", and " + humanize.Count(more, "more change")
		}
		if c.Burst != nil {
			text = describeBurst(c)
		}
		if c.Groups > 0 {
			text += "; " + t.Yellow("triggered rebalances in "+humanize.Count(c.Groups, "group"))
		}
		row := []string{t.Second(int64(c.Timestamp)), text}
		if t.Wide && c.Polled != nil {
			row = append(row, t.Dim(polledText(t, c.Polled)))
		} else if t.Wide {
			row = append(row, t.Dim(fmt.Sprintf("metadata %d", c.Offset)))
		}
		rows = append(rows, row)
	}
	if rows != nil {
		paragraph(t)
		t.Printf("recent metadata changes\n")
		t.Fit("  ", rows)
	}
}

// describeBurst begins with the totals, because a narrow terminal cuts off the end of the line.
func describeBurst(c *api.RecentChange) string {
	text := humanize.Count(c.More+1, "similar change") + " in " + humanize.Millis(int64(max(0, c.Timestamp-c.Burst.Since)))
	if c.Burst.TopicPattern != "" {
		text += ", mostly to " + humanize.Escape(c.Burst.TopicPattern)
	}
	return text + "; the last: " + humanize.Escape(c.Summary)
}
