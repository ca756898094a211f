package alerts

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/facts/traffic"
)

func TestTopicsThatStoppedTogetherKeepOneAlert(t *testing.T) {
	simulate(t, func(w *world) {
		names := []string{"invoices", "orders", "refunds"}
		ends, isStopped := make(map[string]int64), make(map[string]bool)
		w.traffic = traffic.NewRegistry()
		for _, name := range names {
			w.Topic(name, 0)
		}
		pass := func(d time.Duration) {
			for range d / (10 * time.Second) {
				topics, now := w.View().Image.Topics(), time.Now().UnixMilli()
				for _, name := range names {
					topic, _ := topics.ByName(name)
					w.traffic.Add(topics, 1, &traffic.Watermarks{Topics: []traffic.TopicWatermarks{{ID: topic.ID(), Ends: []int64{0, ends[name]}}}}, now)
					if !isStopped[name] {
						ends[name] += 100
					}
				}
				w.traffic.EndRound(traffic.Round{
					Topics: topics, Now: now, Interval: 10_000,
					IsBlocked: func(image.Topic) bool { return false }, MaxSilence: func(string) int64 { return 0 },
				})
				w.watch(10 * time.Second)
			}
		}
		pass(10 * time.Minute)
		var changes []string
		for _, name := range names {
			isStopped[name] = true
			changes = append(changes, fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":"max.message.bytes","value":"9"}`, name))
		}
		w.metadata(changes...)
		pass(3 * time.Minute)
		require.Len(t, w.firing, 1)
		key := w.firing[0]

		var a notify.Alert
		for _, name := range names {
			a = w.sent[key]
			require.Equal(t, []notify.Key{key}, w.firing)
			require.Contains(t, a.Summary, name)
			require.Equal(t, notify.Continues, w.status(a))
			isStopped[name] = false
			pass(3 * time.Minute)
		}
		require.Empty(t, w.firing)
		require.Equal(t, notify.Ended, w.status(a))
	})
}
