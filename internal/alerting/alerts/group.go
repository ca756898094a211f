package alerts

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// episodeEnd is the time without a rebalance after which an episode is over. Package rebalance adds a rebalance to a
	// deployment for 2 minutes.
	episodeEnd = 2*minute + 5000
	// pauseLifetime is how long the alert for an episode stays active. Episodes within that time share the alert.
	pauseLifetime = 10 * minute
	// handover is how long, in addition to notify.for, a group's new owner may take to start an alert.
	handover = 2 * time.Minute
	// longestLossWait limits notify.for for lost messages, whose finding does not stay critical for long after the loss.
	longestLossWait = lag.LossQuietPeriod * time.Millisecond / 2

	pauseKind = "rebalancePause"
)

// groupAlerts returns the alerts for a group that this instance owns: at most one per incident or other problem, or else one for its
// pauses.
func (o *Observation) groupAlerts(g *pipeline.Group, d *incident.Observation) (all []notify.Alert) {
	hasProblem := slices.ContainsFunc(d.Symptoms, func(s incident.Symptom) bool { return diagnose.Kind(s.Kind).IsOutageEffect() })
	for i := range d.Symptoms { // most severe first
		s := &d.Symptoms[i]
		open, problem := s.Incident, s.Problem
		isRelated := func(other *incident.Symptom) bool {
			return other.Problem == problem || open != nil && other.Incident == open
		}
		if slices.ContainsFunc(d.Symptoms[:i], func(earlier incident.Symptom) bool { return isRelated(&earlier) }) {
			continue
		}
		firingKind, firstSeen, continuesAlert := o.firingKind(g.ID, s), o.now.UnixMilli(), false
		if open != nil {
			// Without its incident's start, a finding that has no start time would seem to begin with each outage of a rolling restart.
			lead := d.Leading(open)
			s, firstSeen, continuesAlert = cmp.Or(lead, s), open.Start, firingKind != "" && lead != nil
		}
		if continuesAlert {
			o.view.Incidents.SetAlertKind(d.About(), problem, firingKind)
		} else if !o.isSevereEnough(s.Severity) || s.IsRoutine || s.IsAftermath {
			if i == 0 {
				o.countBystander(d, s)
			}
			continue
		}
		hasProblem = hasProblem || continuesAlert || s.IsProblem()
		hasStopped := s.Kind == "noConsumers" && len(o.view.Rebalances(g.ID)) > 0 // a job that never joins may still be running
		mayRecover := !incident.IsLoss(problem)
		switch {
		case firingKind == "" && s.Until > 0 && timeOf(s.Until).Add(o.Config.For).Before(o.Started):
			o.note(d, isRelated, because(api.NotificationIgnored, "the event is older than kraftside's notification state"))
		case s.ExplainedBy != nil:
			o.note(d, isRelated, o.effectNotice(subject.FromAPI(&s.ExplainedBy.Subject)))
		case mayRecover && o.mutes(cmp.Or(s.Since, firstSeen), !hasStopped):
			o.note(d, isRelated, because(api.NotificationHeld, "it began during a broker outage, from which the group may still recover"))
		default:
			all = append(all, o.findingAlert(d, s, open, firingKind))
			o.note(d, isRelated, notice{alert: &all[len(all)-1]})
			if i == 0 { // a cohort counts each group once
				o.onsets[all[0].Key] = onsetOf(d, s)
			}
		}
	}
	// The pauses of a crash loop, for example, are a symptom of a problem that has its own alert.
	if !hasProblem && g.Rebalancing == nil {
		if e := o.costlyEpisode(g.ID); e != nil && o.freshness.IsCurrent(g.Partition) {
			all = append(all, o.pauseAlert(g, e))
		}
	}
	return all
}

// firingKind returns the kind of the firing alert that a symptom belongs to, or "".
func (o *Observation) firingKind(group string, s *incident.Symptom) string {
	problems := []string{s.Problem}
	if s.Incident != nil {
		problems = append([]string{s.Incident.Problem}, s.Incident.Others...)
	}
	for _, problem := range problems {
		if kind := o.firingKinds[groupProblem{group, problem}]; kind != "" {
			return kind
		}
	}
	return ""
}

