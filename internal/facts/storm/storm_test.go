package storm

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// cluster feeds Meters from a metadata log with a record every noOpInterval.
type cluster struct {
	t *testing.T
	Meters
	image *image.MetadataImage
	now   int64
	rows  map[string][]byte
}

const created = 20_000 * day

// newCluster starts from the snapshot of a cluster that has allocated some IDs in its lifetime.
func newCluster(t *testing.T, age, ids int64) *cluster {
	c := &cluster{t: t, image: image.Empty(), now: created + age, rows: make(map[string][]byte)}
	c.apply(delta.NewSnapshot(c.image), ids)
	return c
}

func (c *cluster) apply(d *delta.Delta, nextID int64) {
	require.NoError(c.t, d.Replay(&record.ProducerIdsRecord{BrokerID: 1, NextProducerID: nextID}))
	offset := max(c.image.Provenance().Offset+1, kafka.Offset((c.now-created)/noOpInterval))
	c.image = d.Apply(image.Provenance{Offset: offset, AppendTime: c.now})
	c.Follow(d)
	c.Save(false, func(name string, row []byte) { c.rows[name] = row })
}

// run allocates IDs at an hourly rate, and reports whether that was a storm at any time.
func (c *cluster) run(rate, duration int64) (wasStorm bool) {
	for end := c.now + duration; c.now < end; {
		c.now += hour * blockSize / rate
		c.apply(delta.New(c.image), c.image.NextProducerID()+blockSize)
		wasStorm = wasStorm || c.ProducerIDs.IsStorming(c.now)
	}
	return wasStorm
}

func TestBusyClusterHasANormalFromTheStart(t *testing.T) {
	c := newCluster(t, 200*day, 200*24*60_000)
	for range 17 {
		assert.False(t, c.run(120_000, 8*hour))
		assert.False(t, c.run(30_000, 16*hour))
	}
	assert.True(t, c.run(4_200_000, 5*minute))
}

func TestStormInProgressAtTheStart(t *testing.T) {
	c := newCluster(t, 200*day, 10_000_000)
	assert.True(t, c.run(4_200_000, 2*minute))
	assert.EqualValues(t, 10_000_000, c.FirstID)
}

func TestLastingRateBecomesNormal(t *testing.T) {
	c := newCluster(t, hour, 1000)
	c.run(100_000, day)
	assert.True(t, c.ProducerIDs.IsStorming(c.now), "the heap grows for a day")
	c.run(100_000, 12*hour)
	assert.False(t, c.run(100_000, day))
}

func TestLastingTopicLoopStaysAStorm(t *testing.T) {
	var m Meter
	for at := int64(created); at < created+5*day; at += 10_000 {
		m.add(&topicPolicy, at, 1, 0, 0)
	}
	assert.True(t, m.IsStorming(created+5*day))
}

func TestEarlierTopicsDoNotDateAStorm(t *testing.T) {
	var m Meter
	m.add(&topicPolicy, created, 4, 0, 0)
	for i := range int64(600) {
		m.add(&topicPolicy, created+3*minute+50*i, 1, 0, 0)
	}
	assert.Equal(t, Surge{Since: created + 3*minute, Last: created + 3*minute + 50*599, Count: 600, Minutes: 1, IsStorm: true}, m.Surge)
}

func TestRestore(t *testing.T) {
	c := newCluster(t, hour, 1000)
	c.run(10_000, 3*day)
	require.True(t, c.run(1_000_000, 10*minute))
	assert.Equal(t, c.Meters, Restore(c.rows))
	assert.Zero(t, Restore(nil))
	assert.Zero(t, Restore(map[string][]byte{metersRow: {0xff}}))
}

func TestSnapshotIsNoSurge(t *testing.T) {
	c := newCluster(t, hour, 1000)
	c.run(30_000, 10*minute)
	c.apply(delta.NewSnapshot(c.image), 5_000_000)
	assert.False(t, c.run(30_000, 10*minute))
}

func TestRereadLogIsNotCountedTwice(t *testing.T) {
	c := newCluster(t, hour, 1000)
	c.run(1_000_000, 10*minute)
	reset := delta.NewSnapshot(c.image)
	reset.Apply(image.Empty().Provenance())
	c.Follow(reset)
	assert.Zero(t, c.ProducerIDs)
}

func TestClockStepsBack(t *testing.T) {
	c := newCluster(t, 2*day, 1000)
	c.run(1_000_000, 10*minute)
	c.now -= day
	assert.False(t, c.run(10_000, hour))
	assert.True(t, c.run(1_000_000, 10*minute))
}
