package cluster

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"maps"
	"slices"
	"strings"
)

const diskFilling engine.Kind = "diskFilling"

var _ = defineForBroker(rule{
	Kind: diskFilling, Place: rootcause.InCluster, Rank: 110,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true, SparesPartitions: true}, Was: "was running out of disk space{for}",
	Check: (*diagnosis).checkDiskFilling,
	Manual: engine.Manual{
		Meaning: "A broker's disk is running out of space or inodes. This is critical when the disk is 98% full, or " +
			"is predicted to be full within an hour.",
		Evidence: "The disk is 95% full, or its usage keeps rising and retention will not delete enough to stop that.",
		Confirm:  "Run `df` and `df -i`.",
		Fix: "Enlarge the volume. The finding suggests a shorter retention only for a topic that is known to hold no state, and whose " +
			"groups have all caught up. For a tiered topic, check the uploads and `local.retention.*`.",
		FalseAlarms: "A burst of writes may end before the disk is full.",
	},
})

// fillingDisk is the disk of a broker that needs attention most urgently.
type fillingDisk struct {
	disk *readings.Disk
	all  *readings.Disks
	// isFatal is set if the disk keeps its broker down.
	isFatal bool
}

func (f fillingDisk) isFull() bool { return f.isFatal || f.disk.IsFull() }

// topic returns the topic that fills the disk, or "".
func (f fillingDisk) topic() string {
	if f.disk == nil || f.disk.Filling.Filler == nil {
		return ""
	}
	return f.disk.Filling.Filler.Topic
}

// findFillingDisk returns a value without a disk if none of the broker's disks needs attention.
func (d *diagnosis) findFillingDisk() (found fillingDisk) {
	found.all = readings.DisksOf(d.cluster.Readings[d.broker()], d.Now)
	var fatal *readings.Disk
	if d.cluster.isDown(d.broker()) {
		fatal = d.fullDisk()
	}
	if fatal != nil { // without a sidecar, there is no newer reading until the broker is back
		found.all = d.lastDisks()
	}
	for i := 0; found.all != nil && i < len(found.all.Dirs); i++ {
		disk := &found.all.Dirs[i]
		if disk.Filling != nil && disk.Total > 0 && (found.disk == nil || fillsBefore(disk, found.disk)) {
			found.disk, found.isFatal = disk, disk == fatal
		}
	}
	return found
}

// filledAlike returns the other brokers whose disks the same topic fills, and a sentence that names them. A topic fills the disks of
// all its replicas, which is one problem. Disks that are already full are a problem of their own, so that a forecast never hides them.
func (d *diagnosis) filledAlike(own fillingDisk) (brokers []kafka.NodeID, text string) {
	if own.topic() == "" {
		return nil, ""
	}
	var soonest string
	other, fullAt := *d, cmp.Or(own.disk.Filling.FullAt, never/2)
	for _, id := range slices.Sorted(maps.Keys(d.cluster.Readings)) {
		other.Subject = subject.OfBroker(id)
		found := other.findFillingDisk()
		if id == d.broker() || found.topic() != own.topic() || found.isFull() != own.isFull() {
			continue
		}
		brokers = append(brokers, id)
		if at := found.disk.Filling.FullAt; at > d.Now && engine.RoundForecast(at-d.Now) < engine.RoundForecast(fullAt-d.Now) {
			fullAt = at
			soonest = other.Subject.Title() + " has only about " + humanize.Millis(engine.RoundForecast(at-d.Now)) + " left."
		}
	}
	switch {
	case brokers == nil:
		return nil, ""
	case own.isFull():
		return brokers, "The same topic has filled " + engine.SomeNodes("broker", brokers) + "."
	}
	return brokers, engine.JoinSentences("The same topic is filling "+engine.SomeNodes("broker", brokers)+".", soonest)
}

func (d *diagnosis) checkDiskFilling() {
	own := d.findFillingDisk()
	if own.disk == nil {
		return
	}
	disks, disk, isFull := own.all, own.disk, own.isFull()
	others, alike := d.filledAlike(own)
	f := engine.Finding{Severity: engine.Warning, Since: disk.Filling.Since, Brokers: append([]kafka.NodeID{d.broker()}, others...)}
	if disk.Filling.IsUrgent {
		f.Severity = engine.Critical
	}
	if !disk.IsFull() && (isFull || disk.Filling.FullAt > d.Now) {
		f.Confidence = rebalance.Likely
	}
	f.Clause = describeFull(d.Subject.String()+"'s disk", disk)
	// A broker that is down without an impact is only a warning, and must not become a second alert.
	f.Reach.Finding = func(effect *engine.Finding) bool {
		isOutage := effect.Rule.Symptom == brokerIsDown || effect.Kind == logDirectoryOffline
		isAlike := effect.Kind == diskFilling && slices.Contains(others, effect.Subject.NodeID())
		return isAlike || isOutage && effect.Subject == d.Subject && isFull
	}
	name := d.Subject.Title() + "'s disk"
	if len(disks.Dirs) > 1 {
		name += " " + humanize.Name(disk.Dir)
	}
	text := wording.Diagnosis{Summary: d.describeFilling(name, disk), Impact: d.describeFillingImpact(disks, disk)}
	text.Evidence, text.Remedy = d.describeFiller(disk, !isFull)
	if own.isFatal {
		text.Summary = describeFull(name, disk) + ", and the broker is down"
		text.Impact = ""
		text.Evidence = d.describeFullDisk(disks, disk)
		text.Remedy = d.describeMakingRoom(disk)
	}
	text.Impact = engine.JoinSentences(text.Impact, alike)
	d.Add(f, text)
}

