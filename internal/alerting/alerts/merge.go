package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

const (
	// claimNotice is how long before it is due an alert says so, which gives the other sidecars two evaluations to learn of it.
	claimNotice = 10 * time.Second
	// maxClaims limits the claims that a sidecar publishes. Further alerts are not merged.
	maxClaims = 500
	// claimLifetime is how long the claims of a sidecar that has stopped evaluating still count.
	claimLifetime = time.Minute
)

// claim describes an alert that can share a notification with the alerts of other groups, on any sidecar. Sidecars exchange
// claims as JSON.
type claim struct {
	Group, Kind, Severity string
	// Audience identifies the cluster and the labels. Alerts with other labels may be routed to another team.
	Audience string
	// Cause is a rootcause.Candidate.SharedID, and Exit the last departure of members. At least one is set.
	Cause string `json:",omitempty"`
	Exit  *exit  `json:",omitempty"`
	// Due is set if the alert fires within claimNotice, unless it is merged.
	Due, Firing bool

	alert *notify.Alert // nil for another sidecar's claim
}

// Claims holds the claims of a sidecar's last observation. It is safe for concurrent use.
type Claims struct{ last atomic.Pointer[published] }

type published struct {
	at      time.Time
	encoded []byte
}

// Encode returns the claims for Rules.PeerClaims.
func (c *Claims) Encode() []byte {
	if p := c.last.Load(); p != nil && time.Since(p.at) < claimLifetime {
		return p.encoded
	}
	return []byte("[]")
}

// claimHistory is what the observations so far have shown about one alert.
type claimHistory struct {
	firstSeen time.Time
	// coveredAt is when another group's firing alert last stood for it, and coveredAs the severity of that alert.
	coveredAt time.Time
	coveredAs diagnose.Severity
	coveredBy string // that group
}

// merge leaves one alert for the groups that have the same cause or belong to one application, and names the others in it. An
// alert that is already firing stays. If a peer does not respond, a message may be repeated but is not lost.
func (o *Observation) merge(ctx context.Context) {
	all := o.ownClaims()
	if o.Claims != nil {
		encoded, _ := json.Marshal(all) // claims hold only strings, numbers and booleans
		o.Claims.last.Store(&published{o.now, encoded})
	}
	if slices.ContainsFunc(all, func(c claim) bool { return !c.Firing }) {
		all = append(all, o.peerClaims(ctx)...)
	}
	sorting.Func(all, byPrecedence)
	withheld := make(map[notify.Key]bool)
	for _, set := range claimSets(all) {
		nameOthers(set)
		for _, c := range set {
			if c.alert != nil && !c.Firing {
				if withheld[c.alert.Key] = o.withholds(c, set[0]); withheld[c.alert.Key] {
					o.mergedInto[c.alert.Key] = cmp.Or(o.histories[c.alert.Key].coveredBy, set[0].Group)
				}
			}
		}
	}
	o.Active = slices.DeleteFunc(o.Active, func(a notify.Alert) bool { return withheld[a.Key] })
	for i := range o.Active {
		o.Active[i].Word(shortanswer.Ago(o.now.UnixMilli()))
	}
}

// claimSets adds each claim to the first set whose first claim covers it, or else to a new set. A large cluster can have tens of
// thousands of claims, so it compares only those with the same cause or hosts. TestClaimSets checks it against a full comparison.
func claimSets(all []claim) (sets [][]*claim) {
	type key struct{ audience, cause, hosts string }
	candidates := make(map[key][]int) // indexes of sets
	for i := range all {
		c := &all[i]
		k := key{audience: c.Audience, cause: c.Cause}
		if c.Cause == "" && c.Exit != nil {
			k.hosts = strings.Join(c.Exit.Hosts, ",")
		}
		similar := candidates[k]
		if at := slices.IndexFunc(similar, func(n int) bool { return sets[n][0].covers(c) }); at >= 0 {
			sets[similar[at]] = append(sets[similar[at]], c)
		} else {
			candidates[k], sets = append(similar, len(sets)), append(sets, []*claim{c})
		}
	}
	return sets
}

// peerClaims returns the peers' claims. It queries the peers once per observation, although a coordinator move needs the claims
// for each of its alerts.
func (o *Observation) peerClaims(ctx context.Context) []claim {
	if o.PeerClaims == nil || o.fetchedClaims != nil {
		return o.fetchedClaims
	}
	o.fetchedClaims = []claim{}
	for _, encoded := range o.PeerClaims(ctx) {
		var theirs []claim
		if json.Unmarshal(encoded, &theirs) == nil {
			o.fetchedClaims = append(o.fetchedClaims, theirs[:min(len(theirs), maxClaims)]...)
		}
	}
	return o.fetchedClaims
}

