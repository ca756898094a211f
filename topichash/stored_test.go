package topichash

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/test/harness/fields"
)

// Every field of a Topic survives a round trip, except for versions that are recomputed from retained images.
func TestStoredFields(t *testing.T) {
	later := delta.New(image.Empty()).Apply(image.Provenance{Offset: 1000})
	read := func(written *Topic) *Topic {
		c := NewCache(Kafka, later)
		c.Subscribe("t")
		require.NoError(t, c.Restore("t", written.Append(nil)))
		got, _ := c.Peek("t")
		return got
	}
	require.Empty(t, fields.Forgotten(func() *Topic { return new(Topic) }, func(full, other *Topic) bool {
		return reflect.DeepEqual(read(full), read(other))
	}, "Topic.Name", "Topic.Subscribers"), "fields that are not stored")
}
