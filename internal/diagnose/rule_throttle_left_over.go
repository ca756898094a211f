package diagnose

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

var throttleLeftOver = define(rule{
	Kind: "throttleLeftOver", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 9,
	Needs: Health | Metadata, Was: "had a leftover replication throttle{for}",
	Check: (*diagnosis).checkThrottleLeftOver,
	Manual: manual{
		Meaning: "A replication throttle is still set, and would slow down any broker that has to catch up. Only " +
			"`explain` shows this finding.",
		Evidence: "Replicas are throttled, although no reassignment is in progress.",
		Confirm:  "`kafka-configs.sh --describe --entity-type topics` shows `throttled.replicas`.",
		Fix:      "Remove the throttle.",
	},
})

// maxConfigsExamined bounds the search for throttled topics, which runs only while a broker has a throttled rate.
const maxConfigsExamined = 100_000

func (d *diagnosis) checkThrottleLeftOver() {
	rates := make(map[string]int64) // the lowest rate that applies to each kind of replica list
	var throttled []kafka.NodeID
	for b := range d.surroundings.image.Cluster().Brokers() {
		for _, side := range throttleSides {
			if rate := side.Rate(d.configs, b.ID); rate != 0 {
				rates[side.ReplicasConfig] = lowerRate(rates[side.ReplicasConfig], rate)
				throttled = append(throttled, b.ID)
			}
		}
	}
	if len(rates) == 0 || d.replicas().isIncomplete {
		return
	}
	var topics []string
	var rate int64
	examined := 0
	for c := range d.configs.Log.All() {
		if examined++; examined > maxConfigsExamined {
			break
		}
		isThrottle := c.Type == image.TopicConfig && rates[c.Key] != 0 && strings.TrimSpace(c.Value) != ""
		if isThrottle && !d.replicas().reassigning[c.Name] {
			topics = append(topics, c.Name)
			rate = lowerRate(rate, rates[c.Key])
		}
	}
	if topics = slices.Compact(topics); topics == nil {
		return
	}
	command, omitted := d.removeThrottle(topics)
	f := Finding{Severity: Info}
	f.involveBrokers(slices.Compact(throttled))
	for _, name := range topics {
		f.involveTopic(name)
	}
	d.add(f, findingText{
		Summary:  "A replication throttle is set on " + nameTopics(topics) + " without a reassignment",
		Evidence: "A replica that falls behind there may be limited to " + humanize.Size(rate) + " per second.",
		Remedy:   joinSentences("Remove it unless it is intended.", omitted), Command: command,
	})
}
