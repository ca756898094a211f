package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"iter"
	"slices"
)

var _ = define(rule{
	Kind: "brokerInterruption", Rank: 330,
	Needs: engine.Members | engine.Lag | engine.Metadata,
	Was:   "was interrupted by a broker outage",
	Check: (*diagnosis).checkBrokerInterruption,
	Manual: engine.Manual{
		Stage:   engine.Availability,
		Meaning: "A broker outage recently interrupted the group, which has since caught up.",
		// Within 15 min, the current or preferred leader of a consumed partition was fenced without a controlled shutdown, so it
		// kept its partitions until its session expired. A controlled shutdown counts only if the group's time lag then exceeded two
		// commit intervals by 30 s.
		Evidence: "In the last 15 min, a broker that leads some of the group's partitions either crashed, was fenced, or " +
			"restarted and delayed the group by more than 30 s.",
		Confirm:     "`kraftside history` shows the broker's outages.",
		Fix:         "Find out why the broker failed, or why clients could not reach it after its restart.",
		FalseAlarms: "The lag may have had another cause at the same time.",
		// Polled metadata does not show whether a shutdown was controlled, so every outage counts as controlled.
	},
})

// interruptionWindow is how long a broker's outage is reported, and failoverTime how long it may delay a client without being notable.
const (
	interruptionWindow = 15 * minute
	failoverTime       = 30 * second
)

// recentBrokerStops returns the outages that began within interruptionWindow, oldest first. entries yields the newest first.
func recentBrokerStops(entries iter.Seq[*history.Entry], now int64) []engine.BrokerStop {
	all := engine.BrokerStopsSince(entries, now-2*interruptionWindow) // a controlled shutdown begins before its fencing
	return slices.DeleteFunc(all, func(s engine.BrokerStop) bool { return now-s.At > interruptionWindow })
}

func (d *diagnosis) checkBrokerInterruption() {
	if d.lag.State != lag.KeepsUp || slices.ContainsFunc(d.Findings, func(f engine.Finding) bool { return f.Severity != engine.Info }) {
		return
	}
	for _, s := range slices.Backward(d.brokerStops) {
		if s.At < d.baseline.Activity.RunStart {
			return
		}
		var peak int64
		if !s.IsCrash {
			if peak = d.unusualLagDuring(s); peak == 0 {
				continue
			}
		}
		if led := d.partitionsWhere(func(p *lag.PartitionLag) bool { return usuallyLeads(d.Topics, p.Partition, s.Broker) }); led != nil {
			d.addLazily(engine.Finding{Severity: engine.Info, Confidence: rebalance.Likely},
				func() findingText { return d.describeInterruption(s, led, peak) })
			return
		}
	}
}

// unusualLagDuring returns the peak of a time lag that began with a broker's stop or return, or 0 if there was none.
func (d *diagnosis) unusualLagDuring(s engine.BrokerStop) (peak int64) {
	var usual int64
	for p := range d.lagging {
		usual = max(usual, int64(d.baseline.Rhythm(p.Topic).Usual))
	}
	for _, span := range d.surroundings.lagSpans(d.ID) {
		isConcurrent := span.Until-span.Age >= s.At-usual-engine.MinGrace && span.From-span.Age <= max(s.At, s.Back)+engine.MinGrace
		if usual > 0 && isConcurrent && span.Age >= 2*usual+failoverTime {
			peak = max(peak, span.Age)
		}
	}
	return peak
}

func (d *diagnosis) describeInterruption(s engine.BrokerStop, led partitions, peak int64) findingText {
	role, when := fmt.Sprintf("Broker %d usually leads %s.", s.Broker, engine.SomePartitions(led)), engine.Ago(s.At)
	if !s.IsCrash {
		text := findingText{
			Summary:  fmt.Sprintf("%s fell %s behind after broker %d stopped %s", humanize.Name(d.ID), humanize.Seconds(peak), s.Broker, when),
			Evidence: role, Remedy: "Search the client's log for connection errors at that time.",
		}
		if s.Back > 0 && s.Back-s.At+failoverTime <= peak {
			text.Detail = "It was back after " + humanize.Seconds(s.Back-s.At) + ", so the clients may have been unable to reach it."
			text.Remedy += " Check how soon DNS and load balancers route to a restarted broker, and the client's reconnect backoff."
		}
		return text
	}
	crashes := slices.DeleteFunc(slices.Clone(d.brokerStops), func(o engine.BrokerStop) bool { return o.Broker != s.Broker || !o.IsCrash })
	if len(crashes) > 1 {
		when = fmt.Sprintf("%d times, most recently %s", len(crashes), when)
	}
	interrupted := fmt.Sprintf("%s was probably interrupted when broker %d", humanize.Name(d.ID), s.Broker)
	if engine.Every(crashes, engine.BrokerStop.KeptRunning) { // a stalled controller also fences a healthy broker
		return findingText{
			Summary:  interrupted + " was fenced " + when,
			Evidence: role, Detail: "The broker kept running, but the controller did not get its heartbeats in time.",
			Remedy: "Check that broker and the active controller for pauses and network problems. The consumers need no change.",
		}
	}
	return findingText{
		Summary:  interrupted + " failed without a controlled shutdown " + when,
		Evidence: role,
		Detail: "A failed broker keeps its partitions until the controller fences it. Messages that it had acknowledged but not yet " +
			"replicated, as with acks=1, may be lost.",
		Remedy: "Check that broker's log, disk, memory and network. The consumers need no change.",
	}
}
