package whatif

import "github.com/kraftside/kraftside/web/api"

// OutagesToAPI converts predicted outages to their API form, without summaries.
func OutagesToAPI(predicted []Outage) []api.Outage {
	all := []api.Outage{}
	for _, o := range predicted {
		all = append(all, api.Outage{
			Kind: string(o.Kind), After: o.After, Until: api.OrNull(o.Until), Partitions: PlannedCount(o.Partitions, o.First), Advice: o.Advice,
		})
	}
	return all
}

// PlannedCount converts the partitions that a plan affects to their API form.
func PlannedCount(count int, first []TopicPartition) api.PartitionCount {
	out := api.PartitionCount{Count: count}
	for _, p := range first {
		out.First = append(out.First, api.NamedPartition{Topic: p.Topic, Partition: p.Partition})
	}
	return out
}
