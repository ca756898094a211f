package simcluster

import (
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
)

// This file replays the controllers, and how far each broker has followed them. Without readings, there is one controller, which
// always leads, and every broker is current.

func (b *broker) isController() bool { return b.id >= controllerID }

func (r *Recording) controllersAt(now int64) (all []*broker) {
	all = append(all, &broker{Recording: r, id: controllerID, now: now})
	for id := int32(controllerID + 1); r.names[Subject{API: Listeners, Broker: id}] != nil; id++ {
		all = append(all, &broker{Recording: r, id: id, now: now})
	}
	return all
}

// Controllers returns the addresses of the controllers.
func (r *Recording) Controllers() (addresses []string) {
	for _, c := range r.controllersAt(0) {
		addresses = append(addresses, c.address())
	}
	return addresses
}

// HasQuorum reports whether a running controller considered itself the leader at the given time.
func (r *Recording) HasQuorum(at time.Time) bool {
	return slices.ContainsFunc(r.controllersAt(at.UnixMilli()), func(c *broker) bool {
		return c.reaction() == Responds && c.leadership().Leader == c.id
	})
}

// LacksVoter reports whether a controller did not respond at the given time.
func (r *Recording) LacksVoter(at time.Time) bool {
	return slices.ContainsFunc(r.controllersAt(at.UnixMilli()), func(c *broker) bool { return c.reaction() != Responds })
}

// leadership returns a controller's view of the quorum.
func (b *broker) leadership() Leadership {
	written, _ := b.written(metadataLog, b.now)
	epoch := written[len(written)-1].epoch
	if !b.HasReadings() {
		return Leadership{Leader: controllerID, Epoch: epoch}
	}
	view, exists := get[Leadership](b, kmsg.Fetch, "")
	if !exists || view.Epoch < epoch { // the next poll will show the election
		return Leadership{Leader: -1, Epoch: view.Epoch}
	}
	return view
}

// endpointOf returns a controller's address as a Fetch response has it, or nil for -1.
func (b *broker) endpointOf(id int32) []kmsg.FetchResponseBroker {
	if id < 0 {
		return nil
	}
	// The recorder has dialed this address, so it is valid.
	host, port, _ := net.SplitHostPort((&broker{Recording: b.Recording, id: id}).address())
	number, _ := strconv.Atoi(port)
	return []kmsg.FetchResponseBroker{{NodeID: id, Host: host, Port: int32(number)}}
}

// canForward reports whether the server's requests to the active controller succeed.
func (b *broker) canForward() bool {
	s := Subject{API: kmsg.DescribeQuorum, Broker: b.id}
	_, succeeds := get[kmsg.DescribeQuorumResponse](b, s.API, "")
	isRecorded := b.indexAt(s, b.now) > 0
	return !isRecorded || succeeds && b.HasQuorum(time.UnixMilli(b.now))
}

func (b *broker) describeQuorum() kmsg.Response {
	switch {
	case !b.HasReadings():
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
	case !b.canForward():
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.RequestTimedOut.Code}
	case !b.isController():
		return remainder[kmsg.DescribeQuorumResponse](b, kmsg.DescribeQuorum)
	case b.leadership().Leader == b.id:
		return remainder[kmsg.DescribeQuorumResponse](b.first(), kmsg.DescribeQuorum)
	}
	partitions := []kmsg.DescribeQuorumResponseTopicPartition{{ErrorCode: kerr.NotLeaderForPartition.Code}}
	return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{Topic: kafka.MetadataTopic, Partitions: partitions}}}
}

// appliedOffset returns the last offset of the metadata log that the server has applied.
func (b *broker) appliedOffset() int64 {
	if offset, isRecorded := get[int64](b, AppliedOffset, ""); isRecorded {
		return offset
	}
	written, _ := b.written(metadataLog, b.now)
	return end(written) - 1
}

// isBehind reports whether the server has not applied a metadata record that is several probes old.
func (b *broker) isBehind() bool {
	const tolerance = 4 * time.Second
	written, _ := b.written(metadataLog, b.now-tolerance.Milliseconds())
	return b.appliedOffset() < end(written)-1
}

// isCurrent reports whether the recorded metadata of a running broker is up to date. After a freeze, the poll may follow the probe.
func (b *broker) isCurrent() bool {
	const pollDelay = 2 * time.Second
	if !b.HasReadings() {
		return true
	}
	before := broker{Recording: b.Recording, id: b.id, now: b.now - pollDelay.Milliseconds()}
	return !b.isController() && b.reaction() == Responds && !b.isBehind() && !before.isBehind()
}