// findingAlert returns the alert for symptom s. open is its incident, or nil if it has none. firingKind is the
// kind of the problem's firing alert, if it has one.
func (o *Observation) findingAlert(d *incident.Observation, s *incident.Symptom, open *incident.Incident, firingKind string) notify.Alert {
	a := notify.Alert{
		Class: notify.Finding, Cluster: o.cluster, Kind: cmp.Or(firingKind, s.Kind), Group: d.Group,
		CurrentKind: s.Kind, Severity: s.Severity, Confidence: s.Confidence, Labels: o.GroupRules().For(d.Group).Labels,
		Answer: s.Current, Explain: explainGroup(d.Group), Place: s.Place,
		URL: o.link("group", url.Values{"id": {d.Group}}), ManualURL: diagnose.Kind(s.Kind).ManualURL(), Unchecked: d.NumUnchecked,
		// notify.for counts from when the condition became a problem.
		Since: timeOf(s.Since), MinDuration: o.Config.For + time.Duration(s.Grace)*time.Millisecond,
		Pending: time.Duration(s.Pending) * time.Millisecond,
	}
	if incident.IsLoss(s.Problem) {
		a.MaxWait = longestLossWait
	}
	if open != nil {
		a.Incident, a.Kind = open.ID, cmp.Or(firingKind, open.AlertKind, s.Kind)
		a.URL = o.linkToIncident(open)
	}
	if group.PodsMayExplain(diagnose.Kind(s.Kind), s.Cause, rootcause.Place(s.Place)) && o.mayRunInPods(d.Group, a.Labels) {
		a.Explain += " --pods"
		a.ExplainsMore = true
	}
	if s.SharedID != "" {
		o.sharedCauses[a.Key] = s.SharedID
	}
	return a
}

func explainGroup(group string) string { return "kraftside explain " + humanize.ShellWord(group) }

// costlyEpisode returns a group's newest episode that ended recently and paused a partition for too long, or nil.
func (o *Observation) costlyEpisode(group string) *api.Episode {
	now := o.now.UnixMilli()
	oldest, list := max(o.Started.UnixMilli(), now-episodeEnd-pauseLifetime), o.view.Rebalances(group)
	if o.Config.Pause == 0 || len(list) == 0 || max(list[0].StartedAt, list[0].CompletedAt) < oldest {
		return nil
	}
	recorded := *o.view
	recorded.BrokerLog = nil // a line can be forged, so it must not lengthen a pause into a notification
	for _, e := range convert.GroupEpisodes(&recorded, group) {
		if e.CompletedAt == nil || e.Cost == nil || e.Cost.LongestMs <= o.Config.Pause.Milliseconds() {
			continue
		}
		start, end := int64(e.StartedAt), int64(*e.CompletedAt)
		isRecent := oldest <= end && end <= now-episodeEnd
		if isRecent && !o.outages.mayHaveCaused(start) && !o.wasReported(group, start, end) && o.mayHaveWaited(group, start, end) {
			return &e
		}
	}
	return nil
}

// mayHaveWaited reports whether a message may have waited for longer than notify.pause in a period. An episode adds up the pauses of
// a deployment, although the group catches up between them.
func (o *Observation) mayHaveWaited(group string, from, until int64) bool {
	peak, isKnown := lagarchive.PeakAge(o.view.LagArchive.Of(group), from, until)
	return !isKnown || peak > o.Config.Pause.Milliseconds()
}

// wasReported reports whether a period belongs to an incident that had its own alert, or lasted long enough to be named in another
// group's alert.
func (o *Observation) wasReported(group string, from, until int64) bool {
	return slices.ContainsFunc(o.view.Incidents.Of(group), func(i *incident.Incident) bool {
		wasDue := !i.Reconstructed && o.isSevereEnough(i.Peak.Severity) && i.SeenAt-i.Phases[0].At >= o.Config.For.Milliseconds()
		return (i.AlertKind != "" || wasDue) && !incident.IsLoss(i.Problem) && i.Start <= until && from <= i.SeenAt+episodeEnd
	})
}

