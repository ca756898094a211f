//go:build unix

package scenarios

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/test/replay/score"
)

// placed sets the place of the scenarios' faults, unless otherPlaces has it.
func placed(place string, lists ...[]scenario) []scenario {
	all := slices.Concat(lists...)
	for i := range all {
		all[i].truth.Places = []string{place}
		for fault, places := range otherPlaces {
			if isCaseOf(all[i].name, fault) {
				all[i].truth.Places = places
			}
		}
	}
	return all
}

// isCaseOf reports whether a scenario has a name, which may be followed by a client.
func isCaseOf(scenario, name string) bool { return strings.HasPrefix(scenario+".", name+".") }

var (
	inCluster = []string{score.Cluster}
	inNetwork = []string{score.Network}
	inTraffic = []string{score.Traffic}
	// A fault has two places if it takes both, so that either team can repair it.
	inClusterAndApplication = []string{score.Cluster, score.Application}
	inClusterAndNetwork     = []string{score.Cluster, score.Network}
	inTrafficAndApplication = []string{score.Traffic, score.Application}
	// The group is stopped while the cluster deletes its backlog.
	inClusterWhileStopped = []string{score.Cluster, score.Application + ":noConsumers"}
)

// otherPlaces holds the places of the faults that differ from the others of their kind.
var otherPlaces = map[string][]string{
	"cluster-probe": inClusterAndApplication, "quote-cache": inClusterAndApplication, "profile-updater": inClusterAndApplication,
	"store_subscriber": inClusterAndApplication,

	"edge-gateway": inClusterAndNetwork, "coordinator-unreachable": inClusterAndNetwork, "listener-changed": inCluster,
	"address-blocked": inCluster, "two-faults": {score.Network, score.Application},

	"price-feed": inClusterAndApplication, "topic-codec": inClusterAndApplication, "missing-codec": inTrafficAndApplication,
	"oversized-batch": inTrafficAndApplication, "decoy-restart": {score.Application, score.Cluster + ":partitionsOffline"},

	"topic-grows": {score.Cluster, score.Application + ":partitionsUnassigned"},
	"grown":       inCluster, "moved-before": inCluster, "pattern": inCluster, "deleted-topic": inCluster,
	"recreated-topic": inCluster, "quick-recreate": inCluster, "grown-unseen": inClusterAndApplication,
	"one-topic-absent": inClusterAndApplication, "streams-grown": inClusterAndApplication, "no-changelog": inClusterAndApplication,

	"backfill": inTrafficAndApplication, "lagging-java": inTrafficAndApplication, "outpaced": inTrafficAndApplication,
	"collectd-bridge": inTrafficAndApplication, "booking-saga": inTrafficAndApplication, "short-retention": inTrafficAndApplication,
	"hot-partition": inTraffic, "uneven-lag": inTraffic, "traffic-spike": inTraffic, "hot-key": inTraffic, "group-full": {score.Traffic, score.Cluster},

	"cut-off": inClusterAndNetwork, "leader-isolated": inClusterAndNetwork, "isr-flapping": inClusterAndNetwork,
	"connection-limit": inClusterAndApplication, "hanging-transaction": {score.Traffic, score.Cluster},
	"disk-filling": {score.Cluster, score.Traffic}, "disk-full": {score.Cluster, score.Traffic},

	"hung-after-outage": {score.Application, score.Cluster + ":partitionsOffline"},

	"host-metrics": {score.Application, score.Cluster + ":messagesLost"},
	"overtaken":    inClusterAndApplication, "fleet-events": inClusterAndApplication, "deleted-records": inClusterWhileStopped, "retention-lowered": inClusterWhileStopped,
	"records-deleted": inClusterWhileStopped,

	"vanished.b": inNetwork, "credential.b": inCluster, "deleted.a": append(slices.Clip(inClusterWhileStopped), score.Application+":retentionRisk"), "deleted.b": inTrafficAndApplication,
	"one-leader.a": inNetwork, "unreadable.a": inCluster,
}