// fillsBefore orders the disks that need attention.
func fillsBefore(a, b *readings.Disk) bool {
	if a.Filling.IsUrgent != b.Filling.IsUrgent {
		return a.Filling.IsUrgent
	}
	return percentUsed(a) > percentUsed(b)
}

// percentUsed returns the usage of the resource that the disk is running out of, rounded down.
func percentUsed(disk *readings.Disk) int {
	if disk.Filling.OfInodes && disk.Inodes > 0 {
		return int(100 * (1 - float64(disk.FreeInodes)/float64(disk.Inodes)))
	}
	return int(100 * (1 - float64(disk.Available)/float64(disk.Total)))
}

func (d *diagnosis) describeFilling(name string, disk *readings.Disk) string {
	if disk.IsFull() {
		return describeFull(name, disk)
	}
	filling, used := disk.Filling, percentUsed(disk)
	state, end := fmt.Sprintf("%s is %d%% full", name, used), "be full"
	if filling.OfInodes {
		state, end = fmt.Sprintf("%s has used %d%% of its inodes", name, used), "run out"
	}
	switch {
	case filling.FullAt > d.Now:
		return fmt.Sprintf("%s, and will %s in about %s", state, end, humanize.Millis(engine.RoundForecast(filling.FullAt-d.Now)))
	case filling.Peak > used+1:
		return fmt.Sprintf("%s, after reaching %d%%", state, filling.Peak)
	}
	return state
}

func (d *diagnosis) describeFillingImpact(all *readings.Disks, disk *readings.Disk) string {
	left := humanize.Size(disk.Available) + " of " + humanize.Size(disk.Total) + " is free."
	if disk.Filling.OfInodes {
		left = humanize.Plural(disk.FreeInodes, "inode is", "inodes are") + " free."
	}
	switch {
	case d.cluster.isDown(d.broker()):
		return left
	case all.IsVital(disk):
		return left + " The broker stops when a write fails."
	}
	return left + " Its replicas go offline when a write fails."
}

// describeFiller says what fills a disk, and what to do about it.
func (d *diagnosis) describeFiller(disk *readings.Disk, mayGrow bool) (why, next string) {
	const enlarge = "Enlarge the volume, or "
	filler := disk.Filling.Filler
	if filler == nil {
		return "", enlarge + "free space on it. " + keepSegments
	}
	size := humanize.Size(filler.Bytes)
	if disk.Filling.OfInodes {
		size = humanize.Count(filler.Files, "file")
	}
	if filler.Rate > 0 && mayGrow {
		size += ", growing by " + humanize.Size(filler.Rate*60) + " per minute"
	}
	if filler.Topic == "" {
		return describeOtherFiles(disk, size)
	}
	topic := humanize.Name(filler.Topic)
	why = "Topic " + topic + " takes " + size + "."
	switch {
	case disk.Filling.OfInodes:
		return "Topic " + topic + " has " + size + ".", enlarge + "increase that topic's segment.bytes and segment.ms. " + keepSegments
	case filler.IsCopying && !d.cluster.isDown(d.broker()): // all replicas of a broker that is down are out of sync
		return why + " Its replicas on this broker are catching up.", enlarge + "reassign some of its replicas to other brokers."
	case d.isOnlyCompacted(filler.Topic):
		return d.describeCompacted(filler, why)
	case kafka.IsStateTopic(filler.Topic):
		return why + " It holds Kafka's own state.", enlarge + "reassign some of its replicas to other brokers. Do not change its retention."
	case filler.Rate > 0:
		next = enlarge + "slow that topic's producers."
	default:
		next = "Enlarge the volume."
	}
	return why, engine.JoinSentences(next, d.adviseOnRetention(filler.Topic))
}

func describeOtherFiles(disk *readings.Disk, size string) (why, next string) {
	why = "Files outside the broker's partitions take " + size + "."
	if disk.Filling.OfInodes {
		why = "There are " + size + " outside the broker's partitions."
	}
	if filler := disk.Filling.Filler; filler.Stray > filler.Bytes/2 && filler.Rate == 0 && !disk.Filling.OfInodes {
		return why + " Most are stray partitions, which Kafka never deletes.",
			"Enlarge the volume, or move the directories in " + humanize.Name(disk.Dir) + " whose names end in -stray to another volume. " +
				"They may hold the only copy of their messages."
	}
	return why, "Find them with du on the volume of " + humanize.Name(disk.Dir) + ", or enlarge it. " + keepSegments
}

// describeCompacted explains a topic that only the log cleaner can shrink. By default, the cleaner starts once half of a log is dirty
// (min.cleanable.dirty.ratio).
func (d *diagnosis) describeCompacted(filler *readings.Filler, size string) (why, next string) {
	const keepKeys = "Do not add delete to cleanup.policy, which loses keys."
	for _, u := range readings.LogOf(d.cluster.Readings[d.broker()]).Uncleanable {
		if end := strings.LastIndexByte(u.Partition, '-'); end >= 0 && u.Partition[:end] == filler.Topic {
			return size + " The log cleaner has given up on " + humanize.Name(u.Partition) + ".",
				"Enlarge the volume, and find the cleaner's exception in log-cleaner.log. " + keepKeys
		}
	}
	if filler.Dirty > filler.Bytes/4*3 {
		return size + " The log cleaner has not compacted " + humanize.Size(filler.Dirty) + " of it.",
			"Enlarge the volume, and search log-cleaner.log for errors. An open transaction or min.compaction.lag.ms also holds compaction back. " +
				keepKeys
	}
	return size + " It is compacted, so retention does not limit it.",
		"Enlarge the volume, or reassign some of its replicas to other brokers. " + keepKeys
}

func (d *diagnosis) isOnlyCompacted(topic string) bool {
	r := d.Configs.Retention(topic, d.broker())
	return r.Compact && r.Ms < 0 && r.Bytes < 0
}
