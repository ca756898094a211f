package alerts

import (
	"slices"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/cohort"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file sends one alert per team for the groups whose problems began together. It is the alert of one of those groups, so it is
// stored, handed over and resolved like any other.

// minRemaining is the number of groups for which a cohort's alert keeps firing. Once fewer remain, they have problems of their own.
const minRemaining = 10

// onset describes the leading problem of a group for its claim.
type onset struct {
	api.Cohort
	isAbridged bool
}

func onsetOf(d *incident.Observation, s *incident.Symptom) onset {
	return onset{diagnose.Kind(s.Kind).Onset(diagnose.Severity(s.Severity), s.Since, s.SinceIsBound), d.IsAbridged}
}

// countBystander adds a claim for a problem that is not severe enough to be sent. The groups of a cohort do not all turn critical at the
// same time, and the first of them must not be taken for single failures.
func (o *Observation) countBystander(d *incident.Observation, s *incident.Symptom) {
	if began := onsetOf(d, s); began.Groups > 0 && s.IsProblem() && s.ExplainedBy == nil {
		o.bystanders = append(o.bystanders, claim{
			Group: d.Group, Kind: s.Kind, Severity: s.Severity, Audience: audienceOf(o.cluster, o.GroupRules().For(d.Group).Labels),
			Onset: began.Cohort, IsBystander: true,
		})
	}
}

// rejoinCohort keeps a firing alert in the cohort that it was sent for. As groups recover, gaps open between the onsets of the rest.
func (c *claim) rejoinCohort(sent *api.Cohort) {
	if sent != nil && sent.From <= c.Onset.From && c.Onset.From <= sent.Until {
		c.HasSentCohort, c.Onset.From, c.Onset.Until = true, sent.From, sent.Until
	}
}

// outlivedClaims returns a claim for each firing alert of a cohort whose own group no longer has an active alert.
func (o *Observation) outlivedClaims(firing map[notify.Key]bool) (all []claim) {
	for key := range firing {
		a := o.Sender.FiringAlert(key)
		if a.Cohort == nil || key.Cluster != o.cluster || !o.selects(key.Group) {
			continue
		}
		_, owns := o.ownsPartitionOf(key.Group)
		if !owns || slices.ContainsFunc(o.Active, func(active notify.Alert) bool { return active.Key == key }) {
			continue
		}
		a.Answer, a.Outcome, a.Place, a.Confidence, a.Explain = nil, "", "", "", "kraftside status"
		all = append(all, claim{
			Group: a.Group, Kind: a.Kind, Severity: a.Severity, Audience: audienceOf(a.Cluster, a.Labels),
			Onset: api.Cohort{From: a.Cohort.From, Until: a.Cohort.Until}, Due: true, Firing: true, HasSentCohort: true,
			alert: &a, isOutlived: true,
		})
	}
	return all
}

// findCohorts sets the cohort of the claims that belong to one.
func findCohorts(all []claim) {
	var dated []*claim
	for i := range all {
		if all[i].Onset.From != 0 {
			dated = append(dated, &all[i])
		}
	}
	for members, total := range cohort.Split(dated, func(c *claim) api.Cohort { return c.Onset }) {
		wasSent := slices.ContainsFunc(members, func(c *claim) bool { return c.HasSentCohort })
		if total.Groups >= cohort.MinGroups || wasSent && total.Groups >= minRemaining {
			for _, c := range members {
				c.cohort = &total
			}
			escalateFiring(members)
		}
	}
}

// escalateFiring raises one firing alert per team to the highest severity that is due in a cohort. Otherwise the group that turns critical
// first would page, and the alert that has been firing as a warning would page again.
func escalateFiring(members []*claim) {
	firing, due := make(map[string]*claim), make(map[string]*claim)
	for _, c := range members {
		best := due
		if c.Firing {
			best = firing
		}
		if other := best[c.Audience]; (c.Firing || c.Due) && (other == nil || byPrecedence(*c, *other) < 0) {
			best[c.Audience] = c
		}
	}
	for audience, c := range firing {
		if worst := due[audience]; c.alert != nil && worst != nil && bySeverity(worst, c) < 0 {
			c.Severity, c.alert.Severity = worst.Severity, worst.Severity
		}
	}
}

// describeCohort makes the alert of a set's first claim lead with the size of the outage. others lists the set's other groups.
func describeCohort(lead *claim, others []string) {
	const maxNamed = 2 // more names would displace the cause
	a, names := lead.alert, humanize.And(humanize.Names(others[:min(len(others), maxNamed)]))
	if lead.isOutlived {
		a.Answer.Add(shortanswer.Remark, shortanswer.Essential, a.Cohort.Summary)
		a.Others = " Those that still have a problem include " + names + "."
		return
	}
	a.Cohort, a.Others = lead.cohort, " The others include "+names+"."
	introduce(a)
}

// introduce puts the summary of an alert's cohort before its answer.
func introduce(a *notify.Alert) {
	var opening shortanswer.Parts
	opening.Add(shortanswer.What, shortanswer.Essential, a.Cohort.Summary+" For example:")
	a.Answer = slices.Concat(opening, a.Answer)
}
