package cluster

import (
	"cmp"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/isrshrink"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"maps"
	"slices"
)

// This file finds the broker that troubled partitions have in common, if all of their brokers are running.

type link = isrshrink.Link

// replica is a follower that is outside a partition's ISR.
type replica struct {
	link
	topic                               string
	number                              int32
	isBelowMinISR, isAlone, isThrottled bool // isAlone is set if only the leader is in sync
}

// replicationFacts holds the replicas that running brokers lack. A partition's replicas are adjacent in each list.
type replicationFacts struct {
	// lagging holds the established replicas, and adding those that a reassignment is adding.
	lagging, adding []replica
	// reassigning holds the topics that have a reassignment. isIncomplete is set if there were too many partitions to examine.
	reassigning  map[string]bool
	isIncomplete bool
	// faults holds the lagging replicas by the broker at fault. It omits those for which no single broker fits.
	faults map[kafka.NodeID]*replicationFault
	// attributed counts the partitions in faults.
	attributed health.Outage
	// flapping holds the links whose ISRs keep shrinking, by the broker at fault.
	flapping map[kafka.NodeID][]link
}

// replicationFault holds the lagging replicas that one broker accounts for.
type replicationFault struct {
	replicas []replica
	// isLeader is set if its followers cannot fetch from it. It may then lag as a follower too.
	isLeader bool
	// returnedAt is when it was last unfenced, if it has not caught up since.
	returnedAt int64
}

// maxReplicasExamined bounds the work per diagnosis. Beyond it, only the findings about the whole cluster are reported.
const maxReplicasExamined = 50_000

// replicas returns the facts about replication, which are gathered once for all subjects.
func (d *diagnosis) replicas() *replicationFacts {
	if d.cluster.replication == nil {
		r := d.findOutOfSync()
		r.flapping = d.findFlapping()
		if len(r.lagging) > 0 {
			d.attribute(r)
		}
		d.cluster.replication = r
	}
	return d.cluster.replication
}

func (d *diagnosis) findOutOfSync() *replicationFacts {
	r, examined := new(replicationFacts), 0
	for p := range d.cluster.OutOfSync {
		if examined++; examined > maxReplicasExamined {
			return &replicationFacts{isIncomplete: true}
		}
		if len(p.AddingReplicas) > 0 {
			if r.reassigning == nil {
				r.reassigning = make(map[string]bool)
			}
			r.reassigning[p.Topic] = true
		}
		if p.Leader == kafka.NoNode {
			continue
		}
		isUnexplained := !slices.ContainsFunc(p.Replicas, func(id kafka.NodeID) bool {
			return health.Lacks(p.Partition, id) && !d.canReplicate(p.Partition, id)
		})
		for _, id := range p.Replicas {
			if slices.Contains(p.Isr, id) || !d.canReplicate(p.Partition, id) {
				continue
			}
			one := replica{
				Leader: p.Leader, Follower: id, topic: p.Topic, number: p.Number,
				isBelowMinISR: d.isBelowMinISR(p.Topic, p.Partition), isAlone: len(p.Isr) == 1,
			}
			one.isThrottled = d.throttleOf(&one) != 0
			if slices.Contains(p.AddingReplicas, id) {
				r.adding = append(r.adding, one)
			} else if isUnexplained {
				r.lagging = append(r.lagging, one)
			}
		}
	}
	return r
}

// canReplicate reports whether a broker is running, and still has the log directory of its replica.
func (d *diagnosis) canReplicate(p *image.Partition, id kafka.NodeID) bool {
	b, exists := d.Image.Cluster().Broker(id)
	if !exists || d.cluster.isDown(id) {
		return false
	}
	i := slices.Index(p.Replicas, id)
	return i >= len(p.Directories) || !b.HasLost(p.Directories[i])
}

// rejoinTime is how long even an up-to-date broker may take to rejoin its ISRs after it has been unfenced.
const rejoinTime = minute

