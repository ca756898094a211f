package group

import (
	"encoding/binary"
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"slices"
	"strconv"
	"strings"
)

// This file answers whether the leader's own disk serves a partition's fetches. If a follower (KIP-392) or the remote tier
// (KIP-405) may serve them, the progress of other groups says nothing about this one.

// sourceOf returns the broker from which a partition's owner fetches, or kafka.NoNode if that is unknown. If the brokers'
// replica.selector.class is unknown, only a member with a rack is assumed to use a follower.
func (q *inquiry) sourceOf(p partition) kafka.NodeID {
	selector, isSet := q.Configs.Broker(p.leader, "replica.selector.class")
	isUnset := !isSet && len(q.Configs.Told.All()) > 0 // brokers report no value for the default
	var state image.Partition
	topic, exists := q.Topics.ByName(p.Topic)
	switch {
	case isUnset, isSet && selector == "", q.Type == groups.Share, !isSet && rackOf(p) == "":
		return p.leader
	case !exists || !topic.Partition(p.Number, &state):
		return kafka.NoNode
	case len(state.Replicas) == 1:
		return p.leader
	case isSet && !strings.HasSuffix(selector, ".RackAwareReplicaSelector"), !showsRack(p.owner):
		return kafka.NoNode
	}
	// RackAwareReplicaSelector prefers the leader if it is in the client's rack, and then that rack's most caught-up replica.
	inRack := slices.DeleteFunc(slices.Clone(state.Replicas), func(id kafka.NodeID) bool {
		rack, hasRack := q.Image.Cluster().Rack(id)
		return !hasRack || rack != rackOf(p)
	})
	switch {
	case len(inRack) == 0 || slices.Contains(inRack, p.leader):
		return p.leader
	case len(inRack) == 1 && slices.Contains(state.Isr, inRack[0]):
		return inRack[0]
	}
	return kafka.NoNode // a client keeps its replica for metadata.max.age.ms, even if that has left the ISR
}

// showsRack reports whether a member's record would have its client.rack. A classic subscription has it from version 3 on
// (KIP-881), although older clients fetch from followers too.
func showsRack(m *groups.Member) bool {
	if m == nil || m.RackID != "" || m.Classic == nil {
		return m != nil
	}
	return len(m.Classic.Subscription) >= 2 && binary.BigEndian.Uint16(m.Classic.Subscription) >= 3
}

func mayUseFollower(p partition) bool { return p.source != p.leader }

// tiering describes when a partition's messages leave the brokers' disks.
type tiering struct {
	isEnabled bool
	// localMs is local.retention.ms, or 0 if the messages of any age may be only in the remote tier.
	localMs int64
}

func (q *inquiry) tieringOf(p partition) tiering {
	own := func(name string) (string, bool) {
		return q.Configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: p.Topic}, name)
	}
	if enabled, _ := own("remote.storage.enable"); !isTrueSetting(enabled) {
		return tiering{}
	}
	limit := func(name string) int64 {
		value, isSet := own(name)
		if !isSet {
			value, _ = q.Configs.Broker(p.leader, "log."+name)
		}
		n, _ := strconv.ParseInt(strings.TrimSpace(value), 10, 64) // an unknown limit counts as 0
		return n
	}
	// A negative limit keeps the messages for as long as the topic has them. A new replica may skip what is tiered (KIP-1023).
	skipsTiered, _ := q.Configs.Broker(p.leader, "follower.fetch.last.tiered.offset.enable")
	switch ms := limit("local.retention.ms"); {
	case limit("local.retention.bytes") >= 0 || isTrueSetting(skipsTiered):
		return tiering{isEnabled: true}
	case ms >= 0:
		return tiering{isEnabled: true, localMs: ms}
	}
	return tiering{}
}

// knowsTopicConfig reports whether the settings of a partition's topic are known. A poll gets all of them or none.
func (q *inquiry) knowsTopicConfig(p partition) bool {
	_, wasPolled := q.Configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: p.Topic}, "cleanup.policy")
	return !q.NoMetadata && (!q.PolledMetadata || wasPolled)
}

func isTrueSetting(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

// sinceFetched returns how long ago a partition's owner should have fetched its next message. A message that has moved to the remote
// tier since then did not cause the stall.
func (q *inquiry) sinceFetched(p partition) int64 {
	if p.owner == nil {
		return 0
	}
	return max(0, q.lag.At-max(p.CommittedAt, q.joinedAt(p.owner.ID))-engine.LateCommitLimit)
}

// mayBeRemote reports whether a partition's next message may have been only in the remote tier when the group needed it.
func (q *inquiry) mayBeRemote(p partition) bool {
	t := q.tieringOf(p)
	isRecent := t.localMs > 0 && q.lag != nil && p.Age.Most != lag.None && p.Age.Most-q.sinceFetched(p) < t.localMs
	return t.isEnabled && !isRecent
}

var needsRemoteTier = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	remote := where(q.affected, q.mayBeRemote)
	if len(remote) == 0 {
		return fact{}
	}
	// A backlog gets old for any reason, so its age says nothing about why a group is slow.
	p, localMs := remote[0], q.tieringOf(remote[0]).localMs
	isOld := localMs > 0 && q.lag != nil && p.Age.Least-q.sinceFetched(p) > localMs
	if isOld && q.Symptom != slow {
		return infer.Hinted("The waiting messages are older than local.retention.ms (" + humanize.Millis(localMs) +
			"), so they may be only in tiered storage.")
	}
	return infer.Observed("The waiting messages may be only in tiered storage.")
})

// bypassesLeaders is true if a follower or the remote tier may serve the affected partitions.
var bypassesLeaders = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if remote := q.Ask(needsRemoteTier); remote.Text != "" {
		return infer.Observed(remote.Text)
	}
	switch sources := engine.Distinct(where(q.affected, mayUseFollower), sourceID); {
	case len(sources) == 0:
		return fact{}
	case slices.Contains(sources, kafka.NoNode):
		return infer.Observed("The members may fetch from followers, which other groups may not use.").
			CheckedBy("Search the logs of the partitions' replicas for fetch errors.")
	default:
		return infer.Observed("The members fetch from followers on " + brokerNames(sources) + ", which other groups may not use.").
			CheckedBy("Search the log of " + brokerNames(sources) + " for fetch errors.")
	}
})

// onlyOneFollower is a hint if one broker serves all affected partitions and no healthy one, in part as a follower.
var onlyOneFollower = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	sources := engine.Distinct(q.affected, sourceID)
	isShared := len(sources) == 1 && sources[0] != kafka.NoNode && slices.ContainsFunc(q.affected, mayUseFollower)
	if !isShared || slices.ContainsFunc(q.healthy, func(p partition) bool { return p.source == sources[0] }) {
		return fact{}
	}
	return infer.Hinted(fmt.Sprintf("The members fetch all affected partitions from broker %d, which is in their rack.", sources[0])).
		CheckedBy(fmt.Sprintf("Check that {members} can reach broker %d, and search that broker's log for fetch errors.", sources[0]))
})

func sourceID(p partition) kafka.NodeID { return p.source }
