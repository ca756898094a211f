package cluster

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

var diskHypotheses = []infer.Hypothesis{{
	// A write that fails takes its directory offline, and the broker halts (LogDirFailureChannel). A restart on the full disk fails
	// too, often without mentioning space.
	Name: "diskFull", Title: "a full disk", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster, Frequency: infer.Common,
	Only: hasReadDisks, Requires: questions{ranOutOfDisk}, Scope: wasNearlyFull, Event: ranOutOfDisk,
	Check: "Run df and df -i on its log directories.",
}, {
	// The sidecar's own reads of the directory fail or hang, or the kernel has made the file system read-only.
	Name: "diskFailed", Title: "a failed disk", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster, Frequency: infer.Rare,
	Only: hasReadDisks, Requires: questions{lostDisk}, Event: lostDisk, Check: "Check its volumes, and the kernel's log.",
}}

var hasReadDisks = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	hasLogged := q.loggedDiskFailure(readings.NoSpace) != "" || q.loggedDiskFailure(readings.DiskError) != ""
	return infer.ObservedIf(q.lastDisks() != nil || hasLogged, "")
})

// A disk can fill between two readings, but that is no suspect without a sign.
var wasNearlyFull = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	isRoomy := func(disk readings.Disk) bool { return disk.Total > 0 && disk.Filling == nil }
	if disks := q.lastDisks(); disks != nil && engine.Every(disks.Dirs, isRoomy) {
		return infer.Refuted("Its disks had free space at the last reading")
	}
	return infer.Fact{}
})

// stoppedOnRequest rules out the disk for a broker that was shut down, and has not tried to start since. Its disk only matters
// for the next step.
func (q *inquiry) stoppedOnRequest() (f infer.Fact, is bool) {
	is = q.Ask(wasShutDown).Is == infer.True && q.Ask(hasRegisteredAgain).Is != infer.True && !q.loggedFailure().IsFatal
	return infer.Refuted("It requested a controlled shutdown"), is
}

var ranOutOfDisk = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	disks := q.lastDisks()
	if f, is := q.stoppedOnRequest(); is {
		return f
	}
	if disk := q.fullDisk(); disk != nil {
		return infer.Recorded(describeFull("its disk", disk), q.describeFullDisk(disks, disk)).FixedBy(q.describeMakingRoom(disk))
	}
	stoppedAt := q.cluster.Stops[q.broker()].Latest
	wasFull := func(disk *readings.Disk) int64 {
		if disk.LastFull >= cmp.Or(stoppedAt, q.Now)-diskToHalt {
			return disk.LastFull
		}
		return 0
	}
	if disk := q.fatalDisk(disks, wasFull); disk != nil && disk.Fault == "" {
		return infer.Recorded("its disk was full", humanize.Size(disk.Available)+" is free again.").FixedBy("Start it if it has exited.")
	}
	if logged := q.loggedDiskFailure(readings.NoSpace); logged != "" {
		return infer.Recorded("its disk was full", logged).
			FixedBy("Make sure that its volumes have free space and inodes, and then start it. " + keepSegments)
	}
	hasRoom := func(disk readings.Disk) bool { return disk.Total > 0 && !disk.IsFull() }
	if disks != nil && disks.At > stoppedAt && engine.Every(disks.Dirs, hasRoom) {
		return infer.Refuted("Its disks have free space")
	}
	return infer.Unknown("Its disk space has not been read since it stopped.")
})

var lostDisk = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	if f, is := q.stoppedOnRequest(); is {
		return f
	}
	if disk := q.failedDisk(); disk != nil {
		return infer.Recorded("its log directory "+humanize.Name(disk.Dir)+" "+describeFault(disk), "").FixedBy(q.describeDiskRepair(disk))
	}
	if logged := q.loggedDiskFailure(readings.DiskError); logged != "" {
		return infer.Recorded("a log directory has failed", logged).
			FixedBy("Repair its volume, and then start it. " + q.adviseOnReplacingDisk())
	}
	if disks := q.lastDisks(); disks != nil && slices.ContainsFunc(disks.Dirs, func(disk readings.Disk) bool { return disk.Fault != "" }) {
		return infer.Hinted("One of its log directories has failed.")
	}
	return infer.Unknown("kraftside has seen no disk error, but only reads the disks.")
})
