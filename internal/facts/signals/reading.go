package signals

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Value is one measurement of a signal.
type Value struct {
	Kind Kind `json:"kind"`
	// Topic is set if the value is that topic's part on the broker.
	Topic string  `json:"topic,omitempty"`
	Value float64 `json:"value"`
	// Limit is the value at which the broker runs out of the resource, or 0 if there is none or it is unknown.
	Limit float64 `json:"limit,omitempty"`
	// Source is the client address or the topic that contributes the most, which is SourceValue, or the log directory that was measured.
	Source      string  `json:"source,omitempty"`
	SourceValue float64 `json:"sourceValue,omitempty"`
	// Followers belongs to a replication delay. It is nil unless the followers have been checked.
	Followers *Followers `json:"followers,omitempty"`
}

func (v *Value) isValid() bool { return v.Value >= 0 && v.Value < math.MaxInt64 }

// Followers divides the in-sync followers of some delayed partitions into those that their leader was waiting for, and the others.
type Followers struct {
	Awaited []kafka.NodeID `json:"awaited,omitempty"`
	Prompt  []kafka.NodeID `json:"prompt,omitempty"`
}

// Reading holds the signals of one broker that were measured together.
type Reading struct {
	Origin Origin `json:"origin,omitempty"`
	// At is on the observer's clock.
	At     int64   `json:"at"`
	Values []Value `json:"values"`
}

// TopicsPerReading returns how many topics a reading may have. Every sidecar receives the readings of all brokers.
func TopicsPerReading(brokers int) int { return min(max(100/max(brokers, 1), 2), 16) }

// Append returns the readings to publish after a new one, without modifying the old list. Sidecars exchange them less often than the
// protocol is probed, so a few of those readings stay, without their topics.
func Append(old []Reading, r Reading) (all []Reading) {
	const keptProbes = 3
	left := 0
	if r.Origin == Protocol {
		left = keptProbes
	}
	for _, one := range slices.Backward(old) {
		if one.Origin == r.Origin {
			if left--; left < 0 {
				continue
			}
			one.Values = slices.DeleteFunc(slices.Clone(one.Values), func(v Value) bool { return v.Topic != "" })
		}
		all = append(all, one)
	}
	slices.Reverse(all)
	return append(all, r)
}
