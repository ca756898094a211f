package pipeline

import (
	"maps"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// memoryInventory describes the baselines and incidents that a sidecar has in one __consumer_offsets partition.
type memoryInventory struct {
	// LearnedSince is when the sidecar began to learn the baselines. It is 0 if the sidecar has not begun yet.
	LearnedSince int64 `cbor:"LearnedSince,omitempty"`
	// Incidents holds the version of each incident, by ID.
	Incidents map[string]int64 `cbor:"Incidents,omitempty"`
}

// memoryCopy holds the baselines and incidents that the sender of a memoryInventory lacks.
type memoryCopy struct {
	// Baselines is sent only if the peer has learned for longer, since LearnedSince.
	Baselines    map[string]*baseline.Profile `cbor:"Baselines,omitempty"`
	LearnedSince int64                        `cbor:"LearnedSince,omitempty"`
	Incidents    []*incident.Incident         `cbor:"Incidents,omitempty"`
	// Lag holds the past lag of the groups in Baselines.
	Lag map[string][]byte `cbor:"Lag,omitempty"`
}

// These limits per partition keep a response within the size that a peer accepts. Older incidents follow in later exchanges,
// whereas further baselines are learned again.
const (
	maxCopiedIncidents = 300
	maxCopiedBaselines = 2000
)

// versionOf returns a number that grows whenever the sidecar that observes an incident changes it.
func versionOf(i *incident.Incident) int64 {
	version := 2 * max(i.SeenAt, i.ClosedAt) // the lowest bit says whether it has been sent
	if i.AlertKind != "" {
		version++
	}
	return version
}

// listMemory fills in the baselines and incidents of a request.
func (s *state) listMemory(q *backfillRequest) {
	for number, has := range q.Partitions {
		has.Memory = memoryInventory{s.learner.since[number], make(map[string]int64)}
	}
	for _, i := range s.incidents.OfGroups() {
		if has := q.Partitions[i.Partition]; has != nil {
			has.Memory.Incidents[i.ID] = versionOf(i)
		}
	}
}

// learnedSince returns a copy of learner.since.
func (p *Pipeline) learnedSince() map[int32]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.state.learner.since)
}

// copyMemory adds baselines and incidents to the partitions that a response completes, and reduces room by their size. A
// partition for which there is no room is left for the next page.
func (v *View) copyMemory(q *backfillRequest, out *backfillResponse, learnedSince map[int32]int64, room *int) {
	lacked := make(map[int32][]*incident.Incident)
	for _, i := range v.Incidents.OfGroups() {
		has := q.Partitions[i.Partition]
		isLacked := has != nil && i.SeenAt >= q.ChangesSince && versionOf(i) > has.Memory.Incidents[i.ID]
		if isLacked && len(lacked[i.Partition]) < maxCopiedIncidents {
			lacked[i.Partition] = append(lacked[i.Partition], i)
		}
	}
	for number, c := range out.Partitions {
		theirs, ours := q.Partitions[number].Memory.LearnedSince, learnedSince[number]
		knowsMore := 0 < ours && ours < theirs
		if c.More || theirs == 0 || !knowsMore && lacked[number] == nil {
			continue
		}
		if c.More = *room <= 0; c.More {
			continue
		}
		if c.Memory.Incidents = lacked[number]; knowsMore {
			c.Memory.Baselines, c.Memory.LearnedSince = v.Baselines.OfPartition(number, maxCopiedBaselines), ours
			c.Memory.Lag = make(map[string][]byte)
			for group := range c.Memory.Baselines {
				c.Memory.Lag[group] = v.LagArchive.Copy(group, backfillPageBytes/2/len(c.Memory.Baselines))
			}
		}
		*room -= len(rowvalue.Encode(&c.Memory))
	}
}

// adoptMemory applies the baselines and incidents in one partition's part of a page.
func (s *state) adoptMemory(partition int32, c *memoryCopy) {
	for _, i := range c.Incidents {
		s.incidents.Adopt(i)
	}
	if c.LearnedSince == 0 || c.LearnedSince >= s.learner.since[partition] {
		return
	}
	for group, profile := range c.Baselines {
		s.learner.Adopt(group, profile)
		s.lagArchive.Adopt(group, c.Lag[group])
		s.saveBaseline(group)
	}
	s.setLearnedSince(partition, c.LearnedSince)
}
