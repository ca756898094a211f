package rules

import (
	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

var _ = define(rule{
	Kind: "logDirectoryOffline", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 3,
	Needs: Health, Alert: Alerting{IsAlwaysSent: true}, Was: "had replicas in a failed log directory{for}",
	Check: (*diagnosis).checkLogDirectoryOffline,
	Manual: manual{
		Meaning: "A running broker has lost a log directory. This is critical if partitions are unavailable that lack no broker that is down.",
		Confirm: "`kafka-log-dirs.sh --describe` shows the directory's error.",
		Fix:     "Repair or replace the disk, and restart its broker.",
	},
})

func (d *diagnosis) checkLogDirectoryOffline() {
	c := d.cluster
	if c.OfflineDirectory.Count == 0 {
		return
	}
	all := c.allPartitions()
	f := Finding{Severity: severityOfOutage(&all)}
	impact := describeEffects(&all)
	unavailable := func(o health.Outage) int { return o.UnderMinISR.Count }
	if f.Severity == Critical && c.mayLackDownBrokers(unavailable) {
		f.Severity, impact = Warning, ""
	}
	f.clause = describePartitions(&c.OfflineDirectory, "has a replica in a failed log directory", "have a replica in a failed log directory")
	f.reach = reach{partition: d.hasOfflineReplica, finding: isOfKind(offlinePartitions, underMinISRPartitions, underReplicated)}
	d.add(f, findingText{
		Summary: f.clause, Impact: impact,
		Remedy: joinSentences("Repair or replace the disk, and then restart its broker.", checkBeforeRestart),
	})
}

func (d *diagnosis) hasOfflineReplica(_ string, p *image.Partition) bool {
	for i, id := range p.Replicas[:min(len(p.Replicas), len(p.Directories))] {
		if b, exists := d.surroundings.image.Cluster().Broker(id); exists && b.HasLost(p.Directories[i]) {
			return true
		}
	}
	return false
}
