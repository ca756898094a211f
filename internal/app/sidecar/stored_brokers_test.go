package sidecar

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

func TestOtherBrokers(t *testing.T) {
	d := delta.New(image.Empty())
	for id, host := range []string{"a.example", "b.example"} {
		require.NoError(t, d.Replay(&record.RegisterBrokerRecord{BrokerID: int32(id), EndPoints: []record.BrokerEndpoint{
			{Name: "REPLICATION", Host: host, Port: 9091}, {Name: "CLIENTS", Host: host, Port: uint16(9092 + id)},
		}}))
	}
	m := d.Apply(image.Provenance{})
	hosts := map[string][]string{"a": {"10.0.0.1"}, "a.example": {"10.0.0.1"}, "new.example": {"10.0.0.9"}}
	for name, c := range map[string]struct {
		bootstrap string
		local     kafka.NodeID
		want      []string
	}{
		"the advertised address":       {"A.example:9092", kafka.NoNode, []string{"b.example:9093"}},
		"a name that does not resolve": {"b.example:9093", kafka.NoNode, []string{"a.example:9092"}},
		"another name of the broker":   {"a:9091", kafka.NoNode, []string{"b.example:9091"}},
		"the local broker":             {"localhost:9092", 0, []string{"b.example:9093"}},
		"a forwarded port":             {"localhost:9092", kafka.NoNode, nil},
		"another cluster":              {"new.example:9092", 0, nil},
	} {
		require.Equal(t, c.want, otherBrokers(m, []string{c.bootstrap}, c.local, func(host string) []string { return hosts[host] }), name)
	}
}
