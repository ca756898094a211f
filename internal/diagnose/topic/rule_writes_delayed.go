package topic

import (
	"fmt"
	"math"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

const writesDelayed engine.Kind = "writesDelayed"

var _ = define(rule{
	Kind: writesDelayed, Rank: 135, Problem: engine.Problem(topicSilent), Place: rootcause.InCluster,
	Needs: engine.Health | engine.Metadata, Was: "received its messages late{for}",
	Check: (*diagnosis).checkWritesDelayed,
	Manual: engine.Manual{
		Meaning:     "A topic's messages wait in their producers, probably because of a quota.",
		Evidence:    "Its [batch age](signals.md) is high, and its byte rate per broker is close to a `producer_byte_rate` quota that may apply to its writers.",
		Confirm:     "The producers' `produce-throttle-time-avg` is above zero.",
		Fix:         "Raise the quota, or make the producers write less.",
		FalseAlarms: "A backfill of the last minutes at that rate looks the same.",
	},
})

// longestWait is twice librdkafka's default delivery timeout, in seconds. Older messages belong to a backfill.
const longestWait = 600

func (d *diagnosis) checkWritesDelayed() {
	all := d.View.Readings.Signals(d.Subject, d.Now)
	age, bytes := all.Of(signals.BatchAge), all.Of(signals.WrittenBytes)
	if age == nil || bytes == nil || age.AbnormalSince == 0 || age.Level.Value > longestWait {
		return
	}
	perBroker := bytes.Level.Value / float64(max(1, bytes.Brokers))
	quota := nearestQuota(d.Image.ClientQuotas(), perBroker, d.aclsAt(d.Subject.Name, never-1).Writers(d.Subject.Name))
	if quota == nil {
		return
	}
	f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Since: age.AbnormalSince, SinceIsBound: true}
	if d.GroupRules.ForTopic(d.Subject.Name).Ignore {
		f.Ignore()
	}
	d.Add(f, wording.Diagnosis{
		Summary: "Writes to " + d.Subject.String() + " are delayed: its messages are about " + signals.Seconds.Format(age.Level.Value) +
			" old when they arrive",
		Impact: "By default, a producer drops a message that has waited for 2 min.",
		Evidence: fmt.Sprintf("Possibly because of the producer quota of %s, which is %s per broker. The topic gets %s per broker.",
			humanize.Escape(delta.EntityText(quota.Entity)), signals.BytesPerSecond.Format(quota.Value), signals.BytesPerSecond.Format(perBroker)),
		Remedy: "Check the producers' produce-throttle-time-avg. If it is above zero, raise that quota or write less.",
	})
}

// nearestQuota returns the producer quota that is closest to a rate, or nil if none is close. The rate comes from a sample. It may be well
// above the quota, because a broker accepts each request before it throttles the next.
func nearestQuota(quotas *image.ClientQuotasImage, rate float64, writers []string) (nearest *image.ClientQuota) {
	const lowest, highest = 0.8, 2
	for q := range quotas.All() {
		isClose := q.Key == "producer_byte_rate" && rate >= lowest*q.Value && rate <= highest*q.Value
		if isClose && mayLimit(userOf(q.Entity), writers) && (nearest == nil || math.Abs(rate-q.Value) < math.Abs(rate-nearest.Value)) {
			nearest = &q
		}
	}
	return nearest
}

// userOf returns the principal that a quota is limited to, or "".
func userOf(entity []image.QuotaEntity) string {
	for _, part := range entity {
		if part.Type == "user" && part.Name != nil {
			return "User:" + *part.Name
		}
	}
	return ""
}
