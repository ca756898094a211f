package alerts

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// quietExchange is the time between two exchanges of records while no alert is firing or about to.
const quietExchange = 30 * time.Second

// holdPatience limits how long the queries about undelivered resolutions delay new alerts.
const holdPatience = time.Second

// Sender holds the state of a sidecar's alerts. It is implemented by notify.Notifier.
type Sender interface {
	Firing() []notify.Key
	FiringAlert(notify.Key) notify.Alert
	Naming() []notify.Alert
	HoldResolutions(mayHaveRecurred func(*notify.Alert) bool) (hasResolutions bool)
	Learn([]notify.Record)
	Presume([]notify.Alert)
	TakeOver(isOwn func(notify.Key) bool) (firing []notify.Key)
	ProgressOf(*notify.Alert) notify.Progress
}

// exchange is the result of the last request for the peers' records.
type exchange struct {
	at time.Time
	// senders holds, for each peer that responded with records, the alerts that it sends.
	senders map[kafka.NodeID][]notify.Key
	// owned lists the __consumer_offsets partitions that this sidecar then owned, and isUrgent is set if an alert was firing or
	// waiting.
	owned    []int32
	isUrgent bool
}

// takeOver learns what the peers have sent, and continues their alerts about the groups that this sidecar now owns, and
// about the cluster if it now reports that.
//
// Delivery remains at least once. A message is repeated, with the same ID, if its sender loses the group or its store before
// a peer has copied the record, or if no peer with a copy responds before the next sender's alert is due.
func (o *Observation) takeOver(ctx context.Context) {
	var owned []int32
	for i := range o.view.Partitions {
		if p := &o.view.Partitions[i]; p.Answers {
			owned = append(owned, p.Partition)
		}
	}
	// A follower learns of an incident before its alert is due.
	mayFire := slices.ContainsFunc(o.view.Incidents.AllOpen(), func(i *incident.Incident) bool {
		return !i.Subject.IsGroup() || o.isSevereEnough(i.Peak.Severity) && o.selects(i.Group)
	})
	last := &o.exchange
	// In a new pod, the first exchange precedes the metadata, and the peers' pods may be re-created next.
	seeksPeers := len(last.senders) == 0 && o.now.Sub(o.Started).Milliseconds() < recoveryTime
	isDue := mayFire || seeksPeers || last.isUrgent || !slices.Equal(owned, last.owned) || o.now.Sub(last.at).Abs() >= quietExchange
	if isDue && o.PeerRecords != nil {
		*last = exchange{at: o.now, owned: owned, senders: make(map[kafka.NodeID][]notify.Key)}
		for broker, encoded := range o.PeerRecords(ctx) {
			o.learn(broker, encoded)
		}
	}
	firing := o.Sender.TakeOver(func(key notify.Key) bool {
		partition, owns := o.ownsPartitionOf(key.Group)
		isSelected := key.Class != notify.Cluster && key.Cluster == o.cluster && o.selects(key.Group)
		return isSelected && owns && o.freshness.IsCurrent(partition)
	})
	last.isUrgent = len(firing) > 0
	isAboutCluster := func(key notify.Key) bool { return key.Class == notify.Cluster && key.Cluster == o.cluster }
	if slices.ContainsFunc(firing, isAboutCluster) && o.reportsCluster(ctx) {
		o.Sender.TakeOver(isAboutCluster)
	}
}

func (o *Observation) learn(broker kafka.NodeID, encoded []byte) {
	var records []notify.Record
	if json.Unmarshal(encoded, &records) != nil || records == nil {
		return
	}
	sends := []notify.Key{}
	for i := range records {
		if records[i].IsSender {
			sends = append(sends, records[i].Key)
		}
	}
	o.exchange.senders[broker] = sends
	o.Sender.Learn(slices.DeleteFunc(records, func(r notify.Record) bool {
		return r.Class != notify.Cluster && !slices.Contains(o.homeOf(r.Group).Replicas, o.view.NodeID)
	}))
}

// holdResolutions keeps an undelivered resolution from closing a later occurrence of its alert, which a peer may have sent meanwhile.
// Nothing would open that occurrence at the webhook again.
func (o *Observation) holdResolutions(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, holdPatience)
	defer cancel()
	hasResolutions := o.Sender.HoldResolutions(func(a *notify.Alert) bool {
		if o.knowsWhatPeersSent(a) {
			return false
		}
		status := o.Status(ctx, a)
		return status == notify.Continues || status == notify.Unknown
	})
	o.exchange.isUrgent = o.exchange.isUrgent || hasResolutions
}

// knowsWhatPeersSent reports whether the last exchange would have shown a later occurrence of an alert.
func (o *Observation) knowsWhatPeersSent(a *notify.Alert) bool {
	switch {
	case o.view.Scope == pipeline.All: // a standalone instance has no peers
		return true
	case a.Class == notify.Cluster:
		return len(o.exchange.senders) > 0 && o.seesAllProblems
	}
	isSilent := func(id kafka.NodeID) bool { return id != o.view.NodeID && o.exchange.senders[id] == nil }
	home := o.homeOf(a.Group)
	if home.Leader == o.view.NodeID {
		return !slices.ContainsFunc(home.Replicas, isSilent)
	}
	return home.Leader != kafka.NoNode && !isSilent(home.Leader)
}

// homeOf returns the state of a group's __consumer_offsets partition. It has no replicas if that is unknown.
func (o *Observation) homeOf(group string) image.Partition {
	home := image.Partition{Leader: kafka.NoNode}
	number, isKnown := o.view.PartitionOf(group)
	if topic, exists := o.view.Image.Topics().ByName(kafka.OffsetsTopic); exists && isKnown {
		topic.Partition(number, &home)
	}
	return home
}

// handoverStatus returns the status of an alert about a group that another sidecar owns, if that sidecar takes alerts over. Only
// the owner resolves an alert, or both would.
func (o *Observation) handoverStatus(a *notify.Alert) (status notify.Status, isHandedOver bool) {
	sends, takesOver := o.exchange.senders[o.homeOf(a.Group).Leader]
	if _, owns := o.ownsPartitionOf(a.Group); owns || !takesOver {
		return notify.Unknown, false
	}
	if slices.Contains(sends, a.Key) {
		return notify.Transferred, true
	}
	return notify.Unknown, true
}

func (r *Rules) isSevereEnough(severity string) bool {
	return diagnose.Severity(severity).Compare(diagnose.Severity(r.Config.Severity)) <= 0
}
