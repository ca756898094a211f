package clustertest

import (
	"fmt"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
	"time"
)

const ReadingInterval = 15 * time.Second

// Producer writes one topic. rates holds the messages per second of each partition.
type Producer struct {
	Id          string
	rates, Ends []float64
	reading     []int64 // reused by ReadTraffic
}

// Produce sets the rates of a topic's partitions from now on. It first creates a topic that does not exist, whose partitions have
// three replicas and are led by brokers 1, 2 and 3 in turn.
func (c *Cluster) Produce(name string, rates ...float64) {
	if c.Producers == nil {
		c.Producers = make(map[string]*Producer)
	}
	if c.Producers[name] == nil {
		n := 20 + len(c.Producers) // the first has the ID $20
		c.Producers[name] = &Producer{Id: kafka.TopicID{14: byte(n >> 8), 15: byte(n)}.String(), Ends: make([]float64, len(rates))}
		c.CreateWrittenTopic(name)
	}
	c.Producers[name].rates = rates
}

func (c *Cluster) CreateWrittenTopic(name string) {
	p := c.Producers[name]
	records := []string{fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, name, p.Id)}
	for number := range p.Ends {
		records = append(records, fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[1,2,3],"isr":[1,2,3],"leader":%d}`,
			p.Id, number, 1+number%3))
	}
	c.Metadata(records...)
}

// Write advances the clock and the high watermarks.
func (c *Cluster) Write(d time.Duration) {
	c.Wait(d)
	for _, p := range c.Producers {
		for number, rate := range p.rates {
			p.Ends[number] += rate * d.Seconds()
		}
	}
}

func (c *Cluster) ReadTraffic() {
	topics, now := c.View().Image.Topics(), c.Now().UnixMilli()
	w, leaders := traffic.Watermarks{Topics: c.watermarks[:0]}, 0
	for name, p := range c.Producers {
		topic, _ := topics.ByName(name)
		read := traffic.TopicWatermarks{ID: topic.ID(), Ends: p.reading[:0]}
		for number, end := range p.Ends {
			read.Ends = append(read.Ends, int64(number), int64(end))
		}
		p.reading = read.Ends
		w.Topics, leaders = append(w.Topics, read), max(leaders, len(p.Ends))
	}
	c.watermarks = w.Topics
	for leader := range kafka.NodeID(min(leaders, 3)) {
		c.Traffic.Add(topics, leader+1, &w, now)
	}
	c.Traffic.EndRound(traffic.Round{
		Topics: topics, Now: now, Interval: ReadingInterval.Milliseconds(),
		MaxSilence: func(topic string) int64 { return c.GroupRules.ForTopic(topic).MaxSilence.Milliseconds() },
		IsBlocked: func(t image.Topic) bool {
			leader, exists := t.Leader(0)
			return exists && leader == kafka.NoNode
		},
	})
}
