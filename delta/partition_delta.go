package delta

import (
	"fmt"
	"slices"
	"unsafe"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// These are the sentinel values in a PartitionChangeRecord (org.apache.kafka.metadata.LeaderConstants,
// LeaderRecoveryState).
const (
	noLeaderChange        = -2
	noRecoveryStateChange = -1
)

func (d *Delta) replayPartition(r *record.PartitionRecord) error {
	ref, err := d.find(r.TopicID)
	if err != nil {
		return err
	}
	p := &image.Partition{
		// The record's slices are not modified, and SetPartition copies them.
		Replicas:         nodes(r.Replicas),
		Isr:              nodes(r.Isr),
		RemovingReplicas: nodes(r.RemovingReplicas),
		AddingReplicas:   nodes(r.AddingReplicas),
		Elr:              nodes(r.EligibleLeaderReplicas),
		LastKnownElr:     nodes(r.LastKnownElr),
		Directories:      r.Directories,
		Leader:           kafka.NodeID(r.Leader),
		LeaderEpoch:      kafka.Epoch(r.LeaderEpoch),
		PartitionEpoch:   r.PartitionEpoch,
	}
	if err := setRecoveryState(p, r.LeaderRecoveryState); err != nil {
		return err
	}
	if err := normalizeDirectories(p); err != nil {
		return err
	}
	effects := d.effectsOfReplacing(ref, r.PartitionID, p)
	if err := d.setPartition(ref, r.PartitionID, p); err != nil {
		return err
	}
	d.addSource(source{ref: ref, number: r.PartitionID, kind: record.TypePartitionRecord, effects: effects})
	return nil
}

// effectsOfReplacing returns the effects of setting a partition to p. In the log, a PartitionRecord creates a
// partition. A poll reports every change that way, since it cannot know the individual steps.
func (d *Delta) effectsOfReplacing(ref image.TopicRef, number int32, p *image.Partition) (e effects) {
	topics := d.builder.Topics()
	if d.snapshot || !d.base.Provenance().Polled() {
		return assigns | elects
	}
	old := topics.Scratch()
	existed := topics.Partition(ref, number, old)
	if !existed || !slices.Equal(old.Replicas, p.Replicas) {
		e |= assigns
	}
	if !existed || old.Leader != p.Leader || old.LeaderEpoch != p.LeaderEpoch {
		e |= elects
	}
	return e
}

// ResetPacker prepares packer for use with ReplayRun. A packed run of records does not carry record offsets, so packer
// rejects every record unless d is a snapshot delta.
func (d *Delta) ResetPacker(packer *image.Packer) {
	if d.snapshot {
		d.builder.Topics().ResetPacker(packer)
	} else {
		*packer = image.Packer{}
	}
}

// ReplayRun is equivalent to calling Replay for each record in run, which packer must have produced. An error applies
// to every record in the run.
func (d *Delta) ReplayRun(packer *image.Packer, run *image.Run) error {
	ref, err := d.find(run.TopicID)
	if err == nil {
		d.builder.Topics().SetRun(ref, packer, run)
	}
	return err
}

func (d *Delta) replayPartitionChange(r *record.PartitionChangeRecord) error {
	ref, err := d.find(r.TopicID)
	if err != nil {
		return err
	}
	if onlyIsrAndLeader(r) &&
		d.builder.Topics().ChangeIsr(ref, r.PartitionID, nodes(r.Isr), kafka.NodeID(r.Leader), r.Leader != noLeaderChange) {
		d.touch(ref)
	} else if err := d.merge(ref, r); err != nil {
		return err
	}
	d.addSource(source{ref: ref, number: r.PartitionID, kind: record.TypePartitionChangeRecord, effects: effectsOf(r)})
	return nil
}

func onlyIsrAndLeader(r *record.PartitionChangeRecord) bool {
	return r.Replicas == nil && r.RemovingReplicas == nil && r.AddingReplicas == nil && r.Directories == nil &&
		r.EligibleLeaderReplicas == nil && r.LastKnownElr == nil && r.LeaderRecoveryState == noRecoveryStateChange
}

// merge applies an arbitrary PartitionChangeRecord (PartitionRegistration.merge). A nil list leaves the old value
// unchanged, and an empty list clears it.
func (d *Delta) merge(ref image.TopicRef, r *record.PartitionChangeRecord) error {
	topics := d.builder.Topics()
	p := topics.Scratch()
	if !topics.Partition(ref, r.PartitionID, p) {
		return fmt.Errorf("%w: topic %s has no partition %d", ErrUnknownPartition, r.TopicID, r.PartitionID)
	}
	mergeNodes(&p.Replicas, r.Replicas)
	mergeNodes(&p.Isr, r.Isr)
	mergeNodes(&p.RemovingReplicas, r.RemovingReplicas)
	mergeNodes(&p.AddingReplicas, r.AddingReplicas)
	mergeNodes(&p.Elr, r.EligibleLeaderReplicas)
	mergeNodes(&p.LastKnownElr, r.LastKnownElr)
	if r.Directories != nil {
		p.Directories = append(p.Directories[:0], r.Directories...)
	}
	if r.Leader != noLeaderChange {
		// The leader epoch is bumped even if the record names the current leader.
		p.Leader = kafka.NodeID(r.Leader)
		p.LeaderEpoch++
	}
	p.PartitionEpoch++
	if r.LeaderRecoveryState != noRecoveryStateChange {
		if err := setRecoveryState(p, r.LeaderRecoveryState); err != nil {
			return err
		}
	}
	if err := normalizeDirectories(p); err != nil {
		return err
	}
	return d.setPartition(ref, r.PartitionID, p)
}

// effectsOf returns a bit set that indicates whether r assigns replicas, elects a leader, or both.
func effectsOf(r *record.PartitionChangeRecord) (e effects) {
	if r.Replicas != nil {
		e |= assigns
	}
	if r.Leader != noLeaderChange {
		e |= elects
	}
	return e
}

func (d *Delta) setPartition(ref image.TopicRef, number int32, p *image.Partition) error {
	if err := d.builder.Topics().SetPartition(ref, number, p); err != nil {
		return conflict("%v", err)
	}
	d.touch(ref)
	return nil
}

// replayClearElr clears the eligible leader replicas (ELR) of one topic, or of all topics if the record has no topic
// name. In both cases, TouchedTopics yields a topic even if none of the topic's partitions change.
func (d *Delta) replayClearElr(r *record.ClearElrRecord) error {
	topics := d.builder.Topics()
	if r.TopicName != "" {
		ref, ok := topics.FindName(r.TopicName)
		if !ok {
			return fmt.Errorf("%w: %s", ErrUnknownTopic, r.TopicName)
		}
		return d.clearElr(ref)
	}
	for ref := range topics.Refs() {
		if err := d.clearElr(ref); err != nil {
			return err
		}
	}
	return nil
}

func (d *Delta) clearElr(ref image.TopicRef) error {
	d.touch(ref)
	d.addSource(source{ref: ref, number: noPartition, kind: record.TypeClearElrRecord})
	for number, p := range d.builder.Topics().Topic(ref).Partitions() {
		if len(p.Elr)+len(p.LastKnownElr) == 0 {
			continue
		}
		p.Elr, p.LastKnownElr = p.Elr[:0], p.LastKnownElr[:0]
		p.PartitionEpoch++
		if err := d.setPartition(ref, number, p); err != nil {
			return err
		}
	}
	return nil
}

func setRecoveryState(p *image.Partition, state int8) error {
	if state != image.LeaderRecovered && state != image.LeaderRecovering {
		return conflict("invalid leader recovery state %d", state)
	}
	p.LeaderRecoveryState = state
	return nil
}

// normalizeDirectories ensures that p has one directory per replica. A list of a different length is accepted only if
// it is empty or all DirMigrating, meaning that no directory was ever recorded (DirectoryId, Replicas.withUnknownDirs).
func normalizeDirectories(p *image.Partition) error {
	if len(p.Directories) == len(p.Replicas) {
		return nil
	}
	if slices.ContainsFunc(p.Directories, func(id kafka.UUID) bool { return id != kafka.DirMigrating }) {
		return conflict("%d directories for %d replicas", len(p.Directories), len(p.Replicas))
	}
	p.Directories = nil
	for range p.Replicas {
		p.Directories = append(p.Directories, kafka.DirMigrating)
	}
	return nil
}

// nodes reinterprets ids as node IDs without copying. A NodeID has the same representation as an int32.
func nodes(ids []int32) []kafka.NodeID {
	return unsafe.Slice((*kafka.NodeID)(unsafe.SliceData(ids)), len(ids))
}

func appendNodes(list []kafka.NodeID, ids []int32) []kafka.NodeID {
	for _, id := range ids {
		list = append(list, kafka.NodeID(id))
	}
	return list
}

func mergeNodes(list *[]kafka.NodeID, ids []int32) {
	if ids != nil {
		*list = appendNodes((*list)[:0], ids)
	}
}
