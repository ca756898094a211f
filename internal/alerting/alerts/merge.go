package alerts

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// claimNotice is how long before it is due an alert says so, which gives the other sidecars two evaluations to learn of it.
const claimNotice = 10 * time.Second

// claimHistory is what the observations so far have shown about one alert.
type claimHistory struct {
	firstSeen time.Time
	// coveredAt is when another firing alert last stood for it, and coveredAs the severity of that alert.
	coveredAt time.Time
	coveredAs diagnose.Severity
	coveredBy string // the subject of that alert, as it is printed
	isChosen  bool   // see claim.IsChosen
}

// merge leaves one alert for the groups that have the same cause, belong to one application or form a cohort, and names the others in
// it. An alert that is already firing stays. If a peer does not respond, a message may be repeated but is not lost.
func (o *Observation) merge(ctx context.Context) {
	all := o.ownClaims()
	numOwn := len(all)
	o.Claims.publish(all, o.now)
	if slices.ContainsFunc(all, needsPeers) {
		all = append(all, o.peerClaims(ctx)...)
	}
	findCohorts(all)
	isOver := func(c claim) bool { return c.isOutlived && c.cohort == nil }
	o.Claims.publish(slices.DeleteFunc(slices.Clone(all[:numOwn]), isOver), o.now) // a cohort may have changed them
	all = slices.DeleteFunc(all, isOver)
	sorting.Func(all, byPrecedence)
	withheld := make(map[notify.Key]bool)
	var outlived []notify.Alert
	for _, set := range claimSets(all) {
		lead := set[0]
		if hasOthers := nameOthers(set, o.now); lead.isOutlived && hasOthers {
			outlived = append(outlived, *lead.alert)
		}
		for _, c := range set {
			if c.alert != nil && !c.Firing {
				if withheld[c.alert.Key] = o.withholds(c, lead); withheld[c.alert.Key] {
					o.mergedInto[c.alert.Key] = cmp.Or(o.histories[c.alert.Key].coveredBy, humanize.Name(lead.Group))
				}
			}
		}
	}
	o.Active = append(slices.DeleteFunc(o.Active, func(a notify.Alert) bool { return withheld[a.Key] }), outlived...)
	for i := range o.Active {
		o.Active[i].Word(shortanswer.Ago(o.now.UnixMilli()))
	}
}

// needsPeers reports whether the peers' claims can change what becomes of one of this sidecar's claims.
func needsPeers(c claim) bool { return !c.IsBystander && (!c.Firing || c.HasSentCohort) }

// claimSets adds each claim to the first set whose first claim covers it, or else to a new set. A large cluster can have tens of
// thousands of claims, so it compares only those with the same cohort, cause or hosts. TestClaimSets checks it against a full comparison.
func claimSets(all []claim) (sets [][]*claim) {
	type key struct {
		audience, cause, hosts string
		cohort                 *api.Cohort
	}
	candidates := make(map[key][]int) // indexes of sets
	for i := range all {
		c := &all[i]
		var keys []key
		if c.Cause != "" {
			keys = append(keys, key{audience: c.Audience, cause: c.Cause})
		} else if c.Exit != nil {
			keys = append(keys, key{audience: c.Audience, hosts: strings.Join(c.Exit.Hosts, ",")})
		}
		if c.cohort != nil {
			keys = append(keys, key{audience: c.Audience, cohort: c.cohort})
		}
		first := len(sets)
		for _, k := range keys {
			if at := slices.IndexFunc(candidates[k], func(n int) bool { return sets[n][0].covers(c) }); at >= 0 {
				first = min(first, candidates[k][at])
			}
		}
		if first == len(sets) {
			sets = append(sets, nil)
			for _, k := range keys {
				candidates[k] = append(candidates[k], first)
			}
		}
		sets[first] = append(sets[first], c)
	}
	return sets
}

// isWithheldByPeer reports whether a group's new owner has merged its alert, and would therefore never resolve it.
func (o *Observation) isWithheldByPeer(ctx context.Context, a *notify.Alert) bool {
	return slices.ContainsFunc(o.peerClaims(ctx), func(c claim) bool {
		return c.Group == a.Group && !c.IsBystander && !c.Firing && diagnose.Kind(c.Kind).Problem() == diagnose.Kind(a.Kind).Problem()
	})
}

