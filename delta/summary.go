package delta

import (
	"strconv"

	"github.com/kraftside/kraftside/internal/text/wording"
)

// Summary returns a human-readable description of the change. It contains text from the log, so the caller must escape
// the result before displaying it.
func (c *Change) Summary() string {
	switch c.Kind {
	case TopicCreated:
		return wording.ChangeTopicCreated(c.Topic, c.PartitionsAfter)
	case TopicDeleted:
		return wording.TopicWasDeleted(c.Topic)
	case TopicRecreated:
		return wording.TopicWasRecreated(c.Topic)
	case PartitionsAdded:
		return wording.TopicGrew(c.Topic, c.PartitionsBefore, c.PartitionsAfter)
	case ReplicasChanged:
		return wording.ChangeReplicas(c.Topic, c.Partition, c.ReplicasBefore, c.ReplicasAfter)
	case RacksChanged:
		return wording.ChangeReplicaRacks(c.Topic, c.Partition, c.RacksBefore, c.RacksAfter)
	case BrokerRegistered:
		return wording.ChangeBrokerRegistered(c.Broker, c.RacksAfter)
	case BrokerUnregistered:
		return wording.ChangeBrokerUnregistered(c.Broker, c.RacksBefore)
	case BrokerRackChanged:
		return wording.ChangeBrokerRack(c.Broker, c.RacksBefore, c.RacksAfter)
	}
	return c.eventText()
}

// PolledSummary is like Summary for a change that was found by polling. A poll cannot tell a deleted topic from one that
// an ACL now hides, nor why a broker is missing.
func (c *Change) PolledSummary() string {
	switch c.Kind {
	case TopicCreated:
		return wording.PolledTopicAppeared(c.Topic, c.PartitionsAfter)
	case TopicDeleted:
		return wording.PolledTopicDisappeared(c.Topic)
	case BrokerRegistered:
		return wording.PolledBrokerAppeared(c.Broker, c.RacksAfter)
	case BrokerUnregistered:
		return wording.PolledBrokerDisappeared(c.Broker)
	case BrokerFenced:
		return wording.PolledBrokerDown(c.Broker,
			wording.ReplicaLoss{Partitions: c.Partitions, Leaderless: c.Leaderless, BelowMinISR: c.BelowMinISR})
	case BrokerUnfenced:
		return wording.PolledBrokerUp(c.Broker, c.Partitions)
	}
	return c.Summary()
}

// eventText describes the change kinds that only Events yields.
func (c *Change) eventText() string {
	loss := wording.ReplicaLoss{Partitions: c.Partitions, Leaderless: c.Leaderless, BelowMinISR: c.BelowMinISR}
	partitions := wording.ChangedPartitions{Topic: c.Topic, Partition: c.Partition, Count: c.Partitions}
	switch c.Kind {
	case BrokerRestarted:
		if c.Name != "" {
			return wording.ChangeListener(c.Broker, c.Name, c.Old, c.New)
		}
		return wording.ChangeBrokerRestarted(c.Broker)
	case BrokerFenced:
		return wording.ChangeBrokerFenced(c.Broker, loss)
	case BrokerShuttingDown:
		return wording.ChangeBrokerShuttingDown(c.Broker, loss)
	case DirectoriesLost:
		return wording.ChangeDirectoriesLost(c.Broker, c.Directories, loss)
	case BrokerUnfenced:
		return wording.ChangeBrokerUnfenced(c.Broker, c.Partitions)
	case LeaderLost:
		return wording.ChangeLeaderLost(partitions)
	case LeaderBack:
		return wording.ChangeLeaderBack(partitions)
	case LeaderUnclean:
		return wording.ChangeLeaderUnclean(partitions)
	case LeaderEmptied:
		return wording.ChangeLeaderEmptied(partitions)
	case MinISRLost:
		return wording.ChangeMinISRLost(partitions)
	case MinISRBack:
		return wording.ChangeMinISRBack(partitions)
	}
	return c.settingText()
}

// settingText describes changes to the quorum, ACLs, credentials and settings.
func (c *Change) settingText() string {
	switch c.Kind {
	case VotersChanged:
		return wording.ChangeVoters(c.Old, c.New)
	case ControllerElected:
		return wording.ChangeControllerElected(c.Broker, c.New)
	case LogReplaced:
		return wording.ChangeLogReplaced(c.New)
	case SourceChanged:
		return wording.ChangeSource(c.New == "poll")
	case MigratedFromZooKeeper:
		topics, _ := strconv.Atoi(c.New) // Events writes a number
		return wording.ChangeMigratedFromZooKeeper(topics, c.Partitions)
	case AclCreated:
		return wording.ChangeACLCreated(c.New)
	case AclDeleted:
		return wording.ChangeACLDeleted(c.Old)
	case CredentialChanged:
		return wording.ChangeCredential(c.Name, c.Resource, c.Old != "", c.New != "")
	case ConfigChanged, QuotaChanged:
		return wording.ChangeSetting(c.Name, c.Resource, c.Old, c.New)
	case FeatureChanged:
		return wording.ChangeSetting(c.Name, "", c.Old, c.New)
	}
	return string(c.Kind) // a kind written by a newer version
}
