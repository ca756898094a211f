package diagnose

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
)

const readingInterval = 15 * time.Second

// producer writes one topic. rates holds the messages per second of each partition.
type producer struct {
	id          string
	rates, ends []float64
}

// produce sets the rates of a topic's partitions from now on. It first creates a topic that does not exist, whose partitions have
// three replicas and are led by brokers 1, 2 and 3 in turn.
func (c *testCluster) produce(name string, rates ...float64) {
	if c.producers == nil {
		c.producers = make(map[string]*producer)
	}
	if c.producers[name] == nil {
		n := 20 + len(c.producers) // the first has the ID $20
		c.producers[name] = &producer{id: kafka.TopicID{14: byte(n >> 8), 15: byte(n)}.String(), ends: make([]float64, len(rates))}
		c.createWrittenTopic(name)
	}
	c.producers[name].rates = rates
}

func (c *testCluster) createWrittenTopic(name string) {
	p := c.producers[name]
	records := []string{fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, name, p.id)}
	for number := range p.ends {
		records = append(records, fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[1,2,3],"isr":[1,2,3],"leader":%d}`,
			p.id, number, 1+number%3))
	}
	c.Metadata(records...)
}

// write advances the clock and the high watermarks.
func (c *testCluster) write(d time.Duration) {
	c.Wait(d)
	for _, p := range c.producers {
		for number, rate := range p.rates {
			p.ends[number] += rate * d.Seconds()
		}
	}
}

func (c *testCluster) readTraffic() {
	topics, now := c.View().Image.Topics(), c.Now().UnixMilli()
	w, leaders := traffic.Watermarks{Topics: make([]traffic.TopicWatermarks, 0, len(c.producers))}, 0
	for name, p := range c.producers {
		topic, _ := topics.ByName(name)
		read := traffic.TopicWatermarks{ID: topic.ID()}
		for number, end := range p.ends {
			read.Ends = append(read.Ends, int64(number), int64(end))
		}
		w.Topics, leaders = append(w.Topics, read), max(leaders, len(p.ends))
	}
	for leader := range kafka.NodeID(min(leaders, 3)) {
		c.Traffic.Add(topics, leader+1, &w, now)
	}
	var first image.Partition
	c.Traffic.EndRound(traffic.Round{
		Topics: topics, Now: now, Interval: readingInterval.Milliseconds(),
		MaxSilence: func(topic string) int64 { return c.GroupRules.ForTopic(topic).MaxSilence.Milliseconds() },
		IsBlocked: func(t image.Topic) bool {
			return t.Partition(0, &first) && first.Leader == kafka.NoNode
		},
	})
}