// attribute assigns the lagging replicas to brokers. A follower that has never left an ISR since it returned is no evidence against
// its leaders, unless it has had the time and the bandwidth to catch up.
func (d *diagnosis) attribute(r *replicationFacts) {
	returnedAt, isThrottled := make(map[kafka.NodeID]int64), make(map[kafka.NodeID]bool)
	for _, one := range r.lagging {
		wereThrottled, isKnown := isThrottled[one.Follower]
		if !isKnown {
			returnedAt[one.Follower] = d.catchingUpSince(one.Follower)
		}
		isThrottled[one.Follower] = one.isThrottled && (wereThrottled || !isKnown)
	}
	isRecent := func(at int64) bool { return at != 0 && d.metadataTime()-at < catchUpTime }
	broken := make(map[link]bool)
	for _, one := range r.lagging {
		at := returnedAt[one.Follower]
		if isExcused := isRecent(at) || at != 0 && isThrottled[one.Follower]; !isExcused {
			broken[one.link] = true
		}
	}
	culprits := d.commonFactors(broken)
	isRollingRestart := slices.ContainsFunc(d.cluster.Down, func(id kafka.NodeID) bool { return isRecent(d.cluster.Stops[id].Latest) })
	r.faults = make(map[kafka.NodeID]*replicationFault)
	var attributed []replica
	for _, one := range r.lagging {
		id, hasCulprit := culprits[one.link]
		switch at := returnedAt[one.Follower]; {
		case hasCulprit:
		case at != 0 && d.metadataTime()-at < rejoinTime:
			continue
		case isRecent(at) && isRollingRestart && !one.isBelowMinISR: // see isEffectOf
			continue
		case at != 0 || isThrottled[one.Follower]:
			id = one.Follower
		default:
			continue
		}
		if r.faults[id] == nil {
			r.faults[id] = &replicationFault{returnedAt: returnedAt[id]}
		}
		r.faults[id].replicas = append(r.faults[id].replicas, one)
		r.faults[id].isLeader = r.faults[id].isLeader || id == one.Leader
		attributed = append(attributed, one)
	}
	r.attributed = outageOfReplicas(attributed)
}

// commonFactors returns the broker at fault for each broken link that has one. A leader is a suspect if it has lost several followers
// that are in sync elsewhere, and a follower if it has lost several leaders. A suspect is at fault if one of its links has no other suspect.
func (d *diagnosis) commonFactors(broken map[link]bool) map[link]kafka.NodeID {
	numFollowers, numLeaders := make(map[kafka.NodeID]int), make(map[kafka.NodeID]int)
	for l := range broken {
		numFollowers[l.Leader]++
		numLeaders[l.Follower]++
	}
	badLeaders, badFollowers := make(map[kafka.NodeID]bool), make(map[kafka.NodeID]bool)
	worksElsewhere := d.followsElsewhere(broken)
	for l := range broken {
		isLeaderSuspect, isFollowerSuspect := numFollowers[l.Leader] > 1, numLeaders[l.Follower] > 1
		if isLeaderSuspect && !isFollowerSuspect && worksElsewhere(l.Follower) {
			badLeaders[l.Leader] = true
		}
		if isFollowerSuspect && !isLeaderSuspect {
			badFollowers[l.Follower] = true
		}
	}
	culprits := make(map[link]kafka.NodeID)
	for l := range broken {
		if badLeaders[l.Leader] {
			culprits[l] = l.Leader
		} else if badFollowers[l.Follower] || badLeaders[l.Follower] {
			culprits[l] = l.Follower
		}
	}
	return culprits
}

// maxWitnessSearch limits the partitions that followsElsewhere examines. With any usual placement, the first few suffice.
const maxWitnessSearch = 20_000

// followsElsewhere returns a function that reports whether a broker is an in-sync follower on a link that is not broken.
func (d *diagnosis) followsElsewhere(broken map[link]bool) func(kafka.NodeID) bool {
	known := make(map[kafka.NodeID]bool)
	search := func(id kafka.NodeID) bool {
		examined := 0
		for topic := range d.Topics.All() {
			for _, p := range topic.Partitions() {
				isFollower := p.Leader != id && p.Leader != kafka.NoNode && slices.Contains(p.Isr, id)
				if isFollower && !broken[link{Leader: p.Leader, Follower: id}] {
					return true
				}
				if examined++; examined == maxWitnessSearch {
					return false
				}
			}
		}
		return false
	}
	return func(id kafka.NodeID) bool {
		if _, isKnown := known[id]; !isKnown {
			known[id] = search(id)
		}
		return known[id]
	}
}

