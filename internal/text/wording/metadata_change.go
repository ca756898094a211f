package wording

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file describes changes to the cluster metadata. cause_topic.go has the changes that are also rebalance causes.

// ChangeTopicCreated returns a message stating that a topic was created.
func ChangeTopicCreated(topic string, partitions int) string {
	return TopicWasCreated(topic) + " with " + humanize.Count(partitions, "partition")
}

// ChangeReplicas returns a message that shows a partition's replicas before and after a reassignment.
func ChangeReplicas(topic string, partition int32, before, after []kafka.NodeID) string {
	return fmt.Sprintf("replicas of %s: %v -> %v", dashedPartition(topic, partition), before, after)
}

// ChangeReplicaRacks returns a message that shows a partition's replica racks before and after a change.
func ChangeReplicaRacks(topic string, partition int32, before, after []string) string {
	return fmt.Sprintf("racks of %s: %s -> %s", dashedPartition(topic, partition), racksOrNone(before), racksOrNone(after))
}

// ChangeBrokerRegistered returns a message stating that a broker joined the cluster. rack holds the broker's rack, or
// is empty if it has none.
func ChangeBrokerRegistered(broker kafka.NodeID, rack []string) string {
	return fmt.Sprintf("broker %d registered %s", broker, inRack(rack))
}

// ChangeBrokerUnregistered returns a message stating that a broker was removed from the cluster. rack holds the
// broker's rack, or is empty if it had none.
func ChangeBrokerUnregistered(broker kafka.NodeID, rack []string) string {
	return fmt.Sprintf("broker %d %s was unregistered", broker, inRack(rack))
}

// ChangeBrokerRack returns a message stating that a broker registered with a different rack. before and after each hold
// one rack, or are empty for no rack.
func ChangeBrokerRack(broker kafka.NodeID, before, after []string) string {
	return fmt.Sprintf("broker %d moved from %s to %s", broker, racksOrNone(before), racksOrNone(after))
}

// ChangeBrokerRestarted returns a message stating that a broker registered again.
func ChangeBrokerRestarted(broker kafka.NodeID) string {
	return fmt.Sprintf("broker %d restarted", broker)
}

// ChangeListener returns a message stating that a broker restarted, and advertises a listener differently. before and after
// are results of EndPoint. after is empty if the listener was removed.
func ChangeListener(broker kafka.NodeID, listener, before, after string) string {
	if after == "" {
		return fmt.Sprintf("broker %d restarted without its listener %s, which was %s", broker, listener, before)
	}
	return fmt.Sprintf("broker %d restarted, and advertises its listener %s as %s instead of %s", broker, listener, after, before)
}

// EndPoint describes a listener's security protocol and advertised address.
func EndPoint(securityProtocol int16, host string, port uint16) string {
	protocols := []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}
	protocol := fmt.Sprint("protocol ", securityProtocol)
	if securityProtocol >= 0 && int(securityProtocol) < len(protocols) {
		protocol = protocols[securityProtocol]
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return fmt.Sprintf("%s://%s:%d", protocol, host, port)
}

// ReplicaLoss counts the partitions that lost a replica, and how many of them are leaderless or below
// min.insync.replicas as a result.
type ReplicaLoss struct{ Partitions, Leaderless, BelowMinISR int }

// suffix describes the replica loss as text to append to a broker event's message. It returns "" if no partition was
// affected.
func (l ReplicaLoss) suffix() string {
	if l.Partitions == 0 {
		return ""
	}
	text := ": " + humanize.Count(l.Partitions, "partition") + " lost a replica"
	if l.Leaderless > 0 {
		text += ", " + humanize.Plural(l.Leaderless, "has", "have") + " no leader"
	}
	if l.BelowMinISR > 0 {
		text += ", " + humanize.Plural(l.BelowMinISR, "is", "are") + " below min.insync.replicas"
	}
	return text
}

// ChangeBrokerFenced returns a message stating that the controller fenced a broker.
func ChangeBrokerFenced(broker kafka.NodeID, loss ReplicaLoss) string {
	return fmt.Sprintf("broker %d was fenced%s", broker, loss.suffix())
}

// ChangeBrokerShuttingDown returns a message stating that a broker entered controlled shutdown.
func ChangeBrokerShuttingDown(broker kafka.NodeID, loss ReplicaLoss) string {
	return fmt.Sprintf("broker %d began a controlled shutdown%s", broker, loss.suffix())
}

// ChangeDirectoriesLost returns a message stating that some of a broker's log directories failed.
func ChangeDirectoriesLost(broker kafka.NodeID, directories int, loss ReplicaLoss) string {
	return fmt.Sprintf("broker %d lost %s%s", broker, humanize.Plural(directories, "log directory", "log directories"),
		loss.suffix())
}

// ChangeBrokerUnfenced returns a message stating that a broker is in service, and how many offline partitions regained
// a leader as a result.
func ChangeBrokerUnfenced(broker kafka.NodeID, recovered int) string {
	if recovered == 0 {
		return fmt.Sprintf("broker %d was unfenced", broker)
	}
	return fmt.Sprintf("broker %d was unfenced, and %s a leader again", broker,
		humanize.Plural(recovered, "partition has", "partitions have"))
}

