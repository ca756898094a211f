package merge

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestCompletenessIsJoined(t *testing.T) {
	c := api.Completeness{Missing: []api.Missing{{Broker: 5}}, OffsetsPartitions: []int32{0, 4}}
	Completeness(&c, api.Completeness{Missing: []api.Missing{{Broker: 2}}, Loading: []api.Loading{{Partition: 4}}, OffsetsPartitions: []int32{2, 4}})
	require.Equal(t, api.Completeness{
		Missing: []api.Missing{{Broker: 2}, {Broker: 5}}, Loading: []api.Loading{{Partition: 4}}, OffsetsPartitions: []int32{0, 2, 4},
	}, c)
	var empty api.Completeness
	Completeness(&empty, api.Completeness{})
	b, err := json.Marshal(empty)
	require.NoError(t, err)
	require.JSONEq(t, `{"missing":[],"offsetsPartitions":[]}`, string(b))
}
