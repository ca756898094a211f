package pipeline

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// A broker's reported configuration is kept while the broker is registered, even across a restart or a failed query.
func TestBrokerConfigsAreKept(t *testing.T) {
	fs := vfs.NewMem()
	st, _ := openStore(t, fs)
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	c.apply(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1}`)
	require.Nil(t, c.p.View().BrokerConfigs)
	const name = "min.insync.replicas"
	file := []brokerconfig.Config{{Name: name, Value: "2"}, {Name: name, Value: "1", Default: true}}
	c.p.BrokerTold(1, file)
	away := errors.New("away")
	c.p.BrokerUntold(away)
	require.Equal(t, away, c.p.View().Untold)
	require.Equal(t, file, c.p.View().BrokerConfigs.Of(1, name))
	require.NoError(t, c.p.Flush())
	require.NoError(t, st.Close())

	st, _ = openStore(t, fs)
	c = newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	require.Equal(t, file, c.p.View().BrokerConfigs.Of(1, name))
	c.apply(`UnregisterBrokerRecord {"brokerId":1,"brokerEpoch":1}`)
	c.p.BrokerTold(2, nil)
	require.Empty(t, c.p.View().BrokerConfigs.Of(1, name), "broker 1 is gone")
	require.NoError(t, st.Close())
}
