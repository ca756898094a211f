package cluster

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file has the facts and the wording that the rules and the causes about disks share.

const keepSegments = "Do not delete segment files by hand."

// describeFull returns the clause for a full disk with the given name.
func describeFull(name string, disk *readings.Disk) string {
	if disk.IsOutOfInodes() && !disk.IsOutOfSpace() {
		return name + " has run out of inodes"
	}
	return name + " is full"
}

// faultPredicates describes the values of readings.Disk.Fault.
var faultPredicates = map[string]string{
	readings.DiskMissing:  "has disappeared",
	readings.DiskDenied:   "is no longer readable",
	readings.DiskIOError:  "returns I/O errors",
	readings.DiskReadOnly: "is on a file system that has become read-only",
	readings.DiskHung:     "does not respond",
}

// describeFault returns the predicate for a disk's fault, including one that only a later release knows.
func describeFault(disk *readings.Disk) string {
	return cmp.Or(faultPredicates[disk.Fault], "has failed")
}

// describeFullDisk returns the evidence that a full disk has stopped the broker.
func (d *diagnosis) describeFullDisk(disks *readings.Disks, disk *readings.Disk) string {
	var filler string
	if disk.Filling != nil {
		filler, _ = d.describeFiller(disk, false)
	}
	free := " is free."
	if disks.At < d.cluster.Stops[d.broker()].Latest {
		free = " was free shortly before it stopped."
	}
	if disk.IsOutOfInodes() && !disk.IsOutOfSpace() {
		return filler
	}
	return engine.JoinSentences(humanize.Size(disk.Available)+" of "+humanize.Size(disk.Total)+free, filler)
}

// describeMakingRoom returns the next step for a broker that is down with a full disk. Retention only runs in a running broker.
func (d *diagnosis) describeMakingRoom(disk *readings.Disk) string {
	return "Enlarge the volume of " + humanize.Name(disk.Dir) + ", or remove files that are not Kafka's. Until then, " +
		d.Subject.String() + " cannot run. " + keepSegments
}

func (d *diagnosis) describeDiskRepair(disk *readings.Disk) string {
	return "Repair or remount the volume of " + humanize.Name(disk.Dir) + ", and then restart " + d.Subject.String() +
		". " + d.adviseOnReplacingDisk()
}

// lastDisks returns the reading of the disks of a broker that is down. It may be from before the broker stopped.
func (d *diagnosis) lastDisks() *readings.Disks {
	observers := d.cluster.Readings[d.broker()]
	return cmp.Or(readings.DisksOf(observers, d.Now), readings.DisksOf(observers, cmp.Or(d.cluster.Stops[d.broker()].Latest, d.Now)))
}

// diskToHalt is the longest time between a reading of a disk's fault and the fencing of the broker that the fault has stopped.
const diskToHalt = 2 * minute

// fatalDisk returns a disk with a problem that can have stopped the broker, or nil. since returns when a disk's problem was seen, or 0.
// A broker outlives the failure of a directory, unless that has the metadata log or is its last (ReplicaManager.handleLogDirFailure).
func (d *diagnosis) fatalDisk(disks *readings.Disks, since func(*readings.Disk) int64) *readings.Disk {
	if disks == nil {
		return nil
	}
	stoppedAt := d.cluster.Stops[d.broker()].Latest
	hasWorkingDisk := slices.ContainsFunc(disks.Dirs, func(disk readings.Disk) bool { return disk.Fault == "" && !disk.IsFull() })
	for i := range disks.Dirs {
		disk := &disks.Dirs[i]
		at := since(disk)
		coincides := max(at-stoppedAt, stoppedAt-at) <= diskToHalt
		mayBeVital := disks.IsVital(disk) || coincides && !disks.KnowsMetadata()
		if at != 0 && (mayBeVital || !hasWorkingDisk) {
			return disk
		}
	}
	return nil
}

// fullDisk returns the full disk that keeps the broker down, or nil. The last reading through a broker precedes its crash, so it is
// extrapolated to the time when the broker was fenced.
func (d *diagnosis) fullDisk() *readings.Disk {
	disks := d.lastDisks()
	return d.fatalDisk(disks, func(disk *readings.Disk) int64 {
		unseen := min(d.cluster.Stops[d.broker()].Latest-disks.At, diskToHalt)
		hasFilledSince := unseen > 0 && disk.Rate > 0 && disk.Rate*unseen/second >= disk.Available
		if disk.IsFull() || hasFilledSince {
			return disks.At
		}
		return 0
	})
}

func (d *diagnosis) hasFullDisk() bool { return d.fullDisk() != nil }

func (d *diagnosis) failedDisk() *readings.Disk {
	return d.fatalDisk(d.lastDisks(), func(disk *readings.Disk) int64 { return disk.FaultSince })
}

// repairDiskFirst replaces the advice to start a broker that cannot run on its disk, whatever has stopped it.
func (d *diagnosis) repairDiskFirst(f *engine.Finding) {
	var repair string
	if disk := d.fullDisk(); disk != nil {
		repair = d.describeMakingRoom(disk)
	} else if disk := d.failedDisk(); disk != nil {
		repair = d.describeDiskRepair(disk)
	}
	if repair != "" {
		f.Addendum.Remedy = engine.JoinSentences(repair, checkBeforeRestart)
	}
}

// groupBacklog is the age, in milliseconds, of the oldest message that a group has not consumed in a topic.
type groupBacklog struct {
	group string
	age   int64
}

// topicReaders describes the groups that have committed offsets in a topic.
type topicReaders struct {
	count int
	// behind lists the groups that are more than a minute behind.
	behind []groupBacklog
	// isComplete is set if the lag of all groups is known.
	isComplete bool
}

func (d *diagnosis) readersOf(topic string) (found topicReaders) {
	found.isComplete = d.SeesAllGroups() && len(d.Freshness) == 0
	var l lag.Group
	for g := range d.View.GroupsFrom("") {
		isMeasured := false
		if d.Tracker.ReadGroup(g.ID, &l) {
			for name, in := range l.Topics {
				if name != topic {
					continue
				}
				isMeasured = true
				found.count++
				if in.Messages > 0 && in.Age.Likely > minute {
					found.behind = append(found.behind, groupBacklog{g.ID, in.Age.Likely})
				} else if in.Unknown > 0 || in.Messages > 0 && in.Age.Most == lag.None {
					found.isComplete = false
				}
			}
			found.isComplete = found.isComplete && (l.Problem == "" || len(l.Partitions) > 0)
		}
		// A subscriber without a committed offset may be anywhere in the log.
		found.isComplete = found.isComplete && (isMeasured || !slices.Contains(g.SubscribedTopics, topic))
	}
	return found
}
