package safety

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file says whether a reassignment fits on its destinations, and how long it takes.

// Copy is a replica that a reassignment adds.
type Copy struct {
	lag.Partition
	From, To kafka.NodeID
	// throttle is the rate that the plan sets, in bytes per second, or 0.
	throttle int64
}

// Copies returns the replicas that some valid changes add to the existing partitions.
func Copies(m *image.MetadataImage, changes []whatif.Change) (all []Copy) {
	isListed := make(map[Copy]bool)
	eachReassigned(m, changes, func(c *whatif.Change, name lag.Partition, now *image.Partition, target *whatif.NewReplicas) {
		for _, id := range target.Replicas {
			one := Copy{Partition: name, From: now.Leader, To: id}
			isNew := !slices.Contains(now.Replicas, id) || slices.Contains(now.AddingReplicas, id)
			if isNew && !isListed[one] {
				isListed[one], one.throttle = true, c.Throttle
				all = append(all, one)
			}
		}
	})
	return all
}

// Competing returns the replicas that other reassignments are still copying to the destinations of a plan's own copies. h may be nil.
func Competing(h *health.Health, own []Copy) (all []Copy) {
	if h == nil {
		return nil
	}
	isOwn, isDestination := make(map[lag.Partition]bool), make(map[kafka.NodeID]bool)
	for _, one := range own {
		isOwn[one.Partition], isDestination[one.To] = true, true
	}
	for other := range h.OutOfSync {
		name := lag.Partition{Topic: other.Topic, Number: other.Number}
		for _, id := range other.AddingReplicas {
			if isDestination[id] && !isOwn[name] {
				all = append(all, Copy{Partition: name, From: other.Leader, To: id})
			}
		}
	}
	return all
}

func eachReassigned(m *image.MetadataImage, changes []whatif.Change, visit func(*whatif.Change, lag.Partition, *image.Partition, *whatif.NewReplicas)) {
	var now image.Partition
	for i := range changes {
		if changes[i].Kind != whatif.Reassign {
			continue
		}
		r, err := whatif.ParseReassignment(changes[i].Plan)
		if err != nil { // the plan has been validated
			continue
		}
		for _, p := range r.Partitions {
			if topic, exists := m.Topics().ByName(p.Topic); exists && topic.Partition(*p.Partition, &now) {
				visit(&changes[i], lag.Partition{Topic: p.Topic, Number: *p.Partition}, &now, &p)
			}
		}
	}
}

// directoryMoves reports a plan that may copy a log within its broker. The metadata does not have the paths of the directories.
func directoryMoves(m *image.MetadataImage, changes []whatif.Change) (all []check) {
	eachReassigned(m, changes, func(_ *whatif.Change, _ lag.Partition, now *image.Partition, target *whatif.NewReplicas) {
		for i, dir := range target.LogDirs {
			if all == nil && dir != "any" && slices.Contains(now.Replicas, target.Replicas[i]) {
				all = []check{unknown(disks, fmt.Sprintf("the plan may move logs between the directories of broker %d, and kraftside cannot "+
					"tell whether they fit", target.Replicas[i]), "check their sizes and the free space with kafka-log-dirs.sh")}
			}
		}
	})
	return all
}

// NewCopying sums up the copies whose size is in sizes.
func NewCopying(copies, competing []Copy, sizes map[lag.Partition]int64, configs brokerconfig.Configs) *api.Copying {
	out := &api.Copying{Replicas: len(copies)}
	for _, c := range copies {
		size, isMeasured := sizes[c.Partition]
		leaderRate := cmp.Or(c.throttle, throttle.Leader.On(configs, c.Topic, c.Number, c.From))
		followerRate := cmp.Or(c.throttle, throttle.Follower.On(configs, c.Topic, c.Number, c.To))
		out.IsThrottled = out.IsThrottled || leaderRate > 0 || followerRate > 0
		seconds := func(rate int64) float64 {
			if rate == 0 {
				return 0
			}
			return float64(size) / float64(rate)
		}
		part := &api.Copying{Brokers: []api.CopyingBroker{{Broker: c.To, IsDestination: true}}}
		if isMeasured {
			part.Measured, part.Bytes = 1, size
			part.Brokers[0].ReceivedBytes, part.Brokers[0].ReceivingSeconds = size, seconds(followerRate)
			part.Brokers = append(part.Brokers, api.CopyingBroker{Broker: c.From, SendingSeconds: seconds(leaderRate)})
		}
		AddCopying(out, part)
	}
	for _, c := range competing {
		b := out.Broker(c.To)
		b.CompetingReplicas++
		if size, isMeasured := sizes[c.Partition]; isMeasured {
			b.CompetingMeasured++
			b.CompetingBytes += size
		}
	}
	return out
}

