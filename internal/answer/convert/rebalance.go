package convert

import (
	"encoding/hex"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Rebalance converts r to its API form, resolving topic names with v.
func Rebalance(v *pipeline.View, r *rebalance.Rebalance) api.Rebalance {
	n := names{topics: v.Image.Topics()}
	out := api.Rebalance{
		ID: r.ID.String(), Group: r.Group, Type: r.Type.String(), Epoch: r.Epoch, PreviousEpoch: r.PreviousEpoch,
		ProtocolType: r.ProtocolType,
		StartedAt:    api.Time(r.StartedAt), CompletedAt: api.TimeOf(r.CompletedAt),
		DurationMs: duration(r.StartedAt, r.CompletedAt),
		TargetAt:   api.TimeOf(r.TargetAt), Settled: r.Settled, Causes: []api.Cause{}, MoreCauses: r.MoreCauses,
		Members: []api.RebalanceMember{}, Moved: r.Moved, Cost: newCost(r), Pauses: n.pauses(r), TraceID: traceID(r.ID),
		ReplacedLog: r.Replaced, RecordsMissing: r.RecordsMissing, AfterGap: r.AfterGap,
	}
	addOffsetEvents(out.Cost, v, r)
	if r.SupersededBy > 0 {
		out.SupersededBy = new(r.SupersededBy)
	}
	if r.Type == groups.Classic {
		out.DurationMs = nil // the log records only the end
		if r.SeenAt > 0 {
			out.DurationMs, out.DurationPartial = duration(r.SeenAt, r.CompletedAt), r.SeenLate
		}
	}
	if r.RecordsMissing {
		out.DurationMs = nil
	}
	if r.Continues > 0 {
		out.Continues = new(r.Continues)
	}
	for i := range r.Causes {
		out.Causes = append(out.Causes, cause(&r.Causes[i]))
	}
	if h := r.Hash; h != nil {
		out.Hash = hashChange(r.Settled, h)
	}
	for i := range r.Members {
		out.Members = append(out.Members, n.rebalanceMember(r, &r.Members[i]))
	}
	nameFormerTopics(&out, v)
	if n.former = distinctFormerTopics(&out); len(n.former) > 0 {
		out.Pauses = n.pauses(r)
		for i := range r.Members {
			out.Members[i] = n.rebalanceMember(r, &r.Members[i])
		}
	}
	markPolledRebalance(&out, r)
	return out
}

func traceID(id rebalance.ID) *string {
	if id.ClusterID == "" || id.TopicID.IsZero() {
		return nil
	}
	t := id.TraceID()
	return new(hex.EncodeToString(t[:]))
}

// duration returns to - from. It returns nil if there is no end yet, or if the end precedes the start, which happens
// when the coordinator moves between hosts with skewed clocks.
func duration(from, to int64) *int64 {
	if to == 0 || to < from {
		return nil
	}
	return new(to - from)
}

func cause(c *rebalance.Cause) api.Cause {
	out := api.Cause{
		Kind: string(c.Kind), Summary: c.Summary, Confidence: string(c.Confidence), Reason: api.OrNull(c.Reason),
		Advice: api.OrNull(c.Advice), MemberID: api.OrNull(c.Member),
		Topic: api.OrNull(c.Topic), Field: api.OrNull(string(c.Field)), Before: api.OrEmpty(c.Before), After: api.OrEmpty(c.After),
		Evidence: evidence(c.Evidence),
	}
	if !c.TopicID.IsZero() {
		out.TopicID = &c.TopicID
	}
	if c.Partition >= 0 {
		out.Partition = &c.Partition
	}
	if t := c.Trigger; t != nil {
		out.Trigger = &api.Trigger{Kind: string(t.Kind), Summary: t.Summary, Evidence: evidence(t.Evidence)}
	}
	return out
}

func evidence(records []rebalance.Evidence) []api.Evidence {
	out := []api.Evidence{}
	for _, e := range records {
		one := api.Evidence{
			Log: e.Log, Offset: kafka.LogOffset(e.Offset), Timestamp: api.TimeOf(e.Timestamp), Record: e.Record,
			Detail: api.OrNull(e.Detail),
		}
		if e.PolledUntil > 0 {
			one.Polled = &api.Polled{From: api.Time(e.PolledFrom), Until: api.Time(e.PolledUntil)}
		}
		out = append(out, one)
	}
	return out
}

func hashChange(settled bool, h *rebalance.Hash) *api.HashChange {
	out := &api.HashChange{After: api.Hash(h.After), Verdict: string(h.Verdict), Reason: api.OrNull(h.Reason)}
	if h.HadBefore {
		out.Before = new(api.Hash(h.Before))
	}
	switch {
	case !settled:
		out.Verdict = string(topichash.Pending)
	case h.Verdict != topichash.None:
		out.Computed = new(api.Hash(h.Computed))
	}
	return out
}

func (n names) rebalanceMember(r *rebalance.Rebalance, m *rebalance.Member) api.RebalanceMember {
	out := api.RebalanceMember{
		MemberID: m.MemberID, InstanceID: api.OrNull(m.InstanceID), ClientID: m.ClientID, ClientHost: m.ClientHost,
		WaitedFor: []api.Wait{}, ReconciledAt: api.TimeOf(m.ReconciledAt), DurationMs: duration(r.StartedAt, m.ReconciledAt),
	}
	if r.RecordsMissing {
		out.DurationMs = nil
	}
	if !m.Joined && r.Type != groups.Classic || len(m.Before) > 0 {
		out.Before = new(n.assignment(m.Before))
	}
	if !m.Left && r.TargetAt > 0 {
		out.After = new(n.assignment(m.After))
	}
	for _, w := range m.WaitedFor {
		out.WaitedFor = append(out.WaitedFor, api.Wait{MemberID: w.MemberID, Partitions: n.assignment(w.Partitions)})
	}
	return out
}
