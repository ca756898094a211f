package simcluster

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file reads the state of brokers and partitions from a recording, independently of kraftside's own health checks.

// Brokers returns the IDs of the recorded brokers in ascending order.
func (r *Recording) Brokers() []int32 { return slices.Compact(slices.Sorted(maps.Values(r.brokers))) }

// Topics returns the names of the topics that existed at any time, in ascending order.
func (r *Recording) Topics() []string {
	return slices.Sorted(slices.Values(r.names[Subject{API: kmsg.Metadata, Broker: r.Brokers()[0]}]))
}

// Responds reports whether a broker was listening at the given time. A frozen broker is.
func (r *Recording) Responds(id int32, at time.Time) bool {
	b := &broker{Recording: r, id: id, now: at.UnixMilli()}
	return b.isUp() || b.HasReadings() && b.reaction().Hangs()
}

// Health is what the brokers reported at one time. They may disagree, so it includes the problems that any of them reported.
type Health struct {
	// Down lists the brokers that did not respond, that another broker did not list, that had requested a shutdown or that were fenced.
	Down []int32
	// Registrations holds what the metadata log showed of each broker.
	Registrations map[int32]Registration
	// Troubled lists the partitions with a replica that is down or out of sync.
	Troubled []TroubledPartition
	// IsSilent is set if no broker responded. Every partition is then offline.
	IsSilent bool
}

// TroubledPartition is an under-replicated partition.
type TroubledPartition struct {
	Topic string
	// Missing lists the replicas that are down or out of sync.
	Missing []int32
	// IsOffline is set if it has no leader, and IsUnderMinISR if it rejects writes with acks=all.
	IsOffline, IsUnderMinISR bool
	// HasFailedDisk is set if a replica is offline although its broker is not fenced.
	HasFailedDisk bool
}

// HealthAt returns the cluster's health at the given time. The caller must not modify it.
func (r *Recording) HealthAt(at time.Time) Health {
	h, isCached := r.health.Load(at.UnixMilli())
	if !isCached {
		h, _ = r.health.LoadOrStore(at.UnixMilli(), r.readHealth(at))
	}
	return h.(Health)
}

func (r *Recording) readHealth(at time.Time) (h Health) {
	h.Registrations = r.registrationsAt(at.UnixMilli())
	var running []*broker
	for _, id := range r.Brokers() {
		if b := (&broker{Recording: r, id: id, now: at.UnixMilli()}); b.isUp() {
			running = append(running, b)
		}
	}
	for _, id := range r.Brokers() {
		isUnlisted := slices.ContainsFunc(running, func(b *broker) bool { return !b.lists(id) })
		isRecordedDown := h.Registrations[id].WasShutDown || h.Registrations[id].WasFenced
		if isUnlisted || isRecordedDown || !r.Responds(id, at) {
			h.Down = append(h.Down, id)
		}
	}
	h.IsSilent = len(running) == 0
	for _, b := range running {
		for _, t := range all[kmsg.MetadataResponseTopic](b, kmsg.Metadata) {
			for i := range t.Partitions {
				if p := b.trouble(*t.Topic, &t.Partitions[i], h.Down); len(p.Missing) > 0 || p.IsOffline {
					h.Troubled = append(h.Troubled, p)
				}
			}
		}
	}
	return h
}

func (b *broker) lists(id int32) bool {
	return slices.ContainsFunc(remainder[kmsg.MetadataResponse](b, kmsg.Metadata).Brokers, func(listed kmsg.MetadataResponseBroker) bool {
		return listed.NodeID == id
	})
}

func (b *broker) trouble(topic string, p *kmsg.MetadataResponseTopicPartition, down []int32) TroubledPartition {
	found := TroubledPartition{Topic: topic, IsOffline: p.Leader < 0}
	for _, id := range p.Replicas {
		if slices.Contains(down, id) || !slices.Contains(p.ISR, id) {
			found.Missing = append(found.Missing, id)
		}
		found.HasFailedDisk = found.HasFailedDisk || slices.Contains(p.OfflineReplicas, id) && b.lists(id)
	}
	inSync := len(p.Replicas) - len(found.Missing)
	found.IsUnderMinISR = len(found.Missing) > 0 && inSync < b.minISR(topic)
	return found
}

func (b *broker) isUnderMinISR(topic string, partition int32) bool {
	t, _ := get[kmsg.MetadataResponseTopic](b, kmsg.Metadata, topic)
	return int(partition) < len(t.Partitions) && b.trouble(topic, &t.Partitions[partition], nil).IsUnderMinISR
}

// minISR returns a topic's min.insync.replicas.
func (b *broker) minISR(topic string) int {
	resp := b.configs(&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{"min.insync.replicas"},
	}}})
	for _, c := range resp.(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
		if n, err := strconv.Atoi(*c.Value); err == nil {
			return n
		}
	}
	return 1
}
