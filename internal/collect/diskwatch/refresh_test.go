package diskwatch

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
)

func TestRefresherReadsOnlyAnAgedReading(t *testing.T) {
	watch(t, kafka.NoNode, nil, func(*world) {}, func(w *world) {
		requests := 0
		r := Refresher{Readings: w.registry, Broker: func(id kafka.NodeID) kmsg.Requestor {
			requests++
			return fakeBroker{w, id}
		}}
		available := func() int64 { return r.Disks(context.Background(), 1).Dirs[0].Available }
		time.Sleep(2 * time.Second)
		before := available()
		assert.Zero(t, requests)

		w.change(func() { w.size += 20 * gib })
		time.Sleep(10 * time.Second)
		assert.Equal(t, before-20*gib, available())
		assert.Equal(t, before-20*gib, available())
		assert.Nil(t, r.Disks(context.Background(), 7), "the watcher has never reached that broker")
		assert.Equal(t, 1, requests)
	})
}