func (o *Observation) pauseAlert(g *pipeline.Group, e *api.Episode) notify.Alert {
	a := notify.Alert{
		Class: notify.Pause, Cluster: o.cluster, Kind: pauseKind, Group: g.ID,
		Episode: e.Steps[0].ID, Severity: string(diagnose.Warning), Since: timeOf(int64(e.StartedAt)),
		Explain: explainGroup(g.ID), URL: o.link("rebalance", url.Values{"group": {g.ID}, "id": {e.Steps[0].ID}}),
	}
	a.Labels = o.GroupRules().For(g.ID).Labels
	headline := describe.EpisodeHeadline(humanize.Clock{Now: o.now, Zone: time.UTC}, g.ID, e, convert.Group(o.view, g), false)
	a.Answer.Add(shortanswer.Remark, shortanswer.Essential, headline)
	if e.Advice != nil {
		a.Answer.Add(shortanswer.Next, shortanswer.Essential, *e.Advice)
	}
	if e.Confidence != nil {
		a.Confidence = *e.Confidence
	}
	return a
}

// ownsPartitionOf returns a group's __consumer_offsets partition, and reports whether this instance owns it.
func (o *Observation) ownsPartitionOf(group string) (partition int32, owns bool) {
	partition, known := o.view.PartitionOf(group)
	p, followed := o.view.Partition(partition)
	return partition, known && followed && p.Answers
}

func (o *Observation) pauseStatus(a *notify.Alert) notify.Status {
	switch partition, _ := o.ownsPartitionOf(a.Group); {
	case !o.freshness.IsCurrent(partition):
		return notify.Unknown
	case o.costlyEpisode(a.Group) != nil && !o.GroupRules().For(a.Group).Ignore:
		return notify.Continues
	}
	return notify.Ended
}

// findingStatus checks an alert's incident with the group's owner. If the group has moved to a sidecar that cannot take the alert
// over, because their brokers share no offsets partition, the previous owner keeps the alert until the new owner must have started its
// own. An incident that ends in between is then still resolved.
func (o *Observation) findingStatus(ctx context.Context, a *notify.Alert) notify.Status {
	d, isOwn, known := o.diagnose(ctx, a.Group)
	if !known {
		return notify.Unknown
	}
	problem := diagnose.Kind(a.Kind).Problem()
	at := slices.IndexFunc(d.Findings, func(f api.Finding) bool {
		return diagnose.Kind(f.Kind).Problem() == problem && f.Severity != string(diagnose.Info)
	})
	open := slices.IndexFunc(d.OpenIncidents, func(i api.Incident) bool { return i.Problem == problem || slices.Contains(i.OtherProblems, problem) })
	if at >= 0 && !isOwn {
		ownersKind, firstSeen := d.Findings[at].Kind, o.now.UnixMilli()
		if open >= 0 {
			ownersKind, firstSeen = cmp.Or(d.OpenIncidents[open].AlertKind, ownersKind), int64(d.OpenIncidents[open].Start)
		}
		if ownersKind == a.Kind && o.ownerSends(d, &d.Findings[at], firstSeen, a) {
			o.confirmedByOwner[a.Key] = cmp.Or(o.previouslyConfirmed[a.Key], o.now)
			if o.now.Sub(o.confirmedByOwner[a.Key]) >= o.Config.For+handover && !o.isWithheldByPeer(ctx, a) {
				return notify.Transferred
			}
		}
	}
	latest := o.view.Incidents.Latest(a.Group, problem)
	hasEnded := open < 0 && latest != nil && latest.ClosedAt > a.Since.UnixMilli() && a.Incident != ""
	switch {
	case hasEnded && (isOwn || at < 0): // the owner knows whether a remaining warning is only the aftermath
		tell(a, latest)
		return notify.Ended
	case at >= 0, open >= 0 && o.isConfirmed(&d.OpenIncidents[open], isOwn):
		return notify.Continues
	case open >= 0:
		return notify.Unknown
	// No incident decides, because the finding is informational, or the owner has just taken over.
	case slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return f.Kind == cmp.Or(a.CurrentKind, a.Kind) }):
		if o.GroupRules().For(a.Group).Ignore {
			return notify.Ended
		}
		return notify.Continues
	case len(d.UncheckedConditions) > a.Unchecked || hasClusterProblem(d):
		return notify.Unknown
	}
	return notify.Ended
}

