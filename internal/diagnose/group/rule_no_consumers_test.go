package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/stretchr/testify/assert"
	"testing"
	"time"
)

func TestNoConsumers(t *testing.T) {
	console := func(id string, objective time.Duration) func(*diagnosis) {
		return func(d *diagnosis) {
			d.ID, d.settings.MaxLag = id, objective
			d.empty(hour)
			d.stall(0, 9, hour)
			d.rebalances = nil
			d.resize(hour, 1)
			m := &d.rebalances[0].Members[0]
			m.ClientID, m.ClientHost, m.Left = "console-consumer", "10.0.0.1", true
		}
	}
	testRule(t, "noConsumers", cases{
		"console consumer":                   {console("shop", 0), []string{"info noConsumers"}},
		"console consumer with an objective": {console("shop", time.Minute), []string{"critical noConsumers"}},
		"console consumer without --group":   {console("console-consumer-48211", time.Minute), []string{"info noConsumers"}},
		"first members are joining": {func(d *diagnosis) {
			d.empty(hour)
			d.stall(0, 9, hour)
			d.Rebalancing = new(pipeline.Rebalancing)
		}, nil},
		"stopped": {func(d *diagnosis) { d.empty(hour); d.stall(0, 9, hour) }, []string{"critical noConsumers"}},
		"a partition has no commit": {func(d *diagnosis) {
			d.empty(hour)
			d.stall(0, 9, hour)
			d.offsets, d.lag.Partitions = d.offsets[:1], d.lag.Partitions[:1]
		}, []string{"critical noConsumers"}},
		"being redeployed":  {func(d *diagnosis) { d.empty(minute); d.stall(0, 9, minute) }, []string{"info noConsumers"}},
		"fades after a day": {func(d *diagnosis) { d.empty(25 * hour); d.stall(0, 9, 25*hour); d.lag.Dormant = true }, []string{"warning noConsumers"}},
		"died long after it dropped a topic": {func(d *diagnosis) {
			d.empty(5 * minute)
			d.stall(0, 9, 3*minute)
			d.stall(1, 900, 48*hour)
		}, []string{"critical noConsumers"}},
		"job has dropped a topic": {func(d *diagnosis) {
			d.runEvery(hour, 20*minute)
			d.drop(5*hour, hour, true)
			d.lag.Partitions[2].Note, d.lag.State = "", lag.Stalled
			d.depart("a")
		}, nil},
		"retention limits the age of the backlog": {func(d *diagnosis) {
			d.empty(9 * 24 * hour)
			p := d.stall(0, 9, 9*24*hour)
			p.Age, p.Lost, d.lag.Lost = lag.Age{Least: hour, Likely: hour, Most: hour}, 5, 5
		}, []string{"info messagesLost", "info noConsumers"}},
		"generated ID with an objective": {func(d *diagnosis) {
			d.ID, d.settings.MaxLag = "tenant-7d3f0c1e-52a4-4b1f-9c55-0e8d2b6f4a19", time.Minute
			d.empty(hour)
			d.stall(0, 9, hour)
		}, []string{"critical noConsumers"}},
		"retired":     {func(d *diagnosis) { d.empty(9 * 24 * hour); d.stall(0, 9, 9*24*hour) }, []string{"info noConsumers"}},
		"ran briefly": {func(d *diagnosis) { d.baseline = runningFor(62*minute, 2*hour); d.empty(hour); d.stall(0, 9, hour) }, []string{"info noConsumers"}},
		"was stuck from its start": {func(d *diagnosis) {
			d.baseline = runningFor(64*minute, 2*hour)
			d.empty(hour)
			d.stall(0, 9, 64*minute)
		}, []string{"critical noConsumers"}},
		"never seen running": {func(d *diagnosis) { d.baseline = new(baseline.Profile); d.empty(hour); d.stall(0, 9, hour) }, []string{"warning noConsumers"}},
		"generated ID": {func(d *diagnosis) {
			d.ID = "cache-7d3f0c1e-52a4-4b1f-9c55-0e8d2b6f4a19"
			d.empty(hour)
			d.stall(0, 9, hour).LossIn = hour
		}, []string{"info noConsumers", "info retentionRisk"}},
		"generated ID that has outlived a process": {func(d *diagnosis) {
			d.ID, d.baseline.Activity.HasReturned = "tenant-7d3f0c1e-52a4-4b1f-9c55-0e8d2b6f4a19", true
			d.empty(hour)
			d.stall(0, 9, hour)
		}, []string{"critical noConsumers"}},
		"scheduled job between runs": {func(d *diagnosis) { d.runEvery(hour, 65*minute); d.stall(0, 9, 64*minute).LossIn = 20 * hour }, nil},
		"scheduled job that retention will overtake": {
			func(d *diagnosis) { d.runEvery(hour, 20*minute); d.stall(0, 9, 19*minute).LossIn = 10 * minute }, []string{"warning retentionRisk"},
		},
		"scheduled job has missed a run":               {func(d *diagnosis) { d.runEvery(hour, 71*minute); d.stall(0, 9, 70*minute) }, []string{"critical noConsumers"}},
		"scheduled job skipped a run without messages": {func(d *diagnosis) { d.runEvery(hour, 100*minute); d.stall(0, 9, 20*minute) }, nil},
		"job that never joins has stopped committing": {func(d *diagnosis) {
			d.Members, d.SubscribedTopics, d.Classic = nil, nil, nil
			d.baseline.Activity.Members, d.baseline.Activity.ActiveAt = 0, now-2*minute
			d.stall(0, 9, 2*minute)
		}, []string{"critical noConsumers", "info commitsWithoutMembers"}},
		"stopped, no lag":                       {func(d *diagnosis) { d.empty(hour) }, nil},
		"stopped before an aborted transaction": {func(d *diagnosis) { d.empty(hour); d.stall(0, 4, hour).Note = lag.MayBeAborted }, nil},
		"job between commits": {
			func(d *diagnosis) {
				d.baseline = new(baseline.Profile)
				d.empty(0)
				d.Classic = nil
				d.stall(0, 9, 2*minute)
			}, []string{"info noConsumers", "info commitsWithoutMembers"},
		},
	},
		describeBetweenCommits("g", measure.Exact(222), measure.Exact(112_000)),
		describeNoConsumers("g", measure.Exact(90), measure.Exact(120_000), false),
	)
}

func TestGeneratedIDs(t *testing.T) {
	for _, id := range []string{
		"console-consumer-48211", "perf-consumer-7", "anonymous.0B6E4C1A-93D2-4F57-8A10-5C7E2D9B3F64", "ws-9f86d081884c7d659a2f",
		"probe_1798653195493", "run-1798653195", "gateway-6d4cf56db6-x7k2p",
	} {
		assert.True(t, generatedID.MatchString(id), id)
	}
	for _, id := range []string{"payments", "orders-v2-20260301", "connect-s3-sink", "billing-123456789012", "web-0", "notifications-email"} {
		assert.False(t, generatedID.MatchString(id), id)
	}
}
