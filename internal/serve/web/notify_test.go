package web

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

var unreachable = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })

func TestOneSidecarReportsTheCluster(t *testing.T) {
	inBubble(func(t *testing.T) {
		s := manySidecars(t, 4, func(id kafka.NodeID, o *Options) { o.Notifies = id != 1 })
		reporters := func(among ...kafka.NodeID) (ids []kafka.NodeID) {
			for _, id := range among {
				if s.sidecars[id].server.ReportsCluster(t.Context()) {
					ids = append(ids, id)
				}
			}
			synctest.Wait() // ReportsCluster returns without waiting for every peer
			return ids
		}
		require.Equal(t, []kafka.NodeID{2}, reporters(2, 3, 4), "all brokers are fenced")
		s.metadata(`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":-1}`,
			`BrokerRegistrationChangeRecord {"brokerId":4,"brokerEpoch":1,"fenced":-1}`)
		require.Equal(t, []kafka.NodeID{3}, reporters(2, 3, 4))
		s.sidecars[3].faulty = unreachable
		require.Equal(t, []kafka.NodeID{4}, reporters(2, 4))
	})(t)
}

func TestDiagnosisFromOwner(t *testing.T) {
	inBubble(func(t *testing.T) {
		s := manySidecars(t, 3, nil)
		s.groups(0, `3 {"groupId":"c"} {"epoch":1}`)
		d, err := s.sidecars[2].server.Diagnosis(t.Context(), "c")
		require.NoError(t, err)
		require.NotNil(t, d)
		d, err = s.sidecars[2].server.Diagnosis(t.Context(), "f")
		require.NoError(t, err)
		require.Nil(t, d)
		s.sidecars[1].faulty = unreachable
		_, err = s.sidecars[2].server.Diagnosis(t.Context(), "c")
		require.Error(t, err)
	})(t)
}
