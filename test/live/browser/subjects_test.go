//go:build e2e && unix

package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestSubjects(t *testing.T) { playSubjects(t) }

// playSubjects shows a cluster that has been watched for 26 hours. In the last 20 minutes, the topic orders has had a tenth of its
// usual 100 messages per second, and the disk of broker 1 has been filling. The disk of broker 2 has never been read.
func playSubjects(t testing.TB) {
	const gib, watchedMinutes, faultyMinutes = 1 << 30, 26 * 60, 20
	disks, rates := readings.NewRegistry(kafka.NoNode), traffic.NewRegistry()
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All, Readings: disks, Traffic: rates})
	for id := 1; id <= 2; id++ {
		c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false,"rack":"zone-%[1]d",`+
			`"endPoints":[{"name":"PLAINTEXT","host":"kafka-%[1]d.example.com","port":9092}]}`, id))
	}
	c.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[2,1],"isr":[2,1],"leader":2}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	c.Groups(0, joins("billing")...)
	var end int64
	for left := int64(watchedMinutes); left > 0; left-- {
		c.Wait(time.Minute)
		now, topics := c.Now().UnixMilli(), c.View().Image.Topics()
		disk, perSecond := readings.Disk{Dir: "/var/lib/kafka", Total: 100 * gib, Available: 50 * gib}, int64(100)
		if left <= faultyMinutes {
			perSecond = 10
			disk.Available = (8 + 2*left) * gib
			disk.Filling = &readings.Filling{IsUrgent: true, Since: now - (faultyMinutes-left)*60_000, FullAt: now + 5*60_000, Peak: 90}
		}
		disks.Update(1, func(n *readings.Node) { n.Disks = &readings.Disks{At: now, Dirs: []readings.Disk{disk}} })
		end += 60 * perSecond
		rates.Add(topics, 1, &traffic.Watermarks{Topics: []traffic.TopicWatermarks{{ID: webtest.TopicID(1), Ends: []int64{0, end}}}}, now)
		rates.EndRound(traffic.Round{
			Topics: topics, Now: now, Interval: 60_000,
			IsBlocked: func(image.Topic) bool { return false }, MaxSilence: func(string) int64 { return 0 },
		})
	}
	play(t, "subjects", behindProxy(t, c, web.Options{Access: web.Access{AllowAnonymous: true}}), nil)
}
