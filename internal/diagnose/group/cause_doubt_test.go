package group

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

// onPlaintext makes the only SASL listener a plaintext one before some records.
func onPlaintext(records ...string) []string {
	return append([]string{strings.Replace(registration(2, "kafka-2"), `"securityProtocol":2`, `"securityProtocol":0`, 1)}, records...)
}

// failingBehindNAT empties the group, and logs failed authentications from its address, which another group has too.
func failingBehindNAT(d *diagnosis) {
	d.depart("a")
	d.rebalances[0].StartedAt, d.rebalances[0].Members[0].ClientHost = now-onsetAgo, "/10.0.0.1"
	logging(emptied, brokerlog.Event{Kind: brokerlog.AuthenticationFailed, Since: now - onsetAgo, At: now, Host: "10.0.0.1"})(d)
	d.surroundings.neighbors().hosts = map[string][]string{"10.0.0.1": {"h"}}
}

// slowFollower makes a follower of the group's offsets drop out of the ISR, to which it has since returned.
func (d *diagnosis) slowFollower(ago int64) {
	d.replication.Stalls = []pipeline.ReplicationStall{{Follower: 2, Until: now - ago}}
}

var (
	denyAnonymous  = []string{acl(9, denyRead, topicResource, "orders", "ANONYMOUS")}
	openToEveryone = []string{acl(1, allowRead, groupResource, "*", "*"), acl(2, allowRead, topicResource, "*", "*")}
	ownsOtherGroup = acl(1, allowRead, groupResource, "other", "ANONYMOUS")
	rotated        = []string{ruletest.Credential("app", 8192)}
	faultyRelease  = turnover{oldStays: second, lasts: 2 * second, newHost: "/10.0.0.9"}.apply
)

// doubtCases has evidence that speaks against a cause, or for a vaguer one, without proving anything.
var doubtCases = map[string]causeCase{
	"ANONYMOUS is denied on a plaintext cluster": {changeLog: changeLog{onPlaintext(), denyAnonymous}, change: haltAll, leads: "accessRevoked"},
	"ANONYMOUS is denied on a plaintext cluster that is open to everyone": {
		changeLog: changeLog{onPlaintext(openToEveryone...), denyAnonymous}, change: haltAll, leads: "accessRevoked",
	},
	"ANONYMOUS is denied on a plaintext cluster, and owns another group": {
		changeLog: changeLog{onPlaintext(ownsOtherGroup, openToEveryone[1]), denyAnonymous}, change: haltAll, leads: "accessRevoked",
	},
	"ANONYMOUS is denied on a mixed cluster, and owns another group": {
		changeLog: changeLog{[]string{ownsOtherGroup, openToEveryone[1]}, denyAnonymous}, change: haltAll, suspect: "accessRevoked",
	},
	"a user is denied on a plaintext cluster": {
		changeLog: changeLog{onPlaintext(openToEveryone...), []string{acl(9, denyRead, topicResource, "orders", "app")}},
		change:    haltAll, ruledOut: "accessRevoked",
	},
	"a password is rotated behind NAT": {
		changeLog: changeLog{append(slices.Clone(appMayRead), ruletest.Credential("app", 4096)), rotated}, change: failingBehindNAT, suspect: "credentialChanged",
	},
	"a password is rotated, and only the group has its address": {
		changeLog: changeLog{append(slices.Clone(appMayRead), ruletest.Credential("app", 4096)), rotated}, leads: "credentialChanged",
		change: func(d *diagnosis) { failingBehindNAT(d); clear(d.surroundings.neighbors().hosts) },
	},
	"a password is rotated behind NAT, and no ACL names the user": {
		changeLog: changeLog{[]string{ruletest.Credential("app", 4096)}, rotated}, change: failingBehindNAT, suspect: "credentialChanged",
	},
	"a member joins after a password is rotated": {
		changeLog: changeLog{append(slices.Clone(appMayRead), ruletest.Credential("app", 4096)), rotated},
		change:    func(d *diagnosis) { d.haltAll(); d.rejoin(5 * minute) }, open: "credentialChanged",
	},
	"new members stall at an unchanged codec": {
		change: func(d *diagnosis) {
			d.stall(0, 6000, onsetAgo).Batches = &lag.Batches{Next: lag.Batch{Offset: 50, Codec: "zstd"}, Previous: &lag.Batch{Codec: "zstd"}}
			d.rejoin(5 * minute)
		},
		open: "unsupportedCodec",
	},
	"the client reports a corrupt batch that others have read": {
		change: reporting(func(d *diagnosis) { d.addReaderAhead(); d.halt(0) }, facts.Corrupt, past(0, 0)), leads: "fetchErrors",
	},
	"a faulty release keeps crashing":      {change: reporting(faultyRelease, facts.Failed, fatal), leads: "deployment"},
	"a faulty release crashes once":        {change: reporting(faultyRelease, facts.Failed, fatal, single), leads: "deployment"},
	"a faulty release fails at an offset":  {change: reporting(faultyRelease, facts.Failed, past(0, 0)), leads: "deployment"},
	"a faulty release cannot decode":       {change: reporting(faultyRelease, facts.DeserializerFailed, past(0, 0)), leads: "deployment"},
	"a faulty release cannot authenticate": {change: reporting(faultyRelease, facts.AuthenticationFailed), leads: "securityFailure"},
	"members keep failing after the coordinator has recovered": {
		change: func(d *diagnosis) {
			d.churn(16, 4)
			for i, r := range d.rebalances {
				r.StartedAt = now - int64(i)*30*second
			}
			for _, i := range []int{0, 14, 15} { // most departures coincide with the slow follower
				d.rebalances[i].Members = []rebalance.Member{{ClientID: "a", Left: true}}
			}
			d.slowFollower(7 * minute)
		},
		open: "coordinatorFault",
	},
}

