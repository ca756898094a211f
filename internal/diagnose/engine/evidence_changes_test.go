package engine

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

func TestScopeOfChanges(t *testing.T) {
	q := &Inquest{Subject: subject.OfGroup("billing"), Topics: []string{"orders"}, ClientIDs: []string{"reader"}, hosts: map[kafka.NodeID]bool{1: true}}
	for resource, want := range map[string]evidence.Match{
		"group billing": evidence.Named, "group mailer": evidence.Unrelated,
		"default broker": evidence.Related, "broker 1": evidence.Related, "broker 2": evidence.Unrelated,
	} {
		assert.Equal(t, want, q.matchOfConfig(resource), resource)
	}
	assert.Equal(t, evidence.Named, q.matchOfTopic("orders"))
	assert.Equal(t, evidence.Unrelated, q.matchOfTopic("returns"))
	assert.Equal(t, evidence.Named, q.matchOfQuota(`client-id "reader"`))
	assert.Equal(t, evidence.Unrelated, q.matchOfQuota(`client-id "other"`))
	assert.Equal(t, evidence.Unrelated, q.matchOfQuota(`user "alice"`))
	q.Differential = &rootcause.Result{Candidates: []rootcause.Candidate{{Cause: "quota", Verdict: rootcause.CannotTell}}}
	assert.Equal(t, evidence.Related, q.matchOfQuota(`user "alice"`))
}
