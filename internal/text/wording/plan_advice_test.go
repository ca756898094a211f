package wording

import (
	"testing"

	"github.com/kraftside/kraftside/kafka"
)

func TestPlanAdvice(t *testing.T) {
	requireGolden(t, "plan_advice", samples{
		"OutageCatchUp": {
			OutageCatchUp([]kafka.NodeID{2}),
			OutageCatchUp([]kafka.NodeID{1, 2, 3}),
		},
		"OutageStartBrokers":            {OutageStartBrokers([]kafka.NodeID{2})},
		"OutageAwaitVoters":             {OutageAwaitVoters([]kafka.NodeID{3})},
		"OutageStartVoters":             {OutageStartVoters([]kafka.NodeID{3})},
		"OutageRestoreLeader":           {OutageRestoreLeader},
		"OutageCancelReassignment":      {OutageCancelReassignment},
		"OutageAddVoters":               {OutageAddVoters},
		"OutageLowerMinISR":             {OutageLowerMinISR(1, true), OutageLowerMinISR(1, false)},
		"OutageAddReplicaOrLowerMinISR": {OutageAddReplicaOrLowerMinISR(1)},
		"PlanKeepSource":                {PlanKeepSource("orders")},
		"PlanKeepInternalTopic":         {PlanKeepInternalTopic("app-counts-changelog")},
		"PlanResetApplication": {
			PlanResetApplication(false),
			PlanResetApplication(true),
		},
		"PlanPreviewComparesRacks":        {PlanPreviewComparesRacks},
		"PlanPreviewNotUpgradable":        {PlanPreviewNotUpgradable},
		"PlanLeavePreview":                {PlanLeavePreview},
		"PlanUpgradeUnknownVersion":       {PlanUpgradeUnknownVersion},
		"PlanUpgradeNeedsMetadataVersion": {PlanUpgradeNeedsMetadataVersion},
		"PlanUpgradeDuringMigration":      {PlanUpgradeDuringMigration(2)},
		"PlanDowngradeImpossible":         {PlanDowngradeImpossible("4.3-IV0")},
		"Brokers":                         {Brokers([]kafka.NodeID{2}), Brokers([]kafka.NodeID{1, 2})},
		"PlanDowngradeShareGroups":        {PlanDowngradeShareGroups("__share_group_state")},
		"PlanDowngradeFeatures":           {PlanDowngradeFeatures([]string{"share.version 1"}, []string{"--feature share.version=0"})},
		"OutageAddReplica":                {OutageAddReplica},
		"PlanDowngradeStopsClients":       {PlanDowngradeStopsClients},
		"PlanDowngradeNeedsSnapshot":      {PlanDowngradeNeedsSnapshot},
	})
}
