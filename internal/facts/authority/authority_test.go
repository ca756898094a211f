package authority

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

func TestDecide(t *testing.T) {
	before, after := []Leader{{1, 0}, {2, 0}, {2, 0}}, []Leader{{1, 0}, {1, 1}, {1, 1}}
	leaderless := []Leader{{1, 0}, {2, 1}, {kafka.NoNode, 1}}
	fresh := Sidecar{Metadata{Broker: 1, Offset: 20, Current: true, Leaders: after}, []int32{0, 1, 2}}
	for name, c := range map[string]struct {
		one, two           Sidecar
		cluster            kafka.NodeID
		rejected           []int32 // of sidecar 2
		superseded, needed bool    // sidecar 2
	}{
		"a tie goes to the lower broker ID": {
			one:     Sidecar{Metadata{Broker: 1, Offset: 10, Current: true, Leaders: before}, []int32{0}},
			two:     Sidecar{Metadata{Broker: 2, Offset: 10, Current: true, Leaders: before}, []int32{1, 2}},
			cluster: 1, needed: true,
		},
		"current metadata wins a tie": {
			one:     Sidecar{Metadata{Broker: 1, Offset: 10, Current: false, Leaders: before}, []int32{0}},
			two:     Sidecar{Metadata{Broker: 2, Offset: 10, Current: true, Leaders: before}, []int32{1, 2}},
			cluster: 2, needed: true,
		},
		"all partitions moved": {
			one: fresh, two: Sidecar{Metadata{Broker: 2, Offset: 10, Current: true, Leaders: before}, []int32{1, 2}},
			cluster: 1, rejected: []int32{1, 2}, superseded: true,
		},
		"one partition lost its leader": {
			one:     Sidecar{Metadata{Broker: 1, Offset: 20, Current: true, Leaders: leaderless}, []int32{0}},
			two:     Sidecar{Metadata{Broker: 2, Offset: 10, Current: true, Leaders: before}, []int32{1, 2}},
			cluster: 1, rejected: []int32{2}, needed: true,
		},
		"a peer without leader epochs is behind": {
			one: fresh, two: Sidecar{Metadata{Broker: 2, Offset: kafka.UnknownOffset}, []int32{1, 2}},
			cluster: 1, rejected: []int32{1, 2}, superseded: true,
		},
		"a peer without leader epochs is the only claimant": {
			one:     Sidecar{fresh.Metadata, []int32{0}},
			two:     Sidecar{Metadata{Broker: 2, Offset: kafka.UnknownOffset}, []int32{1}},
			cluster: 1, needed: true,
		},
		"polls outrank a peer that stopped at an unreadable record": {
			one:     Sidecar{Metadata{Broker: 1, Offset: kafka.UnknownOffset, Current: true, Polled: true, Leaders: after}, []int32{0, 1, 2}},
			two:     Sidecar{Metadata{Broker: 2, Offset: 10, Leaders: before}, []int32{1, 2}},
			cluster: 1, rejected: []int32{1, 2}, superseded: true,
		},
		"outdated polls yield to the log": {
			one: fresh, two: Sidecar{Metadata{Broker: 2, Offset: kafka.UnknownOffset, Polled: true, Leaders: before}, []int32{1, 2}},
			cluster: 1, rejected: []int32{1, 2}, superseded: true,
		},
		"the topic was re-created": {
			one:     Sidecar{Metadata{Broker: 1, Offset: 10, Current: false, Leaders: after}, []int32{0, 1, 2}},
			two:     Sidecar{Metadata{Broker: 2, Offset: 30, Current: true, Leaders: before}, []int32{1, 2}},
			cluster: 2, needed: true,
		},
	} {
		for _, sidecars := range [][]Sidecar{{c.one, c.two}, {c.two, c.one}} {
			r := Decide(sidecars)
			require.Equal(t, c.cluster, r.Cluster.Broker, name)
			require.True(t, slices.Equal(c.rejected, r.Rejected(2)), "%s: %v", name, r.Rejected(2))
			require.Equal(t, c.superseded, r.Superseded(2), name)
			require.Equal(t, c.needed, r.Needed(2), name)
			require.False(t, r.Needed(3), name)
		}
	}
}
