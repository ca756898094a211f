package groups

import (
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
)

// Kafka Connect and Kafka Streams embed data in the classic protocol that explains why they rebalance. As with
// consumers, unparsable data is not an error.

// streamsAssignor is the name of the Kafka Streams assignor (StreamsPartitionAssignor).
const streamsAssignor = "stream"

// parseConnect parses the tasks that a Connect worker owned, was assigned, and had to revoke.
func parseConnect(m *Member, in *record.MemberMetadata) {
	sent, err := record.ParseConnectSubscription(in.Subscription)
	if err != nil {
		return
	}
	got, err := record.ParseConnectAssignment(in.Assignment)
	if err != nil {
		return
	}
	w := &ConnectWorker{ConfigOffset: got.ConfigOffset, OwnConfigOffset: sent.ConfigOffset, Delay: got.Delay}
	had := sent.Owned.Assigned
	m.Classic.Owned, _ = packTasksOfConnectors(had)
	m.Assigned, w.Connectors = packTasksOfConnectors(without(had, got.Revoked), got.Assigned)
	m.Classic.Connect = w
}

// without returns list with the tasks in other removed.
func without(list, other []record.ProtocolTopicPartitions) (left []record.ProtocolTopicPartitions) {
	for _, c := range list {
		revoked := slices.IndexFunc(other, func(o record.ProtocolTopicPartitions) bool { return o.Topic == c.Topic })
		if revoked >= 0 {
			c.Partitions = slices.DeleteFunc(slices.Clone(c.Partitions), func(task int32) bool {
				return slices.Contains(other[revoked].Partitions, task)
			})
		}
		left = append(left, c)
	}
	return left
}

// packTasksOfConnectors groups tasks by connector, and returns the connector instances separately.
func packTasksOfConnectors(lists ...[]record.ProtocolTopicPartitions) (tasks []TopicPartitions, connectors []string) {
	byName := make(map[string][]int32)
	for _, c := range slices.Concat(lists...) {
		for _, task := range c.Partitions {
			if task == record.ConnectorTask {
				connectors = append(connectors, c.Topic)
			} else {
				byName[c.Topic] = append(byName[c.Topic], task)
			}
		}
	}
	for name, numbers := range byName {
		tasks = append(tasks, TopicPartitions{Topic: name, Partitions: numbers})
	}
	slices.Sort(connectors)
	return sortPartitions(tasks), connectors
}

func parseStreams(sent, got []byte) *StreamsThread {
	s, err := record.ParseStreamsSubscription(sent)
	if err != nil {
		return nil
	}
	a, err := record.ParseStreamsAssignment(got)
	if err != nil {
		return nil
	}
	t := &StreamsThread{Version: s.Version, LatestVersion: s.LatestVersion, NextRebalance: a.NextRebalance}
	t.ProcessID = kafka.UUID(s.ProcessID).String()
	for _, task := range a.Active {
		t.Subtopologies = append(t.Subtopologies, task.Subtopology)
	}
	bySubtopology := make(map[int32][]int32)
	for _, task := range a.Standby {
		bySubtopology[task.Subtopology] = append(bySubtopology[task.Subtopology], task.Partition)
	}
	for subtopology, partitions := range bySubtopology {
		t.Standby = append(t.Standby, TaskIDs{Subtopology: strconv.Itoa(int(subtopology)), Partitions: partitions})
	}
	sortTasks(t.Standby)
	return t
}