// tell makes an alert repeat the story of its incident, because the last finding describes the repair.
func tell(a *notify.Alert, i *incident.Incident) {
	f := &i.Peak
	a.Incident, a.Outcome, a.CurrentKind, a.Confidence, a.Place = i.ID, string(i.Outcome), f.Kind, f.Confidence, f.Place
	ended := convert.Incident(i, time.Time{})
	parts := describe.Parts(&ended.Finding)
	a.Answer, a.Explain, a.ManualURL = slices.Clone(parts.Only(shortanswer.Suspect, shortanswer.Why)), "", diagnose.Kind(f.Kind).ManualURL()
	a.ExplainsMore = false
	a.Answer.Add(shortanswer.What, shortanswer.Essential, describe.Story(&ended)+describePeak(&i.Impact))
	a.Answer.Add(shortanswer.Remark, shortanswer.Essential, describeOutcome(&ended))
	a.Answer.Add(shortanswer.Next, shortanswer.Essential, "For a report, run:")
	a.Answer.Add(shortanswer.Command, shortanswer.Essential, "kraftside report "+i.About().Arguments()+" --incident "+i.ID)
	if a.Cohort != nil {
		a.Others = "" // they may have recovered much earlier, or not yet
		introduce(a)
	}
	a.Word(shortanswer.Absolute)
}

// describeOutcome returns a sentence if an incident has ended without a recovery.
func describeOutcome(i *api.Incident) string {
	switch incident.Outcome(*cmp.Or(i.Outcome, new(string))) {
	case incident.Recovered, "":
		return ""
	case incident.Unknown:
		return "It can no longer be checked, and may continue."
	}
	return "It did not recover" + describe.OutcomeText(i) + "."
}

// describePeak returns the end of a sentence with an incident's worst figures, or "".
func describePeak(i *incident.Impact) string {
	switch {
	case i.Lost > 0:
		return ": at least " + humanize.Count(i.Lost, "message")
	case i.Repeated > 0:
		return ", and repeated at least " + humanize.Count(i.Repeated, "message")
	case i.Groups > 0:
		return ", which affected at least " + humanize.Count(i.Groups, "group")
	case i.Waiting > 0:
		return ", with a peak lag of at least " + humanize.Count(i.Waiting, "message") + " and " + humanize.Seconds(i.TimeLag)
	}
	return ""
}

// isConfirmed reports whether the latest diagnosis showed that an open incident continues.
func (o *Observation) isConfirmed(i *api.Incident, isOwn bool) bool {
	return int64(i.LastSeen) >= o.now.UnixMilli() || !isOwn && i.Ongoing
}

func hasClusterProblem(d *api.Diagnosis) bool {
	return slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return diagnose.Kind(f.Kind).IsOutageEffect() })
}

// ownerSends reports whether the group's owner has the same alert as a in its Active list, given its diagnosis d.
func (o *Observation) ownerSends(d *api.Diagnosis, f *api.Finding, firstSeen int64, a *notify.Alert) bool {
	began := firstSeen
	if f.Since != nil {
		began = int64(*f.Since)
	}
	return f.Severity == a.Severity && !hasClusterProblem(d) && !o.mutes(began, true)
}

// diagnose returns a group's diagnosis, which is empty if the group no longer exists. isOwn reports that this instance
// owns the group.
func (o *Observation) diagnose(ctx context.Context, group string) (d *api.Diagnosis, isOwn, known bool) {
	partition, isOwn := o.ownsPartitionOf(group)
	if !isOwn {
		d, err := o.Diagnosis(ctx, group)
		return cmp.Or(d, new(api.Diagnosis)), false, err == nil
	}
	d = new(api.Diagnosis)
	if g, exists := o.view.Group(group); exists {
		d = convert.Diagnosis(o.checker.Check(g))
	}
	for _, i := range o.view.Incidents.Of(group) {
		if i.IsOpen() {
			d.OpenIncidents = append(d.OpenIncidents, convert.Incident(i, o.now))
		}
	}
	return d, true, o.freshness.IsCurrent(partition)
}
