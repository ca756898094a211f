package applog

import (
	"bytes"

	"github.com/zeebo/xxh3"
)

// This file tells the consumers of one process apart. When one of them dies, the others continue, and even join again.

// consumerKey is a hash of a consumer's name, or 0 for any consumer.
type consumerKey uint64

func keyOf(name []byte) consumerKey { return consumerKey(xxh3.Hash(name)) }

// maxConsumers limits the consumers whose joins are remembered in one stream.
const maxConsumers = 64

// consumerJoins holds the number of the entry with each consumer's latest join.
type consumerJoins struct {
	joinsByConsumer map[consumerKey]int64
	// lastUnnamedJoin is the latest join that is not in joinsByConsumer, and may therefore be any consumer's.
	lastUnnamedJoin int64
}

func (s *stream) noteJoinOf(consumer consumerKey) {
	_, isKnown := s.joinsByConsumer[consumer]
	if consumer == 0 || !isKnown && len(s.joinsByConsumer) == maxConsumers {
		s.lastUnnamedJoin = s.entries
		return
	}
	if s.joinsByConsumer == nil {
		s.joinsByConsumer = make(map[consumerKey]int64)
	}
	s.joinsByConsumer[consumer] = s.entries
}

// lastJoinOf returns the number of the latest entry that may be a join of the consumer.
func (s *stream) lastJoinOf(consumer consumerKey) int64 {
	if consumer == 0 {
		return s.lastJoin
	}
	return max(s.joinsByConsumer[consumer], s.lastUnnamedJoin)
}

// Kafka Connect derives a sink's default group ID from the connector's name, and a task's client ID from the task's ID.
const sinkGroupPrefix, sinkClientPrefix = "connect-", "connector-consumer-"

// noteSinkClient makes the entry a task's if the client ID is a sink's.
func (s *stream) noteSinkClient(clientID []byte) {
	if task, isSink := bytes.CutPrefix(clientID, []byte(sinkClientPrefix)); isSink {
		s.entry.consumer, s.runsTasks = keyOf(task), true
	}
}

// noteTask reads a context such as WorkerSinkTask{id=orders-sink-0}.
func (s *stream) noteTask(line []byte) {
	e := &s.entry
	s.runsTasks = true
	_, rest, isSink := bytes.Cut(line, []byte("WorkerSinkTask{id="))
	task, _, _ := bytes.Cut(rest[:min(len(rest), maxName)], []byte("}"))
	end := bytes.LastIndexByte(task, '-')
	switch {
	case !isSink && s.hasMembers && len(s.topics) == 0: // a source has no consumer, and belongs to the workers' own group
		return
	case !isSink && s.isAnyGroup():
		e.marks |= ofProducer | sparesConsumer
		return
	case !isSink || end < 0:
		e.owner = ofOtherGroup
	case s.byClientID[sinkClientPrefix+string(task)] != nil:
		e.owner, s.lastOwn = ofGroup, s.entries
	default:
		s.noteGroup(append([]byte(sinkGroupPrefix), task[:end]...))
	}
	e.consumer = keyOf(task)
}
