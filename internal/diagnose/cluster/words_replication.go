package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// This file has the wording that the rules about replication share.

// describeLastChange returns the sentences on what last changed on the broker before a time, which is 0 if it is unknown. A wrong
// listener may do no harm until the broker leads again, so a later restart does not hide it.
func (d *diagnosis) describeLastChange(before int64) (text string) {
	if d.SkipsCauses {
		return ""
	}
	var last *engine.Change
	for _, c := range d.Changes() {
		if before != 0 && c.At > before || !d.isChangeOfBroker(c) {
			continue
		}
		summary := humanize.Escape(c.Summary())
		isListener := c.Kind == delta.BrokerRestarted && c.Name != ""
		switch {
		case last == nil:
			last = &c
			text = "The broker's last change was " + engine.Ago(c.At) + ": " + summary + "."
		case c.Kind == delta.DirectoriesLost && c.Offset == last.Offset:
			text = strings.TrimSuffix(text, ".") + ", and " + strings.TrimPrefix(summary, d.Subject.String()+" ") + "."
		case isListener:
			text += " Before that, " + engine.Ago(c.At) + ", " + summary + "."
		}
		if isListener {
			break
		}
	}
	return text
}

// addWithOptionalEvidence is like add, and lets a notification omit the evidence, which is longer and less urgent than the next step.
func (d *diagnosis) addWithOptionalEvidence(f engine.Finding, text wording.Diagnosis) {
	f.Why.Add(shortanswer.Why, shortanswer.Evidence, text.Evidence)
	d.Add(f, text)
}

// isChangeOfBroker omits the throttle rates, which have their own findings.
func (d *diagnosis) isChangeOfBroker(c engine.Change) bool {
	switch c.Kind {
	case delta.BrokerRestarted, delta.BrokerRackChanged, delta.DirectoriesLost:
		return c.Broker == d.broker()
	case delta.ConfigChanged:
		return c.Resource == d.Subject.String() && c.Name != throttle.Leader.RateConfig && c.Name != throttle.Follower.RateConfig
	}
	return false
}

// describeLasted returns " for" and the time since a finding began, or "" if that is unknown.
func (d *diagnosis) describeLasted(since int64, isBound bool) string {
	if since == 0 {
		return ""
	}
	lasted := max(0, d.metadataTime()-since)
	if isBound || d.PolledMetadata || d.Offline {
		return " for " + engine.Roughly(measure.AtLeast(lasted))
	}
	return " for " + engine.Roughly(measure.Exact(lasted))
}

// warnOfRestart names the brokers that are the only in-sync replica of some of the partitions.
func warnOfRestart(replicas []replica) string {
	alone := leadersOf(filterReplicas(replicas, func(one replica) bool { return one.isAlone }))
	switch len(alone) {
	case 0:
		return checkBeforeRestart
	case 1:
		return fmt.Sprintf("Do not restart broker %d, which has the only in-sync copy.", alone[0])
	}
	return "Do not restart " + engine.SomeNodes("broker", alone) + ", which have the only in-sync copies."
}

// describeListener names the listener from which a broker's followers fetch. The metadata does not say which of several that is.
func (d *diagnosis) describeListener(id kafka.NodeID) string {
	b, _ := d.Image.Cluster().Broker(id)
	endPoints := b.EndPoints
	isForReplication := func(e image.EndPoint) bool { return strings.HasPrefix(e.Name, "REPLICATION-") } // Strimzi's name
	if i := slices.IndexFunc(endPoints, isForReplication); i >= 0 {
		endPoints = endPoints[i : i+1]
	}
	if len(endPoints) != 1 || d.PolledMetadata {
		return "its inter-broker listener"
	}
	return fmt.Sprintf("its listener at %s:%d", humanize.Name(endPoints[0].Host), endPoints[0].Port)
}

// maxReadingAge is the age up to which a reading of replicas counts. It covers a few failed requests and the exchange between sidecars.
const maxReadingAge = 90 * second

// replicaReading returns the current reading of the broker's replicas, which may be empty.
func (d *diagnosis) replicaReading() readings.Replicas {
	reading := readings.Best(d.cluster.Readings[d.broker()], func(n *readings.Node) *readings.Replicas { return n.Replicas })
	if reading == nil || d.Now-reading.At > maxReadingAge {
		return readings.Replicas{}
	}
	return *reading
}

// minForecastSpan covers several bursts of a throttled follower.
const minForecastSpan = minute

// describeReplicaLag returns the sentence on how far a broker is behind, and when it will catch up. lag may be nil.
func describeReplicaLag(lag *readings.ReplicaLag) string {
	if lag == nil || lag.Lag == 0 {
		return ""
	}
	behind := "It is " + humanize.Count(lag.Lag, "message") + " behind"
	if lag.IsPartial {
		behind = "It is at least " + humanize.Count(lag.Lag, "message") + " behind"
	}
	const week = 7 * 24 * hour
	switch {
	case lag.Span < minForecastSpan || lag.IsPartial:
		return behind + "."
	case lag.Copied == 0:
		return behind + ", and has copied nothing for " + engine.Roughly(measure.AtLeast(lag.Span)) + "."
	case lag.Copied <= lag.Written:
		return behind + ", and is not catching up."
	case lag.Needs == 0:
		return behind + "."
	case lag.Needs > week:
		return behind + ", and needs more than a week to catch up at this rate."
	}
	return behind + ", and needs about " + engine.Roughly(measure.Exact(max(lag.Needs, second))) + " to catch up at this rate."
}
