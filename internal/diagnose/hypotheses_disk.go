package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var diskHypotheses = []hypothesis{{
	// A write that fails takes its directory offline, and the broker halts (LogDirFailureChannel). A restart on the full disk fails
	// too, often without mentioning space.
	Name: "diskFull", Title: "a full disk", Symptoms: symptoms{brokerIsDown}, Place: inCluster, Frequency: common,
	Only: hasReadDisks, Requires: questions{ranOutOfDisk}, Scope: wasNearlyFull, Event: ranOutOfDisk,
	Check: "Run df and df -i on its log directories.",
}, {
	// The sidecar's own reads of the directory fail or hang, or the kernel has made the file system read-only.
	Name: "diskFailed", Title: "a failed disk", Symptoms: symptoms{brokerIsDown}, Place: inCluster, Frequency: rare,
	Only: hasReadDisks, Requires: questions{lostDisk}, Event: lostDisk, Check: "Check its volumes, and the kernel's log.",
}}

var hasReadDisks = &question{currentState, func(q *inquiry) fact {
	hasLogged := q.loggedDiskFailure(readings.NoSpace) != "" || q.loggedDiskFailure(readings.DiskError) != ""
	return observedIf(q.lastDisks() != nil || hasLogged, "")
}}

// A disk can fill between two readings, but that is no suspect without a sign.
var wasNearlyFull = &question{currentState, func(q *inquiry) fact {
	isRoomy := func(disk readings.Disk) bool { return disk.Total > 0 && disk.Filling == nil }
	if disks := q.lastDisks(); disks != nil && every(disks.Dirs, isRoomy) {
		return refuted("Its disks had free space at the last reading")
	}
	return fact{}
}}

// stoppedOnRequest rules out the disk for a broker that was shut down, and has not tried to start since. Its disk only matters
// for the next step.
func (q *inquiry) stoppedOnRequest() (f fact, is bool) {
	is = q.ask(wasShutDown).is == isTrue && q.ask(hasRegisteredAgain).is != isTrue && !q.loggedFailure().IsFatal
	return refuted("It requested a controlled shutdown"), is
}

var ranOutOfDisk = &question{currentState, func(q *inquiry) fact {
	disks := q.lastDisks()
	if f, is := q.stoppedOnRequest(); is {
		return f
	}
	if disk := q.fullDisk(); disk != nil {
		return event(describeFull("its disk", disk), q.describeFullDisk(disks, disk)).fixedBy(q.describeMakingRoom(disk))
	}
	stoppedAt := q.cluster.Stops[q.broker()].Latest
	wasFull := func(disk *readings.Disk) int64 {
		if disk.LastFull >= cmp.Or(stoppedAt, q.now)-diskToHalt {
			return disk.LastFull
		}
		return 0
	}
	if disk := q.fatalDisk(disks, wasFull); disk != nil && disk.Fault == "" {
		return event("its disk was full", humanize.Size(disk.Available)+" is free again.").fixedBy("Start it if it has exited.")
	}
	if logged := q.loggedDiskFailure(readings.NoSpace); logged != "" {
		return event("its disk was full", logged).fixedBy("Make sure that its volumes have free space and inodes, and then start it. " + keepSegments)
	}
	hasRoom := func(disk readings.Disk) bool { return disk.Total > 0 && !disk.IsFull() }
	if disks != nil && disks.At > stoppedAt && every(disks.Dirs, hasRoom) {
		return refuted("Its disks have free space")
	}
	return unknown("Its disk space has not been read since it stopped.")
}}

var lostDisk = &question{currentState, func(q *inquiry) fact {
	if f, is := q.stoppedOnRequest(); is {
		return f
	}
	if disk := q.failedDisk(); disk != nil {
		return event("its log directory "+humanize.Name(disk.Dir)+" "+describeFault(disk), "").fixedBy(q.describeDiskRepair(disk))
	}
	if logged := q.loggedDiskFailure(readings.DiskError); logged != "" {
		return event("a log directory has failed", logged).
			fixedBy("Repair its volume, and then start it. " + q.adviseOnReplacingDisk())
	}
	if disks := q.lastDisks(); disks != nil && slices.ContainsFunc(disks.Dirs, func(disk readings.Disk) bool { return disk.Fault != "" }) {
		return hinted("One of its log directories has failed.")
	}
	return unknown("kraftside has seen no disk error, but only reads the disks.")
}}