func TestSharedAddressKeepsTheRotatedPasswordFirst(t *testing.T) {
	f := doubtCases["a password is rotated behind NAT"].check(t)
	assert.Equal(t, "Unknown, but possibly a SCRAM credential change. If the failed authentications from 10.0.0.1 are this group's, "+
		"a likely cause is that the SCRAM-SHA-256 credential of user app was rewritten.", f.Answer().Why)
}

func TestRecoveredCoordinatorIsNotBlamed(t *testing.T) {
	diagnose := func(ago int64, change func(*diagnosis)) []engine.Finding {
		d := changeLog{}.play(t)
		change(d)
		for _, r := range d.rebalances {
			r.StartedAt -= ago
			r.Pauses = []rebalance.Pause{{Reason: rebalance.PauseSilent, Timeout: 10 * second}}
		}
		d.slowFollower(ago + 20*second)
		d.run()
		return d.Findings
	}
	timeOut := func(d *diagnosis) { d.depart("a", "a", "a") }
	during := diagnose(0, timeOut)
	require.Len(t, during, 1)
	assert.Contains(t, during[0].Text.Summary, "its coordinator, broker 1, cannot replicate")
	assert.Empty(t, diagnose(2*minute, timeOut), "the timeouts have ended with their cause")

	rewound := diagnose(3*minute, func(d *diagnosis) { d.event(groups.OffsetsRewound, 3*minute, 1, true); d.offsets[0].Offset = 15 })
	require.Len(t, rewound, 1)
	assert.Contains(t, rewound[0].Text.Summary, "although it has recovered")
}

func TestAnswerKeepsTheIncidentsCause(t *testing.T) {
	after := func(cause string, change func(*diagnosis)) *engine.Finding {
		return causeCase{change: func(d *diagnosis) {
			change(d)
			d.incidents = new(incident.Log)
			d.incidents.Adopt(&incident.Incident{
				ID: "1", Group: d.ID, Problem: incident.Progress, Start: now - onsetAgo, SeenAt: now, Phases: make([]incident.Phase, 1),
				Peak: incident.Diagnosis{Kind: "stuck", Cause: cause},
			})
		}}.check(t)
	}
	f := after("accessRevoked", haltUnobserved)
	assert.Equal(t, "accessRevoked", f.Differential.Candidates[0].Cause)
	assert.Contains(t, f.Answer().Why, "Earlier evidence in this incident supported an ACL change.")
	assert.Contains(t, f.YieldsTo, "accessRevoked")

	f = after("accessRevoked", haltAll)
	assert.NotContains(t, f.Answer().Why, "ACL", "the metadata log rules it out")
	assert.NotContains(t, f.YieldsTo, "accessRevoked")
}
