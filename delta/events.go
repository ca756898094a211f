package delta

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// The kinds of change that move neither a hash nor a rack, and that somebody who
// runs the cluster wants to know of. Partitions, Leaderless and BelowMinISR count
// the partitions that an event of a broker took a replica, the leader, or
// min.insync.replicas from.
const (
	BrokerRestarted    ChangeKind = "brokerRestarted"    // Broker
	BrokerFenced       ChangeKind = "brokerFenced"       // Broker, the counts
	BrokerUnfenced     ChangeKind = "brokerUnfenced"     // Broker, Partitions that have a leader again
	BrokerShuttingDown ChangeKind = "brokerShuttingDown" // Broker, the counts
	DirectoriesLost    ChangeKind = "directoriesLost"    // Broker, Directories, the counts

	LeaderLost        ChangeKind = "leaderLost"        // Topic, TopicID, Partition (the first), Partitions
	LeaderBack        ChangeKind = "leaderBack"        // likewise
	LeaderUnclean     ChangeKind = "leaderUnclean"     // likewise
	LeaderEmptied     ChangeKind = "leaderEmptied"     // likewise
	MinISRLost        ChangeKind = "minIsrLost"        // likewise
	MinISRBack        ChangeKind = "minIsrBack"        // likewise
	FeatureChanged    ChangeKind = "featureChanged"    // Name, Old, New
	ConfigChanged     ChangeKind = "configChanged"     // Resource, Name, Old, New; Topic if it is one's
	QuotaChanged      ChangeKind = "quotaChanged"      // Resource, Name, Old, New
	AclCreated        ChangeKind = "aclCreated"        // Name (its id), New
	AclDeleted        ChangeKind = "aclDeleted"        // Name (its id), Old
	CredentialChanged ChangeKind = "credentialChanged" // Resource, Name (the mechanism), Old and New: "set" or nothing
	VotersChanged     ChangeKind = "votersChanged"     // Old, New: their ids
	ControllerElected ChangeKind = "controllerElected" // Broker (the controller's id), New (the epoch)
	// LogReplaced is no change of the log. It says that another one has begun in its place; with New, that
	// it goes on otherwise from that offset.
	LogReplaced ChangeKind = "logReplaced"
)

// OfBroker reports whether the change is one of a broker, and not of a topic or a
// setting.
func (c *Change) OfBroker() bool {
	switch c.Kind {
	case BrokerRegistered, BrokerUnregistered, BrokerRackChanged, BrokerRestarted, BrokerFenced, BrokerUnfenced, BrokerShuttingDown, DirectoriesLost:
		return true
	}
	return false
}

