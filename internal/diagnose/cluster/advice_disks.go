package cluster

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"slices"
	"strings"
)

// This file decides whether data may be given up to make room on a disk, or to repair one.

// adviseOnRetention returns the step that makes a topic keep less on the broker's disks, or what speaks against that.
func (d *diagnosis) adviseOnRetention(topic string) string {
	const checkSettings = "Before you change its retention, check its cleanup.policy and remote.storage.enable with kafka-configs.sh."
	if d.NoMetadata {
		return checkSettings
	}
	if d.Configs.Uploads(topic) { // neither step loses a message
		return "Kafka deletes a local segment only after it has uploaded it, so check the broker's RemoteCopyLagBytes metric. If uploads " +
			"work, lower local.retention.ms or local.retention.bytes. Do not lower retention.ms, which deletes messages from tiered storage."
	}
	own := func(name string) (string, bool) {
		return d.Configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name)
	}
	// A poll gets all settings of a topic, or none.
	policy, isKnown := own("cleanup.policy")
	if !isKnown && !d.PolledMetadata {
		policy, isKnown = d.Configs.Broker(d.broker(), "log.cleanup.policy")
	}
	retention := d.Configs.Retention(topic, d.broker())
	return engine.Offer(engine.Step{Text: "You can also shorten its retention. No group is more than a minute behind in it."},
		engine.OnlyIf(isKnown, checkSettings),
		engine.OnlyIf(!retention.Tiered, "Its uploads to tiered storage are disabled (remote.log.copy.disable). Do not lower retention.ms, "+
			"which deletes the uploaded messages first."),
		engine.OnlyIf(!retention.Compact, "It is compacted, so do not shorten its retention, which loses keys."),
		engine.OnlyIf(strings.Contains(policy, "delete"), "Its cleanup.policy keeps all messages."),
		engine.OnlyIf(!engine.MayHoldState(topic), "Its name suggests that it holds a framework's state, so do not shorten its retention."),
		engine.OnlyIf(retention.Ms >= 0 || retention.Bytes >= 0,
			"It has no known retention limit, so ask its owners whether the old ones are needed."),
		d.isConsumed(topic)).Text
}

// isConsumed is the precondition that a topic has groups, and that all of them have consumed its old messages.
func (d *diagnosis) isConsumed(topic string) engine.Precondition {
	const checkFirst = "Before you change its retention, check the lag of all its groups, which would lose what they have not consumed."
	if d.Tracker == nil || d.SkipsCauses {
		return engine.OnlyIf(false, checkFirst)
	}
	readers := d.readersOf(topic)
	switch {
	case len(readers.behind) > 0:
		return engine.OnlyIf(false, describeRetentionLoss(readers))
	case !readers.isComplete:
		return engine.OnlyIf(false, checkFirst+" kraftside does not see all of them here.")
	}
	return engine.OnlyIf(readers.count > 0, "No group consumes it, so find out who reads it before you change its retention.")
}

// describeRetentionLoss says which groups would lose messages if a topic's retention were shortened. At least one must be behind.
func describeRetentionLoss(readers topicReaders) string {
	behind := readers.behind
	sorting.StableFunc(behind, func(a, b groupBacklog) int { return cmp.Compare(b.age, a.age) })
	text := fmt.Sprintf("A retention below %s would delete messages that %s has not consumed.",
		humanize.Millis(roundUpAge(behind[0].age)), humanize.Name(behind[0].group))
	var others []string
	for _, b := range behind[1:] {
		others = append(others, humanize.Name(b.group))
	}
	if len(others) > 0 {
		text += " A shorter one also affects " + humanize.And(humanize.Limit(others, humanize.MaxListed)) + "."
	}
	if !readers.isComplete {
		text += " Groups that kraftside does not see here may be further behind."
	}
	return text
}

func roundUpAge(ms int64) int64 {
	unit := int64(minute)
	if ms > 120*minute {
		unit = 60 * minute
	}
	return (ms + unit - 1) / unit * unit
}

// adviseOnReplacingDisk follows the advice to repair a failed disk.
func (d *diagnosis) adviseOnReplacingDisk() string {
	const checkFirst = "Keep the disk's data until kraftside topics shows that its partitions have in-sync replicas elsewhere."
	if d.Subject.Kind != subject.Broker {
		return checkFirst
	}
	id := d.broker()
	onlyCopies := d.countOnlyCopies(id)
	hadUncleanElection := d.ChangesBetween(d.Now-24*hour, d.Now, delta.LeaderUnclean, delta.LeaderEmptied) != nil
	isVoter := slices.ContainsFunc(d.cluster.Quorum.Voters, func(v health.Voter) bool { return v.ID == id })
	return engine.Offer(engine.Step{Text: "If that fails, replace the disk. Its partitions have in-sync replicas elsewhere."},
		engine.OnlyIf(!d.NoMetadata && !d.OutdatedMetadata, checkFirst),
		engine.OnlyIf(onlyCopies == 0, "Keep the disk's data, which may be the only complete copy of "+humanize.Count(onlyCopies, "partition")+"."),
		engine.OnlyIf(!hadUncleanElection, "Keep the disk's data, which may have the records that an unclean leader election has dropped."),
		engine.OnlyIf(!isVoter, "Keep the disk's data until kafka-metadata-quorum.sh shows that the other controllers are caught up.")).Text
}

// countOnlyCopies returns the number of a broker's partitions that are offline, or have no other replica in sync.
func (d *diagnosis) countOnlyCopies(id kafka.NodeID) (count int) {
	isOther := func(replica kafka.NodeID) bool { return replica != id }
	for topic := range d.Topics.All() {
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, id) && (p.Leader == kafka.NoNode || !slices.ContainsFunc(p.Isr, isOther)) {
				count++
			}
		}
	}
	return count
}