// ownClaims returns the claims of the active alerts, and updates o.histories.
func (o *Observation) ownClaims() (all []claim) {
	previous, firing := o.histories, make(map[notify.Key]bool)
	for _, key := range o.Sender.Firing() {
		firing[key] = true
	}
	o.histories = make(map[notify.Key]*claimHistory)
	naming := o.namingAlerts()
	for i := range o.Active {
		a := &o.Active[i]
		c := claim{
			Group: a.Group, Kind: cmp.Or(a.CurrentKind, a.Kind), Severity: a.Severity, Audience: audienceOf(a.Cluster, a.Labels),
			Cause: o.sharedCauses[a.Key], Exit: o.exitBehind(a), Onset: o.onsets[a.Key].Cohort, IsAbridged: o.onsets[a.Key].isAbridged,
			Firing: firing[a.Key], alert: a,
		}
		namedBy := o.findNaming(naming[a.Group], a)
		if c.Cause == "" && c.Exit == nil && c.Onset.Groups == 0 && namedBy == nil {
			continue
		}
		if c.Firing {
			c.rejoinCohort(o.Sender.FiringAlert(a.Key).Cohort)
		}
		h := cmp.Or(previous[a.Key], &claimHistory{firstSeen: o.now})
		o.histories[a.Key] = h
		if diagnose.Severity(a.Severity).Compare(h.coveredAs) < 0 {
			h.coveredAt = time.Time{} // a warning does not stand for a critical alert
		}
		if namedBy != nil && !c.Firing {
			h.coveredAt, h.coveredAs, h.coveredBy = o.now, diagnose.Severity(namedBy.Severity), subjectOf(namedBy)
		}
		due := cmp.Or(a.Since, h.firstSeen).Add(max(o.Config.For, a.MinDuration))
		if o.Config.AllowsPending(a.Pending) {
			due = cmp.Or(o.Sender.ProgressOf(a).DueAt, o.now.Add(a.Pending))
		}
		c.Due = (a.Class == notify.Pause || !o.now.Add(claimNotice).Before(due)) && !o.wasCovered(h)
		c.IsChosen = h.isChosen
		all = append(all, c)
	}
	return slices.Concat(all, o.bystanders, o.outlivedClaims(firing))
}

// wasCovered reports whether another alert has stood for an alert so recently that its group may be about to recover too.
func (o *Observation) wasCovered(h *claimHistory) bool {
	return o.now.Sub(h.coveredAt) < max(o.Config.For, time.Minute)
}

// withholds reports whether one of this sidecar's alerts must not start, given the first claim of its set.
func (o *Observation) withholds(c, lead *claim) bool {
	h := o.histories[c.alert.Key]
	h.isChosen = c == lead && c.Due && c.cohort != nil
	if c != lead && lead.Firing {
		h.coveredAt, h.coveredAs, h.coveredBy = o.now, diagnose.Severity(lead.Severity), humanize.Name(lead.Group)
	}
	// An alert for a pause fires immediately, which would leave no time to learn of the others.
	isNewPause := c.alert.Class == notify.Pause && o.now.Sub(h.firstSeen) < claimNotice
	return o.wasCovered(h) || isNewPause || c != lead && lead.Due && c.Due
}

// byPrecedence orders claims so that merging delays no notification by more than claimNotice. It uses no times, on which
// sidecars could disagree.
func byPrecedence(a, b claim) int {
	urgency := func(c *claim) int {
		return slices.Index([]bool{c.Firing, c.Due && c.IsChosen, c.Due, !c.IsBystander, true}, true)
	}
	detail := func(c *claim) int { return slices.Index([]bool{c.HasSentCohort, !c.IsAbridged, true}, true) }
	return cmp.Or(bySeverity(&a, &b), urgency(&a)-urgency(&b), detail(&a)-detail(&b), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Kind, b.Kind))
}

func bySeverity(a, b *claim) int {
	return diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity))
}

func (c *claim) sharesCause(other *claim) bool { return c.Cause != "" && c.Cause == other.Cause }

func (c *claim) covers(other *claim) bool {
	isSameApplication := c.Kind == other.Kind && c.Cause == other.Cause && c.Exit.isSameEvent(other.Exit)
	isSameCohort := c.cohort != nil && c.cohort == other.cohort
	return c.Audience == other.Audience && (c.sharesCause(other) || isSameApplication || isSameCohort)
}

// nameOthers adds the other groups of a set to its first alert, if this sidecar sends that. It reports whether it did.
func nameOthers(set []*claim, now time.Time) bool {
	lead := set[0]
	var others []string
	for _, c := range set[1:] {
		if c.Group != lead.Group {
			others = append(others, c.Group)
		}
	}
	if slices.Sort(others); lead.alert == nil || others == nil {
		return false
	}
	others = slices.Compact(others)
	names := humanize.And(humanize.Limit(humanize.Names(others), humanize.MaxListed))
	switch {
	case lead.cohort != nil:
		describeCohort(lead, others)
		return true
	case lead.Cause != "":
		lead.alert.Others = " The same cause affects " + names + "."
	default:
		lead.alert.Others = " The same holds for " + names + ", whose members stopped together with these, probably as one application."
	}
	lead.alert.Named, lead.alert.NamedAt = others[:min(len(others), maxGroupsNamed)], now
	return true
}
