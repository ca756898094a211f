package convert

import (
	"strconv"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Health converts h to its API form, adding the time at which each broker went down if that time is known in v.
func Health(v *pipeline.View, h *health.Health) *api.Health {
	out := &api.Health{
		BrokersDown: []api.BrokerDown{}, CannotRestart: []api.CannotRestart{},
		Leaderless: countOf(&h.Leaderless), UnderReplicated: countOf(&h.UnderReplicated),
		UnderMinISR:      countOf(&h.UnderMinISR),
		OfflineDirectory: countOf(&h.OfflineDirectory), ReassignmentWaits: countOf(&h.Waiting),
		MetadataVersion: api.VersionRange{
			Finalized: api.OrNull(image.MetadataVersionText(h.Upgrade.Level)),
			Supported: api.OrNull(image.MetadataVersionText(h.Upgrade.Supported)), HeldBackBy: []string{},
		},
	}
	if h.OffsetsUnderMinISR.Count > 0 {
		out.OffsetsUnderMinISR = new(countOf(&h.OffsetsUnderMinISR))
	}
	state := cluster.NewState(v, h)
	if h.AssumedMinISR {
		out.Assumed = assumedMinISR(v)
	}
	if v.Image.Provenance().Polled() {
		out.Partial = wording.PartitionCountsPartial(v.Metadata.TopicsHidden)
	}
	for _, id := range h.Down {
		out.BrokersDown = append(out.BrokersDown, api.BrokerDown{Broker: id, Since: api.TimeOf(state.Stops[id].Earliest)})
	}
	out.Quorum = newQuorum(state.Quorum)
	for _, r := range h.RestartsWith(state.Quorum) {
		out.CannotRestart = append(out.CannotRestart,
			api.CannotRestart{Broker: r.Broker, Leaderless: countOf(&r.Leaderless), UnderMinISR: countOf(&r.BelowMinISR), LosesQuorum: r.LosesQuorum})
	}
	for _, n := range h.Upgrade.HeldBackBy {
		kind := "broker "
		if n.Controller {
			kind = "controller "
		}
		out.MetadataVersion.HeldBackBy = append(out.MetadataVersion.HeldBackBy, kind+strconv.Itoa(int(n.ID)))
	}
	return out
}

// assumedMinISR returns the message that Kafka's default min.insync.replicas is assumed, with the reason that no broker
// reported the actual value.
func assumedMinISR(v *pipeline.View) string {
	if v.Image.Provenance().Polled() {
		return "assuming min.insync.replicas of 1 for topics whose settings are not known; " +
			"kraftside needs DESCRIBE_CONFIGS on the topics"
	}
	why := "no broker's configuration has been fetched"
	if v.Untold != nil {
		why = v.Untold.Error()
	}
	return "assuming Kafka's default min.insync.replicas of 1 for topics that do not set it: " + why
}

func countOf(p *health.Partitions) api.PartitionCount {
	c := api.PartitionCount{Count: p.Count, First: []api.NamedPartition{}}
	for _, f := range p.First {
		c.First = append(c.First, api.NamedPartition{
			Topic: f.Topic, Partition: f.Number, MendedBy: f.Mends, NeededAfterCrash: f.AfterCrash,
			Recovery: wording.PartitionRecovery(f.Topic, f.Number, f.Mends, f.AfterCrash),
		})
	}
	return c
}
