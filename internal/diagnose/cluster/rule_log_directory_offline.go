package cluster

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

const logDirectoryOffline engine.Kind = "logDirectoryOffline"

var _ = defineForBroker(rule{
	Kind: logDirectoryOffline, Place: rootcause.InCluster, Rank: 60, LacksCause: true,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true}, Was: "had replicas in a failed log directory{for}",
	Check: (*diagnosis).checkLogDirectoryOffline,
	Manual: engine.Manual{
		Meaning: "A running broker has lost a log directory. This is critical if the lost replicas make partitions " +
			"unavailable, unless a broker that is down already explains that.",
		Confirm: "`kafka-log-dirs.sh --describe` shows the directory's error.",
		Fix:     "Repair the disk, and restart its broker. Replace the disk only if its partitions have in-sync replicas elsewhere.",
	},
})

func (d *diagnosis) checkLogDirectoryOffline() {
	c := d.cluster
	lost := d.lostReplicas()
	if lost == nil {
		return
	}
	all := c.allPartitions()
	f := engine.Finding{Severity: engine.Warning}
	var text wording.Diagnosis
	unavailable := func(o health.Outage) int { return o.UnderMinISR.Count }
	if lost.hasUnavailable && !c.mayLackDownBrokers(unavailable) {
		f.Severity = engine.Critical
		text.Impact = describeEffects(&all)
	}
	f.Reach.Finding = isOfKind(offlinePartitions, underMinISRPartitions, underReplicated)
	f.Clause = d.Subject.String() + " has lost a log directory"
	text.Summary = engine.Capitalized(f.Clause) + ", and " + describePartitions(&lost.Partitions, "has an offline replica", "have an offline replica")
	d.explainLostDirectory(&f, &text)
	text.Remedy = engine.JoinSentences(text.Remedy, checkBeforeRestart)
	d.Add(f, text)
}

// explainLostDirectory adds what is known about the broker's directory.
func (d *diagnosis) explainLostDirectory(f *engine.Finding, text *wording.Diagnosis) {
	broker, _ := d.Image.Cluster().Broker(d.broker())
	f.Reach.Partition = func(_ string, p *image.Partition) bool { return d.hasLostReplica(broker, p) }
	text.Remedy = "Repair the disk, and then restart " + d.Subject.String() + ". " + d.adviseOnReplacingDisk()
	disk := lostDirectory(broker, readings.DisksOf(d.cluster.Readings[broker.ID], d.Now))
	if disk == nil {
		return
	}
	name := "Directory " + humanize.Name(disk.Dir)
	switch {
	case disk.IsFull() || disk.Fault == readings.DiskOffline && disk.LastFull >= disk.FaultSince-diskToHalt:
		text.Evidence = describeFull(name, disk) + "."
		if !disk.IsFull() {
			text.Evidence = name + " has probably filled up."
		}
		text.Remedy = "Enlarge its volume, or remove files that are not Kafka's. Then restart " + d.Subject.String() + ". " + keepSegments
		explainsPartitions := f.Reach.Finding
		f.Reach.Finding = func(effect *engine.Finding) bool {
			return explainsPartitions(effect) || effect.Kind == diskFilling && effect.Subject == d.Subject
		}
	case disk.Fault != "":
		text.Evidence = name + " " + describeFault(disk) + "."
		text.Remedy = d.describeDiskRepair(disk)
	default:
		text.Evidence = name + " is readable, but Kafka only uses it again after a restart."
		text.Remedy = "Find the I/O error in the broker's log, and fix its cause. Then restart " + d.Subject.String() + "."
	}
}

// lostDirectory returns a directory that a broker no longer uses, or nil.
func lostDirectory(broker *image.Broker, disks *readings.Disks) *readings.Disk {
	if disks == nil {
		return nil
	}
	i := slices.IndexFunc(disks.Dirs, func(disk readings.Disk) bool {
		if disk.ID == (kafka.UUID{}) {
			return disk.Fault != ""
		}
		return !disk.HasMetadata && broker.HasLost(disk.ID) // a separate metadata directory is not registered
	})
	if i < 0 {
		return nil
	}
	return &disks.Dirs[i]
}

// lostReplicas describes the partitions with a replica in a failed log directory.
type lostReplicas struct {
	health.Partitions
	// hasUnavailable is set if one of them is offline or below min.insync.replicas.
	hasUnavailable bool
}

// lostReplicas returns the subject's lost replicas, or nil.
func (d *diagnosis) lostReplicas() *lostReplicas {
	if d.cluster.OfflineDirectory.Count == 0 && !d.reportsOfflineDirectory(d.broker()) {
		return nil
	}
	return d.lostReplicasByBroker()[d.broker()]
}

// lostReplicasByBroker scans the partitions once for all brokers.
func (d *diagnosis) lostReplicasByBroker() map[kafka.NodeID]*lostReplicas {
	c := d.cluster
	if c.lostReplicas == nil {
		c.lostReplicas = make(map[kafka.NodeID]*lostReplicas)
		for topic := range d.Topics.All() {
			for number, p := range topic.Partitions() {
				d.countLostReplicas(topic.Name(), number, p)
			}
		}
	}
	return c.lostReplicas
}

// hasJustReturned reports whether a broker that has a new disk may have yet to assign its replicas to it (AssignReplicasToDirs).
func (d *diagnosis) hasJustReturned(id kafka.NodeID) bool {
	e := d.cluster.Episodes[id]
	return len(e) > 0 && d.Now-e.last().Back < settleTime
}

func (d *diagnosis) countLostReplicas(topic string, number int32, p *image.Partition) {
	for _, id := range p.Replicas {
		broker, exists := d.Image.Cluster().Broker(id)
		if !exists || d.cluster.isDown(id) || d.hasJustReturned(id) || !d.hasLostReplica(broker, p) {
			continue
		}
		lost := d.cluster.lostReplicas[id]
		if lost == nil {
			lost = &lostReplicas{First: []health.Partition{{Topic: topic, Number: number}}}
			d.cluster.lostReplicas[id] = lost
		}
		lost.Count++
		needed, _ := d.Availability.MinISR.Needed(topic, p)
		lost.hasUnavailable = lost.hasUnavailable || p.Leader == kafka.NoNode || len(p.Isr) < needed
	}
}

// hasLostReplica reports whether a broker's replica is in a failed directory. Polled metadata has no directories, so every replica
// that such a broker lacks counts.
func (d *diagnosis) hasLostReplica(broker *image.Broker, p *image.Partition) bool {
	i := slices.Index(p.Replicas, broker.ID)
	if d.PolledMetadata {
		return i >= 0 && health.Lacks(p, broker.ID) && d.reportsOfflineDirectory(broker.ID)
	}
	return i >= 0 && i < len(p.Directories) && broker.HasLost(p.Directories[i])
}

// reportsOfflineDirectory reports whether the metadata is polled, and a running broker's DescribeLogDirs response has a storage error.
func (d *diagnosis) reportsOfflineDirectory(id kafka.NodeID) bool {
	if !d.PolledMetadata || d.cluster.isDown(id) {
		return false
	}
	disks := readings.DisksOf(d.cluster.Readings[id], d.Now)
	if disks == nil || !slices.ContainsFunc(disks.Dirs, func(disk readings.Disk) bool { return disk.Fault == readings.DiskOffline }) {
		return false
	}
	for _, c := range d.Changes() {
		if c.Kind == delta.BrokerUnfenced && c.Broker == id && c.At > disks.At {
			return false // a restart may have brought the directory back
		}
	}
	return true
}
