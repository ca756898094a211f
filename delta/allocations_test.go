package delta_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

func TestAllocationsOfAChange(t *testing.T) {
	const deltaAndImage, pathAndChunk, listOfChunks, iterator = 2, 4, 2, 6
	for _, size := range []struct {
		topics     int
		partitions int32
		most       float64
	}{{1, 10, deltaAndImage + pathAndChunk}, {20_000, 1, deltaAndImage + pathAndChunk}, {1, 10_000, deltaAndImage + pathAndChunk + listOfChunks}} {
		base := manyTopics(t, size.topics, size.partitions)
		var c record.PartitionChangeRecord
		c.Reset()
		c.PartitionID, c.Isr = size.partitions-1, []int32{1}
		var d *delta.Delta
		require.LessOrEqual(t, testing.AllocsPerRun(100, func() {
			d = delta.New(base)
			require.NoError(t, d.Replay(&c))
			d.Apply(image.Provenance{})
		}), size.most, "%+v", size)
		require.LessOrEqual(t, testing.AllocsPerRun(100, func() {
			for c := range d.Changes() {
				t.Errorf("an ISR change is reported as %s", c)
			}
		}), float64(iterator), "%+v", size)
	}
}

func manyTopics(t *testing.T, topics int, partitions int32) *image.MetadataImage {
	d := delta.NewSnapshot(image.Empty())
	var topic record.TopicRecord
	var p record.PartitionRecord
	for i := range topics {
		id := kafka.UUID{13: byte(i >> 16), 14: byte(i >> 8), 15: byte(i)}
		topic.Reset()
		topic.Name, topic.TopicID = fmt.Sprintf("topic-%06d", i), id
		if err := d.Replay(&topic); err != nil {
			t.Fatal(err)
		}
		for n := range partitions {
			p.Reset()
			p.TopicID, p.PartitionID, p.Leader = id, n, 1
			p.Replicas, p.Isr = []int32{1, 2, 3}, []int32{1, 2, 3}
			p.Directories = []kafka.UUID{{0: 1}, {0: 2}, {0: 3}}
			if err := d.Replay(&p); err != nil {
				t.Fatal(err)
			}
		}
	}
	return d.Apply(image.Provenance{})
}
