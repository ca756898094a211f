package cluster

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

var throttleLeftOver = defineForCluster(rule{
	Kind: "throttleLeftOver", Place: rootcause.InCluster, Rank: 120,
	Needs: engine.Health | engine.Metadata, Was: "had a leftover replication throttle{for}",
	Check: (*diagnosis).checkThrottleLeftOver,
	Manual: engine.Manual{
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
	for b := range d.Image.Cluster().Brokers() {
		for _, side := range throttle.Sides {
			if rate := side.Rate(d.Configs, b.ID); rate != 0 {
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
	for c := range d.Configs.Log.All() {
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
	f := engine.Finding{Severity: engine.Info}
	f.InvolveBrokers(slices.Compact(throttled))
	for _, name := range topics {
		f.InvolveTopic(name)
	}
	d.Add(f, wording.Diagnosis{
		Summary:  "A replication throttle is set on " + nameTopics(topics) + " without a reassignment",
		Evidence: "A replica that falls behind there may be limited to " + humanize.Size(rate) + " per second.",
		Remedy:   engine.JoinSentences("Remove it unless it is intended.", omitted), Command: command,
	})
}