// ChangedPartitions identifies the partitions of one topic that a change affected. Partition is used only if Count is
// 1.
type ChangedPartitions struct {
	Topic     string
	Partition int32
	Count     int
}

// with returns a clause that has the partitions as its subject, followed by the singular or plural predicate as
// appropriate.
func (p ChangedPartitions) with(singular, plural string) string {
	if p.Count == 1 {
		return dashedPartition(p.Topic, p.Partition) + " " + singular
	}
	return fmt.Sprintf("%d partitions of topic %s %s", p.Count, humanize.Name(p.Topic), plural)
}

// ChangeLeaderLost returns a message stating that partitions went offline.
func ChangeLeaderLost(p ChangedPartitions) string { return p.with("has no leader", "have no leader") }

// ChangeLeaderBack returns a message stating that partitions are online again.
func ChangeLeaderBack(p ChangedPartitions) string {
	return p.with("has a leader again", "have a leader again")
}

// ChangeLeaderUnclean returns a message stating that leaders were elected from outside the ISR.
func ChangeLeaderUnclean(p ChangedPartitions) string {
	return p.with("had an unclean leader election", "had unclean leader elections") + ", so records may have been lost"
}

// ChangeLeaderEmptied returns a message stating that the elected leaders had lost their data.
func ChangeLeaderEmptied(p ChangedPartitions) string {
	return p.with("elected a leader whose disk was replaced", "elected leaders whose disks were replaced") +
		", so records may have been lost"
}

// ChangeMinISRLost returns a message stating that partitions have too few in-sync replicas.
func ChangeMinISRLost(p ChangedPartitions) string {
	return p.with("is below min.insync.replicas", "are below min.insync.replicas")
}

// ChangeMinISRBack returns a message stating that partitions have enough in-sync replicas again.
func ChangeMinISRBack(p ChangedPartitions) string {
	return p.with("meets min.insync.replicas again", "meet min.insync.replicas again")
}

// ChangeVoters returns a message stating that the quorum's voters changed. Both lists are already formatted, and before
// is empty for the initial voter set.
func ChangeVoters(before, after string) string {
	if before == "" {
		return "the quorum voters are " + after
	}
	return "the quorum voters changed from " + before + " to " + after
}

// ChangeControllerElected returns a message stating that the quorum has a new leader.
func ChangeControllerElected(controller kafka.NodeID, epoch string) string {
	return fmt.Sprintf("controller %d became the quorum leader in epoch %s", controller, epoch)
}

// ChangeLogReplaced returns a message stating that the metadata log lost its records from the given offset onward, or
// all of its records if offset is empty.
func ChangeLogReplaced(offset string) string {
	if offset == "" {
		return "a new metadata log began because the controllers were reformatted"
	}
	return "the metadata log was truncated to offset " + offset + " because the controllers are running with an older copy of their data"
}

// ChangeMigratedFromZooKeeper returns a message stating that a controller copied the cluster metadata from ZooKeeper.
func ChangeMigratedFromZooKeeper(topics, partitions int) string {
	return fmt.Sprintf("the cluster metadata was migrated from ZooKeeper to KRaft: %s with %s",
		humanize.Count(topics, "topic"), humanize.Count(partitions, "partition"))
}

// ChangeACLCreated returns a message stating that an ACL was created. acl must already be formatted.
func ChangeACLCreated(acl string) string { return "new ACL: " + acl }

// ChangeACLDeleted returns a message stating that an ACL was deleted. acl must already be formatted.
func ChangeACLDeleted(acl string) string { return "deleted ACL: " + acl }

// ChangeCredential returns a message stating what happened to a SCRAM credential, given whether it existed before and
// after the change.
func ChangeCredential(mechanism, user string, existed, exists bool) string {
	event := "updated"
	if !existed {
		event = "created"
	} else if !exists {
		event = "deleted"
	}
	return "the " + mechanism + " credential of user " + humanize.Name(user) + " was " + event
}

// ChangeSetting describes a change to a config, quota or feature. resource and the values are already formatted.
// resource is empty for a feature, and a value is empty if it is not set.
func ChangeSetting(name, resource, before, after string) string {
	setting := humanize.Name(name)
	if resource != "" {
		setting += " of " + resource
	}
	switch {
	case before == "":
		return setting + " was set to " + after
	case after == "":
		return setting + " was removed (previously " + before + ")"
	}
	return setting + " changed from " + before + " to " + after
}

func dashedPartition(topic string, partition int32) string {
	return fmt.Sprintf("%s-%d", humanize.Name(topic), partition)
}

func racksOrNone(racks []string) string {
	if len(racks) == 0 {
		return "no rack"
	}
	return strings.Join(humanize.Names(racks), " ")
}

func inRack(rack []string) string {
	if len(rack) == 0 {
		return "without a rack"
	}
	return "in " + racksOrNone(rack)
}