// catchingUpSince returns when a broker was last unfenced, or 0 if it has, or may have, left an ISR since.
func (d *diagnosis) catchingUpSince(id kafka.NodeID) int64 {
	shrinks := &d.View.ISRShrinks
	for l := range shrinks.Links {
		if l.Follower == id {
			return 0
		}
	}
	for _, c := range d.Changes() {
		if c.Kind != delta.BrokerUnfenced || c.Broker != id {
			continue
		}
		if isObserved := shrinks.Since != 0 && shrinks.Since <= c.At; isObserved || d.metadataTime()-c.At < catchUpTime {
			return c.At
		}
		break
	}
	return 0
}

// metadataTime returns the time that the metadata describes. For files, the present may be much later.
func (d *diagnosis) metadataTime() int64 {
	if d.Offline || d.OutdatedMetadata {
		return d.Image.Provenance().AppendTime
	}
	return d.Now
}

// minFlaps is the number of shrinks from which an ISR is flapping. One overload or network fault can cause two.
const minFlaps = 3

// findFlapping returns the flapping links by the broker at fault. A link without a common factor is listed under its follower.
func (d *diagnosis) findFlapping() map[kafka.NodeID][]link {
	shrinks := d.View.ISRShrinks.Links
	if len(shrinks) == 0 {
		return nil
	}
	recent := make(map[link]bool)
	for l, series := range shrinks {
		if series.Count > 1 && d.metadataTime()-series.Last <= isrshrink.QuietPeriod {
			recent[l] = true
		}
	}
	culprits, flapping := d.commonFactors(recent), make(map[kafka.NodeID][]link)
	for _, l := range sorting.Collect(maps.Keys(recent), compareLinks) {
		id, hasCulprit := culprits[l]
		if !hasCulprit {
			id = l.Follower
		}
		flapping[id] = append(flapping[id], l)
	}
	maps.DeleteFunc(flapping, func(_ kafka.NodeID, links []link) bool {
		return !slices.ContainsFunc(links, func(l link) bool { return shrinks[l].Count >= minFlaps })
	})
	return flapping
}

func compareLinks(a, b link) int {
	return cmp.Or(cmp.Compare(a.Leader, b.Leader), cmp.Compare(a.Follower, b.Follower))
}

// tie returns the only broken link, if nothing shows which of its ends is at fault.
func (r *replicationFacts) tie() (only link, isTie bool) {
	if len(r.lagging) == 0 || len(r.faults) > 0 {
		return only, false
	}
	only = r.lagging[0].link
	return only, engine.Every(r.lagging, func(one replica) bool { return one.link == only })
}

// outageOfReplicas counts the partitions of some replicas, and names the first with each problem.
func outageOfReplicas(replicas []replica) (o health.Outage) {
	for i, one := range replicas {
		if i > 0 && one.topic == replicas[i-1].topic && one.number == replicas[i-1].number {
			continue
		}
		count := func(list *health.Partitions) {
			if list.Count++; list.First == nil {
				list.First = []health.Partition{{Topic: one.topic, Number: one.number}}
			}
		}
		count(&o.UnderReplicated)
		if one.isBelowMinISR {
			count(&o.UnderMinISR)
		}
		if one.isBelowMinISR && one.topic == kafka.OffsetsTopic {
			count(&o.OffsetsUnderMinISR)
		}
	}
	return o
}

func leadersOf(replicas []replica) []kafka.NodeID {
	return engine.Distinct(replicas, func(one replica) kafka.NodeID { return one.Leader })
}

func followersOf(replicas []replica) []kafka.NodeID {
	return engine.Distinct(replicas, func(one replica) kafka.NodeID { return one.Follower })
}

func filterReplicas(all []replica, matches func(replica) bool) []replica {
	return slices.DeleteFunc(slices.Clone(all), func(one replica) bool { return !matches(one) })
}
