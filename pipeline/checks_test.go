package pipeline

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/topichash"
)

// The hash check of a group record that is newer than the metadata image is reported once the metadata log has caught
// up.
func TestChecksWaitForTheImage(t *testing.T) {
	v, logs := newVerdictsFixture(t)
	l := logs[0]
	var reported []Check
	c := checks{verdicts: v, onCheck: func(check Check) { reported = append(reported, check) }}
	next, d := imageOf(t, v.cache.Image(), 20, partition(1, 1, "[1]", 1))
	later := topichash.NewCache(topichash.Kafka, next)
	later.Subscribe("orders")
	stored := epoch("g", 3, later.GroupHash(slices.Values([]string{"orders"})))
	key, value := stored.encode(t)
	r := &groups.Record{Offset: l.at.Offset, Timestamp: 30_000, ProducerID: -1, Key: key, Value: value}

	l.Replay(r)
	c.record(l, r, "g", time.Unix(30, 0))
	require.Empty(t, reported)
	c.settleAll()
	require.Empty(t, reported, "the image is unchanged")
	v.cache.OnMetadataUpdate(d)
	c.settleAll()
	require.Len(t, reported, 1)
	require.Equal(t, topichash.Match, reported[0].Answer.Verdict)
	require.Equal(t, int32(3), reported[0].Epoch)

	l.checked = r.Offset + 1
	c.record(l, r, "g", time.Unix(30, 0))
	require.Len(t, reported, 1, "the record was already reported when it was first read")
}