// Events yields all that happened: what Changes does, and beside it the brokers
// that came and went, the partitions that lost or found a leader, and the
// settings. Its cost follows the number of records. The outage of a broker is one
// event with numbers, and not one for each of its partitions. What brokers told of their
// configuration may be nil.
func (d *Delta) Events(told *brokerconfig.Told) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		partitions := d.partitionEvents(brokerconfig.Configs{Log: d.next.Configs(), Told: told}.MinISR())
		brokers := d.brokerEvents(partitions) // before the rest of the partitions is told: it takes its share of them
		for _, events := range []iter.Seq[Change]{slices.Values(brokers), d.Changes(), slices.Values(partitions.changes), slices.Values(d.settings())} {
			for c := range events {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// brokerEvents are those that Changes does not have. They take their share from
// what became of the partitions.
func (d *Delta) brokerEvents(p *partitionEvents) (list []Change) {
	for _, id := range d.changedBrokers() {
		before, was := d.base.Cluster().Broker(id)
		after, is := d.next.Cluster().Broker(id)
		if !was || !is {
			continue
		}
		again := before.IncarnationID != after.IncarnationID
		if again {
			list = append(list, Change{Kind: BrokerRestarted, Broker: id})
		}
		if lost := lostDirectories(before, after); lost > 0 {
			list = append(list, p.blame(Change{Kind: DirectoriesLost, Broker: id, Directories: lost}))
		}
		if after.InControlledShutdown && !before.InControlledShutdown {
			list = append(list, p.blame(Change{Kind: BrokerShuttingDown, Broker: id}))
		}
		switch {
		case after.Fenced && !before.Fenced && !again: // one that starts is fenced at first
			list = append(list, p.blame(Change{Kind: BrokerFenced, Broker: id}))
		case before.Fenced && !after.Fenced:
			list = append(list, Change{Kind: BrokerUnfenced, Broker: id, Partitions: p.take(LeaderBack)})
		}
	}
	return list
}

// lostDirectories counts the log directories that a broker had and has no more.
func lostDirectories(before, after *image.Broker) (n int) {
	for _, id := range before.LogDirs {
		if !slices.Contains(after.LogDirs, id) {
			n++
		}
	}
	return n
}

// partitionEvents is what became of the partitions that the records name.
type partitionEvents struct {
	left    map[kafka.NodeID]int // how many ISRs a broker left
	changes []Change             // one for each topic and kind
}

// blame gives the event of a broker the partitions that it cost something.
func (p *partitionEvents) blame(c Change) Change {
	c.Partitions = p.left[c.Broker]
	if c.Partitions > 0 {
		c.Leaderless, c.BelowMinISR = p.take(LeaderLost), p.take(MinISRLost)
	}
	return c
}

// take removes the changes of a kind, and returns of how many partitions they are.
func (p *partitionEvents) take(kind ChangeKind) (n int) {
	p.changes = slices.DeleteFunc(p.changes, func(c Change) bool {
		if c.Kind != kind {
			return false
		}
		n += c.Partitions
		return true
	})
	return n
}

// partitionEvents looks at each partition that a record changed, once.
func (d *Delta) partitionEvents(minISR *brokerconfig.MinISR) *partitionEvents {
	if !d.snapshot && len(d.sources) == 0 { // as in a NoOpRecord, which comes twice a second
		return new(partitionEvents)
	}
	w := partitionWalk{d: d, minISR: minISR, out: &partitionEvents{left: make(map[kafka.NodeID]int)}, found: make(map[topicEvent]int)}
	if d.snapshot {
		for t := range d.next.Topics().All() {
			if w.enter(t); w.existed && !w.before.SameRows(t) {
				for number := range t.Partitions() {
					w.partition(number)
				}
			}
		}
		return w.out
	}
	type place struct {
		ref    image.TopicRef
		number int32
	}
	seen := make(map[place]struct{}, len(d.sources))
	for i := range d.sources {
		s := &d.sources[i]
		if s.removed != nil || s.number < 0 || s.kind == record.TypeRegisterBrokerRecord || s.kind == record.TypeUnregisterBrokerRecord {
			continue
		}
		if _, again := seen[place{s.ref, s.number}]; again {
			continue
		}
		seen[place{s.ref, s.number}] = struct{}{}
		if t, ok := d.next.Topics().At(s.ref); ok {
			w.enter(t)
			w.partition(s.number)
		}
	}
	return w.out
}

// partitionWalk compares partitions before and after, topic by topic.
type partitionWalk struct {
	d       *Delta
	out     *partitionEvents
	found   map[topicEvent]int // index of out.changes
	topic   image.Topic
	before  image.Topic
	existed bool
	minISR  *brokerconfig.MinISR
	old     image.Partition
	now     image.Partition
}

type topicEvent struct {
	topic kafka.TopicID
	kind  ChangeKind
}

func (w *partitionWalk) enter(t image.Topic) {
	if w.existed && w.topic.ID() == t.ID() {
		return
	}
	w.topic = t
	w.before, w.existed = w.d.base.Topics().ByID(t.ID())
}

func (w *partitionWalk) partition(number int32) {
	if !w.existed || !w.before.Partition(number, &w.old) || !w.topic.Partition(number, &w.now) {
		return
	}
	for _, id := range w.old.Isr {
		if !slices.Contains(w.now.Isr, id) {
			w.out.left[id]++
		}
	}
	had, has := w.old.Leader != kafka.NoNode, w.now.Leader != kafka.NoNode
	if had && !has && slices.Contains(w.now.Isr, w.old.Leader) {
		w.out.left[w.old.Leader]++ // without eligible leader replicas the last one stays in the ISR
	}
	w.note(number, LeaderLost, had && !has)
	w.note(number, LeaderBack, !had && has)
	unclean := w.now.LeaderRecoveryState == image.LeaderRecovering && w.old.LeaderRecoveryState != image.LeaderRecovering
	w.note(number, LeaderUnclean, unclean)
	w.note(number, LeaderEmptied, !unclean && !had && has && w.leaderEmptied())
	enough, enoughNow := w.enough(&w.old), w.enough(&w.now)
	w.note(number, MinISRLost, enough && !enoughNow)
	w.note(number, MinISRBack, !enough && enoughNow)
}

// leaderEmptied reports whether the directory in which the new leader had the replica is gone. Kafka
// takes such an election for a clean one where the broker was the last in sync, and the log begins anew.
func (w *partitionWalk) leaderEmptied() bool {
	at := slices.Index(w.old.Replicas, w.now.Leader)
	b, ok := w.d.next.Cluster().Broker(w.now.Leader)
	return ok && at >= 0 && at < len(w.old.Directories) && b.HasLost(w.old.Directories[at])
}

// enough reports whether a partition takes records of producers with acks=all.
func (w *partitionWalk) enough(p *image.Partition) bool {
	least, _ := w.minISR.Needed(w.topic.Name(), p)
	return len(p.Isr) >= least
}

func (w *partitionWalk) note(number int32, kind ChangeKind, happened bool) {
	if !happened {
		return
	}
	key := topicEvent{w.topic.ID(), kind}
	i, there := w.found[key]
	if !there {
		i = len(w.out.changes)
		w.found[key] = i
		w.out.changes = append(w.out.changes, Change{Kind: kind, Topic: w.topic.Name(), TopicID: w.topic.ID(), Partition: number})
	}
	c := &w.out.changes[i]
	c.Partitions, c.Partition = c.Partitions+1, min(c.Partition, number)
}