// isWithheldByPeer reports whether a group's new owner has merged its alert, and would therefore never resolve it.
func (o *Observation) isWithheldByPeer(ctx context.Context, a *notify.Alert) bool {
	return slices.ContainsFunc(o.peerClaims(ctx), func(c claim) bool {
		return c.Group == a.Group && !c.Firing && diagnose.Kind(c.Kind).Problem() == diagnose.Kind(a.Kind).Problem()
	})
}

// ownClaims returns the claims of the active alerts, and updates o.histories.
func (o *Observation) ownClaims() (all []claim) {
	previous, firing := o.histories, o.Sender.Firing()
	o.histories = make(map[notify.Key]*claimHistory)
	for i := range o.Active {
		a := &o.Active[i]
		c := claim{
			Group: a.Group, Kind: cmp.Or(a.CurrentKind, a.Kind), Severity: a.Severity, Audience: fmt.Sprintf("%q %q", a.Cluster, a.Labels),
			Cause: o.sharedCauses[a.Key], Exit: o.exitBehind(a), Firing: slices.Contains(firing, a.Key), alert: a,
		}
		if c.Cause == "" && c.Exit == nil || len(all) == maxClaims {
			continue
		}
		h := cmp.Or(previous[a.Key], &claimHistory{firstSeen: o.now})
		o.histories[a.Key] = h
		if diagnose.Severity(a.Severity).Compare(h.coveredAs) < 0 {
			h.coveredAt = time.Time{} // a warning does not stand for a critical alert
		}
		due := cmp.Or(a.Since, h.firstSeen).Add(max(o.Config.For, a.MinDuration))
		if o.Config.AllowsPending(a.Pending) {
			due = cmp.Or(o.Sender.ProgressOf(a).DueAt, o.now.Add(a.Pending))
		}
		c.Due = (a.Class == notify.Pause || !o.now.Add(claimNotice).Before(due)) && !o.wasCovered(h)
		all = append(all, c)
	}
	return all
}

// wasCovered reports whether another alert has stood for an alert so recently that its group may be about to recover too.
func (o *Observation) wasCovered(h *claimHistory) bool {
	return o.now.Sub(h.coveredAt) < max(o.Config.For, time.Minute)
}

// withholds reports whether one of this sidecar's alerts must not start, given the first claim of its set.
func (o *Observation) withholds(c, lead *claim) bool {
	h := o.histories[c.alert.Key]
	if c != lead && lead.Firing {
		h.coveredAt, h.coveredAs, h.coveredBy = o.now, diagnose.Severity(lead.Severity), lead.Group
	}
	// An alert for a pause fires immediately, which would leave no time to learn of the others.
	isNewPause := c.alert.Class == notify.Pause && o.now.Sub(h.firstSeen) < claimNotice
	return o.wasCovered(h) || isNewPause || c != lead && lead.Due && c.Due
}

// byPrecedence orders claims so that merging delays no notification by more than claimNotice. It uses no times, on which
// sidecars could disagree.
func byPrecedence(a, b claim) int {
	rank := func(c claim) int { return slices.Index([]bool{c.Firing, c.Due, true}, true) }
	return cmp.Or(diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity)), rank(a)-rank(b),
		cmp.Compare(a.Group, b.Group), cmp.Compare(a.Kind, b.Kind))
}

func (c *claim) sharesCause(other *claim) bool { return c.Cause != "" && c.Cause == other.Cause }

func (c *claim) covers(other *claim) bool {
	isSameApplication := c.Kind == other.Kind && c.Cause == other.Cause && c.Exit.isSameEvent(other.Exit)
	return c.Audience == other.Audience && (c.sharesCause(other) || isSameApplication)
}

// nameOthers adds the other groups of a set to its first alert, if this sidecar sends that.
func nameOthers(set []*claim) {
	lead := set[0]
	var others []string
	for _, c := range set[1:] {
		if c.Group != lead.Group {
			others = append(others, c.Group)
		}
	}
	if slices.Sort(others); lead.alert == nil || others == nil {
		return
	}
	names := humanize.And(humanize.Limit(humanize.Names(slices.Compact(others)), humanize.MaxListed))
	if lead.Cause != "" {
		lead.alert.Others = " The same cause affects " + names + "."
	} else {
		lead.alert.Others = " The same holds for " + names + ", whose members stopped together with these, probably as one application."
	}
}
