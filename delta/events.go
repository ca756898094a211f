package delta

import (
	"iter"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// These change kinds affect neither a topic hash nor a rack, but matter to cluster operators. In a broker event,
// Partitions counts the partitions that lost a replica, Leaderless counts the partitions that lost their leader, and
// BelowMinISR counts the partitions that fell below min.insync.replicas.
const (
	BrokerRestarted    ChangeKind = "brokerRestarted"    // Broker; Name, Old and New if a listener changed
	BrokerFenced       ChangeKind = "brokerFenced"       // Broker, the counts
	BrokerUnfenced     ChangeKind = "brokerUnfenced"     // Broker, Partitions (the number that regained a leader)
	BrokerShuttingDown ChangeKind = "brokerShuttingDown" // Broker, the counts
	DirectoriesLost    ChangeKind = "directoriesLost"    // Broker, Directories, the counts

	LeaderLost        ChangeKind = "leaderLost"        // Topic, TopicID, Partition (the lowest), Partitions
	LeaderBack        ChangeKind = "leaderBack"        // same as LeaderLost
	LeaderUnclean     ChangeKind = "leaderUnclean"     // same as LeaderLost
	LeaderEmptied     ChangeKind = "leaderEmptied"     // same as LeaderLost
	MinISRLost        ChangeKind = "minIsrLost"        // same as LeaderLost
	MinISRBack        ChangeKind = "minIsrBack"        // same as LeaderLost
	FeatureChanged    ChangeKind = "featureChanged"    // Name, Old, New
	ConfigChanged     ChangeKind = "configChanged"     // Resource, Name, Old, New; Topic for a topic config
	QuotaChanged      ChangeKind = "quotaChanged"      // Resource, Name, Old, New
	AclCreated        ChangeKind = "aclCreated"        // Name (ACL ID), New, Acl
	AclDeleted        ChangeKind = "aclDeleted"        // Name (ACL ID), Old, Acl
	CredentialChanged ChangeKind = "credentialChanged" // Resource, Name (mechanism), Old, New ("set" or empty)
	VotersChanged     ChangeKind = "votersChanged"     // Old, New (voter IDs)
	ControllerElected ChangeKind = "controllerElected" // Broker (controller ID), New (epoch)
	// MigratedFromZooKeeper stands for all the topics and settings that a migration copied (KIP-866). New is the number
	// of topics, and Partitions is the number of partitions.
	MigratedFromZooKeeper ChangeKind = "migratedFromZooKeeper"
	// LogReplaced does not come from a record. It means that a different metadata log has replaced the previous one or,
	// if New is set, that the log diverges from that offset onward.
	LogReplaced ChangeKind = "logReplaced"
	// SourceChanged does not come from a record either. It means that kraftside switched between the metadata log and
	// polling. New is "poll" or "log".
	SourceChanged ChangeKind = "sourceChanged"
)

// OfBroker reports whether the change concerns a broker rather than a topic or a setting.
func (c *Change) OfBroker() bool {
	switch c.Kind {
	case BrokerRegistered, BrokerUnregistered, BrokerRackChanged, BrokerRestarted,
		BrokerFenced, BrokerUnfenced, BrokerShuttingDown, DirectoriesLost:
		return true
	}
	return false
}

// Events yields the same changes as Changes, plus broker lifecycle events, partitions that lost or regained a leader,
// and setting changes. Its cost is proportional to the number of records. A broker outage is reported as one event with
// partition counts, not as one event per partition. reported is the configuration that the brokers reported, and may be
// nil. A migration from ZooKeeper is a single event.
func (d *Delta) Events(reported *brokerconfig.Told) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		if d.migrated {
			t := d.next.Topics()
			yield(Change{Kind: MigratedFromZooKeeper, New: strconv.Itoa(t.NumTopics()), Partitions: t.NumPartitions()})
			return
		}
		partitions := d.partitionEvents(brokerconfig.Configs{Log: d.next.Configs(), Told: reported}.MinISR())
		brokers := d.brokerEvents(partitions) // must run first: it removes the partition events that it accounts for
		for _, events := range []iter.Seq[Change]{
			slices.Values(brokers), d.Changes(), slices.Values(partitions.changes), slices.Values(d.settings()),
		} {
			for c := range events {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// restart returns the event for a broker's restart, with the first listener that it no longer advertises as before. Polled
// metadata has only the listener that kraftside uses.
func (d *Delta) restart(before, after *image.Broker) Change {
	c := Change{Kind: BrokerRestarted, Broker: after.ID}
	if d.base.Provenance().Polled() || d.next.Provenance().Polled() {
		return c
	}
	for _, old := range before.EndPoints {
		if slices.Contains(after.EndPoints, old) {
			continue
		}
		c.Name, c.Old = old.Name, endPointText(old)
		if i := slices.IndexFunc(after.EndPoints, func(e image.EndPoint) bool { return e.Name == old.Name }); i >= 0 {
			c.New = endPointText(after.EndPoints[i])
		}
		break
	}
	return c
}

func endPointText(e image.EndPoint) string {
	return wording.EndPoint(e.SecurityProtocol, e.Host, e.Port)
}

// brokerEvents returns the broker events that Changes does not report. Partition events that belong to a broker event
// are merged into that event and removed from p.
func (d *Delta) brokerEvents(p *partitionEvents) (list []Change) {
	for _, id := range d.changedBrokers() {
		before, was := d.base.Cluster().Broker(id)
		after, is := d.next.Cluster().Broker(id)
		if !was || !is {
			continue
		}
		again := before.IncarnationID != after.IncarnationID
		if again {
			list = append(list, d.restart(before, after))
		}
		if lost := lostDirectories(before, after); lost > 0 {
			list = append(list, p.attribute(Change{Kind: DirectoriesLost, Broker: id, Directories: lost}))
		}
		if after.InControlledShutdown && !before.InControlledShutdown {
			list = append(list, p.attribute(Change{Kind: BrokerShuttingDown, Broker: id}))
		}
		switch {
		case after.Fenced && !before.Fenced && !again: // a restarted broker always begins fenced
			list = append(list, p.attribute(Change{Kind: BrokerFenced, Broker: id, WasFollower: p.left[id] > 0 && !p.led[id]}))
		case before.Fenced && !after.Fenced:
			list = append(list, Change{Kind: BrokerUnfenced, Broker: id, Partitions: p.take(LeaderBack)})
		}
	}
	return list
}

// lostDirectories counts the log directories that a broker's old registration lists and its new registration does not.
func lostDirectories(before, after *image.Broker) (n int) {
	for _, id := range before.LogDirs {
		if !slices.Contains(after.LogDirs, id) {
			n++
		}
	}
	return n
}

// partitionEvents summarizes what happened to the partitions that a delta's records refer to.
type partitionEvents struct {
	left    map[kafka.NodeID]int  // number of ISRs that each broker left
	led     map[kafka.NodeID]bool // the brokers that have lost a leadership
	changes []Change              // one per topic and kind
}

// attribute returns broker event c with its counts of affected partitions filled in.
func (p *partitionEvents) attribute(c Change) Change {
	c.Partitions = p.left[c.Broker]
	if c.Partitions > 0 {
		c.Leaderless, c.BelowMinISR = p.take(LeaderLost), p.take(MinISRLost)
	}
	return c
}

// take removes all changes of the given kind and returns the number of partitions that they covered.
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

// partitionEvents compares the old and new state of every changed partition, visiting each partition once.
func (d *Delta) partitionEvents(minISR *brokerconfig.MinISR) *partitionEvents {
	if !d.snapshot && len(d.sources) == 0 { // fast path for NoOpRecord, which arrives twice per second
		return new(partitionEvents)
	}
	w := partitionWalk{
		d: d, minISR: minISR, found: make(map[topicEvent]int),
		out: &partitionEvents{left: make(map[kafka.NodeID]int), led: make(map[kafka.NodeID]bool)},
	}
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
		if s.removed != nil || s.number < 0 || s.kind == record.TypeRegisterBrokerRecord ||
			s.kind == record.TypeUnregisterBrokerRecord {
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

// partitionWalk compares the old and new state of partitions, one topic at a time.
type partitionWalk struct {
	d       *Delta
	out     *partitionEvents
	found   map[topicEvent]int // index into out.changes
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
	if had && w.now.Leader != w.old.Leader {
		w.out.led[w.old.Leader] = true
	}
	if had && !has && slices.Contains(w.now.Isr, w.old.Leader) {
		w.out.left[w.old.Leader]++ // without eligible leader replicas, the last replica stays in the ISR
	}
	w.note(number, LeaderLost, had && !has)
	w.note(number, LeaderBack, !had && has)
	unclean := w.now.LeaderRecoveryState == image.LeaderRecovering &&
		w.old.LeaderRecoveryState != image.LeaderRecovering
	w.note(number, LeaderUnclean, unclean)
	w.note(number, LeaderEmptied, !unclean && !had && has && w.leaderEmptied())
	enough, enoughNow := w.meetsMinISR(&w.old), w.meetsMinISR(&w.now)
	w.note(number, MinISRLost, enough && !enoughNow)
	w.note(number, MinISRBack, !enough && enoughNow)
}

// leaderEmptied reports whether the partition's new leader has lost the log directory that held its replica. If that
// broker was the last in-sync replica, Kafka treats the election as clean even though the log restarts empty.
func (w *partitionWalk) leaderEmptied() bool {
	at := slices.Index(w.old.Replicas, w.now.Leader)
	b, ok := w.d.next.Cluster().Broker(w.now.Leader)
	return ok && at >= 0 && at < len(w.old.Directories) && b.HasLost(w.old.Directories[at])
}

// meetsMinISR reports whether the partition has enough in-sync replicas to accept writes with acks=all.
func (w *partitionWalk) meetsMinISR(p *image.Partition) bool {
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
		w.out.changes = append(w.out.changes, Change{
			Kind: kind, Topic: w.topic.Name(), TopicID: w.topic.ID(), Partition: number,
		})
	}
	c := &w.out.changes[i]
	c.Partitions, c.Partition = c.Partitions+1, min(c.Partition, number)
}
