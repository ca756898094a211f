package convert

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

func readAt(v *pipeline.View, g *pipeline.Group) api.ReadAt {
	partition, _ := v.Partition(g.Partition)
	return api.ReadAt{MetadataOffset: api.Offset(v.Image.Provenance().Offset), Offset: api.Offset(partition.Next - 1)}
}

// Group describes g as of v.
func Group(v *pipeline.View, g *pipeline.Group) *api.Group {
	partition, _ := v.Partition(g.Partition)
	out := &api.Group{
		Group:            g.ID,
		Type:             g.Type.String(),
		State:            string(g.CurrentState()),
		Epoch:            g.Epoch,
		AssignmentEpoch:  g.AssignmentEpoch,
		Coordinator:      api.Node(g.Coordinator),
		OffsetsPartition: g.Partition,
		Assignor:         api.OrNull(g.Assignor),
		Members:          make([]api.Member, len(g.Members)),
		SubscribedTopics: api.OrEmpty(g.SubscribedTopics),
		MetadataHash:     metadataHash(v, g),
		OutdatedTopics:   g.Answer.Outdated,
		ReadAt:           readAt(v, g),
		Anomalies:        anomalies(g.Group),
	}
	n := names{topics: v.Image.Topics()}
	for i, m := range g.Members {
		out.Members[i] = n.member(g.Group, m)
	}
	for _, r := range g.Regexes {
		out.Regexes = append(out.Regexes, api.Regex{
			Expression: r.Expression, Topics: api.OrEmpty(r.Topics),
			MetadataOffset: api.Offset(kafka.Offset(r.Version)), Timestamp: api.TimeOf(r.Timestamp),
		})
	}
	describeClients(out, v, g)
	n.ofType(out, g, partition.ClockBehind)
	markPolledGroup(out, v, g)
	return out
}

func metadataHash(v *pipeline.View, g *pipeline.Group) api.MetadataHash {
	h := api.MetadataHash{
		Scheme:  topichash.Kafka.String(),
		Verdict: string(g.Answer.Verdict),
		Reason:  api.OrNull(g.Answer.Reason),
		Since:   api.TimeOf(g.Answer.Since),
	}
	if g.Hash != nil && !g.Polled {
		h.Stored, h.StoredAtEpoch = new(api.Hash(g.Hash.Value)), new(g.Hash.Epoch)
	}
	if g.Answer.Verdict != topichash.None && v.MetadataKnown() && g.MembersProblem() == "" {
		h.Computed, h.ComputedAtOffset = new(api.Hash(g.Answer.Computed)), api.Offset(v.Image.Provenance().Offset)
	}
	return h
}

func anomalies(g *groups.Group) *api.Anomalies {
	if g.LastAnomaly == nil {
		return nil
	}
	last := g.LastAnomaly
	a := &api.Anomalies{Count: g.Anomalies, Last: api.Anomaly{
		Kind: last.Kind.String(), Offset: api.Offset(last.Offset), Timestamp: api.TimeOf(last.Timestamp), Reason: last.Reason,
	}}
	if last.Type != groups.NoType {
		a.Last.Record = api.OrNull(last.Type.RecordName())
	}
	return a
}
