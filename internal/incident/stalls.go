package incident

import "slices"

// Stall is a partition in which a group has stalled. No readable record dates a share group's start offset, or a commit from a newer
// Kafka version, so the incident keeps that time for an instance that restarts or takes the group over.
type Stall struct {
	Topic     string `cbor:"Topic"`
	Partition int32  `cbor:"Partition"`
	Offset    int64  `cbor:"Offset"`
	// Since is a time by which the offset had its value.
	Since int64 `cbor:"Since"`
}

// MaxStalls limits the stalls of an incident.
const MaxStalls = 64

// UnchangedSince returns a time by which a group's offset had the given value, or 0 if none of its open incidents says.
func UnchangedSince(incidents []*Incident, topic string, partition int32, offset int64) int64 {
	for _, i := range incidents {
		for n := 0; i.IsOpen() && n < len(i.Stalls); n++ {
			if s := &i.Stalls[n]; s.Topic == topic && s.Partition == partition && s.Offset == offset {
				return s.Since
			}
		}
	}
	return 0
}

// mergeStalls returns the latest known stall of each partition.
func mergeStalls(earlier, latest []Stall) []Stall {
	all := slices.Clone(latest)
	for _, old := range earlier {
		switch n := slices.IndexFunc(all, func(s Stall) bool { return s.Topic == old.Topic && s.Partition == old.Partition }); {
		case n < 0:
			all = append(all, old)
		case all[n].Offset == old.Offset:
			all[n].Since = min(all[n].Since, old.Since)
		}
	}
	return all[:min(len(all), MaxStalls)]
}
