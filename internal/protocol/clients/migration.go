package clients

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/consumerprotocol"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// These are the reasons why Kafka refuses to convert a classic group to a consumer group while the group has members
// (GroupMetadataManager.validateOnlineUpgrade and ConsumerGroup.fromClassicGroup).
const (
	BlockedByUserData      = "assignmentUserData"
	BlockedByMalformedData = "malformedProtocolData"
	BlockedByPolicy        = "migrationPolicy"
)

// MigrationBlockers returns the sorted reasons why Kafka would reject a KIP-848 member that joins classic group g.
// policy is the coordinator's group.consumer.migration.policy, or empty if it is unknown.
func (g *Group) MigrationBlockers(policy string) (reasons []string) {
	for i := range g.Members {
		m := &g.Members[i]
		assignment := consumerprotocol.Assignment(m.Assignment)
		if len(assignment.UserData) > 0 {
			reasons = append(reasons, BlockedByUserData)
		}
		if len(m.Assignment) > 0 && !assignment.Complete || !consumerprotocol.Subscription(m.Subscription).Complete {
			reasons = append(reasons, BlockedByMalformedData)
		}
	}
	if len(g.Members) > 0 && (strings.EqualFold(policy, "disabled") || strings.EqualFold(policy, "downgrade")) {
		reasons = append(reasons, BlockedByPolicy)
	}
	slices.Sort(reasons)
	return slices.Compact(reasons)
}

// AssignorMigration describes how the libraries in s that have a cooperative assignor can switch to it.
func (s Set) AssignorMigration() wording.AssignorMigration {
	m := wording.AssignorMigration{MustStop: s.Having(RejectsMixedAssignors), Librdkafka: s.MayBe(Librdkafka)}
	for _, p := range s.all() {
		m.MayRoll = m.MayRoll || p.settings[CooperativeAssignor] != "" && p.features&RejectsMixedAssignors == 0
	}
	return m
}
