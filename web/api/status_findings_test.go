package api

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEarlierReleaseWithSeveralBrokersDown(t *testing.T) {
	var s Status
	require.NoError(t, json.Unmarshal([]byte(`{"kafka":{"brokers":3},"health":{
		"brokersDown":[{"broker":1,"since":"2026-01-01T00:00:00.000Z"},{"broker":2,"since":"2026-01-01T00:01:00.000Z"}],
		"underMinIsr":{"count":1,"first":[{"topic":"orders","partition":0}]}}}`), &s))
	found := s.ClusterFindings()
	require.Len(t, found, 1)
	require.Equal(t, "Brokers 1 and 2 are down, and orders-0 is below min.insync.replicas", found[0].Summary)
}