// Volumes returns the file systems of the working directories in a reading, or nil if one of them was not measured. d may be nil.
func Volumes(d *readings.Disks) (all []api.Volume) {
	for i := 0; d != nil && i < len(d.Dirs); i++ {
		switch dir := &d.Dirs[i]; {
		case dir.Fault == readings.DiskOffline: // it gets no replica
		case dir.Total == 0:
			return nil
		case !slices.ContainsFunc(all, func(v api.Volume) bool { return v == api.Volume{TotalBytes: dir.Total, AvailableBytes: dir.Available} }):
			all = append(all, api.Volume{TotalBytes: dir.Total, AvailableBytes: dir.Available})
		}
	}
	return all
}

// fullPercent is the usage at which the finding diskFilling is critical.
const fullPercent = 98

func roomOn(v api.Volume) int64 { return v.AvailableBytes - v.TotalBytes/100*(100-fullPercent) }

// space does not subtract the replicas that a broker loses, because Kafka deletes each of them only after its copy is complete.
func (f *Facts) space() (all []check) {
	c := f.Copying
	if c == nil {
		return nil
	}
	var fullest float64
	var fullestBroker kafka.NodeID
	for _, b := range c.Brokers {
		if !b.IsDestination {
			continue
		}
		if b.Volumes == nil {
			all = append(all, unknown(disks, fmt.Sprintf("the free disk space of broker %d is not known", b.Broker),
				"check that it is running, and that kraftside has DESCRIBE on the cluster"))
			continue
		}
		var total, available, room int64
		leastRoom := int64(math.MaxInt64)
		for _, v := range b.Volumes {
			total, available = total+v.TotalBytes, available+v.AvailableBytes
			room, leastRoom = room+roomOn(v), min(leastRoom, roomOn(v))
		}
		receives := fmt.Sprintf("broker %d receives %s, and has %s free", b.Broker, humanize.Size(b.ReceivedBytes), humanize.Size(available))
		const advice = "enlarge its volume, choose another broker, or move partitions off it first"
		switch {
		case b.ReceivedBytes > available:
			all = append(all, unsafe(disks, receives+". A full disk stops the broker", advice))
		case b.ReceivedBytes > room:
			all = append(all, unsafe(disks, fmt.Sprintf("%s. Its disk will be over %d%% full", receives, fullPercent), advice))
		case b.CompetingMeasured != b.CompetingReplicas, b.CompetingBytes > 0 && b.ReceivedBytes+b.CompetingBytes > leastRoom:
			all = append(all, unknown(disks, fmt.Sprintf("another reassignment is still copying to broker %d, which may not have room for both",
				b.Broker), "wait until that reassignment has finished"))
		case b.ReceivedBytes > leastRoom: // LogManager.nextLogDirs
			all = append(all, unknown(disks, receives+", but not on each of its volumes. Kafka chooses the directory with the fewest partitions",
				"check the space of the directories that the plan's log_dirs name"))
		}
		if used := 100 * float64(total-available+b.ReceivedBytes+b.CompetingBytes) / float64(total); used >= fullest {
			fullest, fullestBroker = used, b.Broker
		}
	}
	if c.Measured != c.Replicas { // more are measured if a leader has just changed
		problem := "a leader or its sidecar did not report it"
		if c.Problem != "" {
			problem = humanize.Escape(c.Problem)
		}
		all = append(all, unknown(disks, "the size of some reassigned partitions is not known: "+problem, ""))
	}
	return orSafe(all, disks, fmt.Sprintf("the new replicas fit. The fullest destination, broker %d, reaches %.0f%% of its disk space",
		fullestBroker, math.Ceil(fullest)))
}

func describeCopying(c *api.Copying) string {
	replicas := humanize.Count(c.Replicas, "new replica")
	if c.Measured == 0 {
		return "The reassignment copies " + replicas + " of unknown size."
	}
	text := fmt.Sprintf("The reassignment copies %s to %s", humanize.Size(c.Bytes), replicas)
	if c.Measured < c.Replicas {
		text = fmt.Sprintf("The reassignment copies at least %s to %s", humanize.Size(c.Bytes), replicas)
	}
	if !c.IsThrottled {
		return text + ", without a throttle."
	}
	const secondsPerYear = 365 * 24 * 3600
	if c.Seconds > secondsPerYear {
		return text + ". Under the throttle, that takes more than a year."
	}
	duration := humanize.Seconds(1000 * max(1, int64(math.Ceil(c.Seconds))))
	return text + ". Under the throttle, that takes about " + duration + ", and longer if the partitions receive messages."
}
