package alerts

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// This file exchanges claims between sidecars.

const (
	// maxClaimBytes keeps the published claims within the limit of a peer's response. It is enough for about 15,000 groups. A peer that
	// does not learn of the rest counts too few groups, but the claims that may lead a set come first.
	maxClaimBytes = 3 << 20
	// claimLifetime is how long the claims of a sidecar that has stopped evaluating still count.
	claimLifetime = time.Minute
)

// claim describes an alert that can share a notification with the alerts of other groups, on any sidecar. Sidecars exchange
// claims as JSON.
type claim struct {
	Group, Kind, Severity string
	// Audience identifies the cluster and the labels. Alerts with other labels may be routed to another team.
	Audience string
	// Cause is a rootcause.Candidate.SharedID, Exit the last departure of members, and Onset the start of the problem. At least one is set,
	// unless a firing alert names the group.
	Cause string     `json:",omitempty"`
	Exit  *exit      `json:",omitempty"`
	Onset api.Cohort `json:",omitzero"`
	// Due is set if the alert fires within claimNotice, unless it is merged.
	Due, Firing bool `json:",omitempty"`
	// IsChosen is set if the claim was due and led a cohort in the previous observation. It stays ahead of the claims that become due
	// later, or a growing outage would keep restarting the wait.
	IsChosen bool `json:",omitempty"`
	// HasSentCohort is set if the alert is firing, and has stood for a cohort.
	HasSentCohort bool `json:",omitempty"`
	// IsAbridged is set if no cause was sought for the group, and IsBystander if it has no alert: see countBystander.
	IsAbridged, IsBystander bool `json:",omitempty"`

	alert      *notify.Alert // nil for another sidecar's claim, and for a bystander
	cohort     *api.Cohort   // the same pointer for all claims of a cohort, or nil
	isOutlived bool          // see outlivedClaims
}

func audienceOf(cluster string, labels map[string]string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", cluster, labels))
	return hex.EncodeToString(sum[:8])
}

// Claims holds the claims of a sidecar's last observation. It is safe for concurrent use.
type Claims struct{ last atomic.Pointer[published] }

type published struct {
	at      time.Time
	encoded func() []byte
}

// Encode returns the claims for Rules.PeerClaims.
func (c *Claims) Encode() []byte {
	if p := c.last.Load(); p != nil && time.Since(p.at) < claimLifetime {
		return p.encoded()
	}
	return []byte("[]")
}

// publish replaces the claims with a copy of all. c may be nil.
func (c *Claims) publish(all []claim, now time.Time) {
	if c == nil {
		return
	}
	all = slices.Clone(all)
	for i := range all {
		all[i].alert = nil // which would keep the whole observation alive
	}
	c.last.Store(&published{now, sync.OnceValue(func() []byte { return encodeClaims(all) })})
}

func encodeClaims(all []claim) []byte {
	sorting.Func(all, byPrecedence)
	for {
		encoded, _ := json.Marshal(all) // claims hold only strings, numbers and booleans
		if len(encoded) <= maxClaimBytes {
			return encoded
		}
		all = all[:len(all)*3/4]
	}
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
			o.fetchedClaims = append(o.fetchedClaims, theirs...)
		}
	}
	return o.fetchedClaims
}
