package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file decides whether data may be given up to make room on a disk, or to repair one.

// adviseOnRetention returns the step that makes a topic keep less on the broker's disks, or what speaks against that.
func (d *diagnosis) adviseOnRetention(topic string) string {
	const checkSettings = "Before you change its retention, check its cleanup.policy and remote.storage.enable with kafka-configs.sh."
	if d.checker == nil || d.noMetadata {
		return checkSettings
	}
	if d.configs.Uploads(topic) { // neither step loses a message
		return "Kafka deletes a local segment only after it has uploaded it, so check the broker's RemoteCopyLagBytes metric. If uploads " +
			"work, lower local.retention.ms or local.retention.bytes. Do not lower retention.ms, which deletes messages from tiered storage."
	}
	own := func(name string) (string, bool) {
		return d.configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name)
	}
	// A poll gets all settings of a topic, or none.
	policy, isKnown := own("cleanup.policy")
	if !isKnown && !d.polledMetadata {
		policy, isKnown = d.configs.Broker(d.broker(), "log.cleanup.policy")
	}
	retention := d.configs.Retention(topic, d.broker())
	return offer(step{text: "You can also shorten its retention. No group is more than a minute behind in it."},
		precondition{isKnown, checkSettings},
		precondition{!retention.Tiered, "Its uploads to tiered storage are disabled (remote.log.copy.disable). Do not lower retention.ms, " +
			"which deletes the uploaded messages first."},
		precondition{!retention.Compact, "It is compacted, so do not shorten its retention, which loses keys."},
		precondition{strings.Contains(policy, "delete"), "Its cleanup.policy keeps all messages."},
		precondition{!mayHoldState(topic), "Its name suggests that it holds a framework's state, so do not shorten its retention."},
		precondition{retention.Ms >= 0 || retention.Bytes >= 0,
			"It has no known retention limit, so ask its owners whether the old ones are needed."},
		d.isConsumed(topic)).text
}

// mayHoldState reports whether a topic is named like the internal topics of Kafka Streams, Quix Streams or MirrorMaker, or has the
// leading underscore that products such as Schema Registry give to theirs. Their owners read them again, whatever the groups' lag is.
func mayHoldState(topic string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(topic, prefix) }
	hasSuffix := func(suffix string) bool { return strings.HasSuffix(topic, suffix) }
	return slices.ContainsFunc([]string{"_", "changelog__", "repartition__"}, hasPrefix) ||
		slices.ContainsFunc([]string{"-changelog", "-repartition", ".internal"}, hasSuffix)
}

// isConsumed is the precondition that a topic has groups, and that all of them have consumed its old messages.
func (d *diagnosis) isConsumed(topic string) precondition {
	const checkFirst = "Before you change its retention, check the lag of all its groups, which would lose what they have not consumed."
	if d.checker.lag == nil || d.skipsCauses {
		return precondition{otherwise: checkFirst}
	}
	readers := d.checker.readersOf(topic)
	switch {
	case len(readers.behind) > 0:
		return precondition{otherwise: describeRetentionLoss(readers)}
	case !readers.isComplete:
		return precondition{otherwise: checkFirst + " kraftside does not see all of them here."}
	}
	return precondition{readers.count > 0, "No group consumes it, so find out who reads it before you change its retention."}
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
	if d.checker == nil || d.subject.Kind != subject.Broker {
		return checkFirst
	}
	id := d.broker()
	onlyCopies := d.countOnlyCopies(id)
	hadUncleanElection := d.changesBetween(d.now-24*hour, d.now, delta.LeaderUnclean, delta.LeaderEmptied) != nil
	isVoter := slices.ContainsFunc(d.cluster.Quorum.Voters, func(v health.Voter) bool { return v.ID == id })
	return offer(step{text: "If that fails, replace the disk. Its partitions have in-sync replicas elsewhere."},
		precondition{!d.noMetadata && !d.outdatedMetadata, checkFirst},
		precondition{onlyCopies == 0, "Keep the disk's data, which may be the only complete copy of " + humanize.Count(onlyCopies, "partition") + "."},
		precondition{!hadUncleanElection, "Keep the disk's data, which may have the records that an unclean leader election has dropped."},
		precondition{!isVoter, "Keep the disk's data until kafka-metadata-quorum.sh shows that the other controllers are caught up."}).text
}

// countOnlyCopies returns the number of a broker's partitions that are offline, or have no other replica in sync.
func (d *diagnosis) countOnlyCopies(id kafka.NodeID) (count int) {
	isOther := func(replica kafka.NodeID) bool { return replica != id }
	for topic := range d.topics.All() {
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, id) && (p.Leader == kafka.NoNode || !slices.ContainsFunc(p.Isr, isOther)) {
				count++
			}
		}
	}
	return count
}
