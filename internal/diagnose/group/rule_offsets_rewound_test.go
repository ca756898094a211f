package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/wording"
	"testing"
)

func TestOffsetsRewound(t *testing.T) {
	replay := func(ago, age int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.event(groups.OffsetsRewound, ago, 1, false)
			d.events[0].From, d.events[0].Distance, d.lag.Partitions[0].End = 900, 890, 1000
			d.lag.Partitions[0].State, d.lag.Partitions[0].Age = lag.CatchingUp, lag.Age{Least: age, Likely: age, Most: age}
		}
	}
	advisedBy := func(problem string) func(*diagnosis) {
		return func(d *diagnosis) {
			replay(minute, 3*hour)(d)
			d.incidents = new(incident.Log)
			d.incidents.Adopt(&incident.Incident{
				ID: "i", Group: "g", Problem: problem, Start: now - 9*minute, SeenAt: now - 2*minute, Phases: make([]incident.Phase, 1),
			})
		}
	}
	queued := func(seconds int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.event(groups.OffsetsRewound, minute, 1, true)
			e := &d.events[0]
			e.FromSince, e.Distance, e.Unconfirmed, d.lag.ReadRate = e.First-18, seconds, seconds, 1
		}
	}
	testRule(t, "offsetsRewound", cases{
		"replay of three hours":               {replay(5*minute, 3*hour), []string{"critical offsetsRewound", "info behind"}},
		"replay that takes hours":             {replay(2*hour, 3*hour), []string{"critical offsetsRewound", "info behind"}},
		"replay that was stopped after hours": {func(d *diagnosis) { replay(2*hour, 3*hour)(d); d.empty(second) }, []string{"warning offsetsRewound", "info behind"}},
		"reset that undoes a forward reset": {func(d *diagnosis) {
			d.event(groups.OffsetsAdvancedWhileEmpty, 9*minute, 1, false)
			d.events[0].From, d.events[0].To = 10, 20
			d.event(groups.OffsetsRewound, minute, 1, false)
			d.events[1].From, d.events[1].Distance = 900, 890
			d.lag.Partitions[0].State, d.lag.Partitions[0].Age = lag.CatchingUp, lag.Age{Least: hour, Likely: hour, Most: hour}
		}, []string{"info offsetsRewound", "info behind"}},
		"reset that aheadOfLog advised":         {advisedBy("aheadOfLog"), []string{"info offsetsRewound", "info behind"}},
		"reset that offsetResetApplied advised": {advisedBy("offsetResetApplied"), []string{"info offsetsRewound", "info behind"}},
		"reset after a loss":                    {advisedBy("loss"), []string{"info offsetsRewound", "info behind"}},
		"reset after a stall":                   {advisedBy("progress"), []string{"critical offsetsRewound", "info behind"}},
		"reset of an offset beyond the log end": {
			func(d *diagnosis) { replay(minute, 3*hour)(d); d.lag.Partitions[0].End = 600 }, []string{"info offsetsRewound", "info behind"},
		},
		"reset to the offset before a jump": {func(d *diagnosis) {
			replay(minute, 3*hour)(d)
			d.lag.Partitions[0].Jump = &lag.Jump{At: now - 9*minute, From: 10, To: 800, Rate: 1}
			d.changeOrders(delta.ReplicasChanged, 9*minute)
		}, []string{"info offsetsRewound", "info behind"}},
		"reset far beyond the offset before a jump": {func(d *diagnosis) {
			advisedBy("offsetsJumped")(d)
			d.lag.Partitions[0].Jump = &lag.Jump{At: now - 9*minute, From: 700, To: 800, Rate: 1}
		}, []string{"warning offsetsRewound", "info behind"}},
		"reset far beyond the offset before a forward reset": {func(d *diagnosis) {
			advisedBy("loss")(d)
			d.events = append([]groups.OffsetEvent{{
				Kind: groups.OffsetsAdvancedWhileEmpty, First: now - 70*minute, Last: now - 70*minute, Topic: "orders", From: 700, To: 800,
			}}, d.events...)
		}, []string{"warning offsetsRewound", "info behind"}},
		"replay in partitions whose earlier offsets are unknown": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 6*minute, 1, false)
			d.events[0].Changes = 2
			d.lag.Partitions[1].End = 1000
			d.lag.Partitions[1].State, d.lag.Partitions[1].Age = lag.CatchingUp, lag.Age{Least: hour, Likely: hour, Most: hour}
		}, []string{"warning offsetsRewound", "info behind"}},
		"advised reset whose replay has finished": {func(d *diagnosis) {
			advisedBy("aheadOfLog")(d)
			d.events[0].First, d.events[0].Last = now-8*minute, now-8*minute
			d.lag.Partitions[0].Age = lag.Age{Least: minute, Likely: minute, Most: minute}
		}, []string{"info offsetsRewound", "info behind"}},
		"restored before a member started": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, minute, 1, false)
			d.events[0].Unconfirmed = 10
		}, []string{"info offsetsRewound"}},
		"restored after the replay had finished": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 20*minute, 1, false)
			d.event(groups.OffsetsRewound, minute, 1, false)
			d.events[1].From, d.events[1].To, d.events[1].Distance = 25, 20, 5
		}, []string{"info offsetsRewound"}},
		"finished replay":                {func(d *diagnosis) { d.event(groups.OffsetsRewound, 6*minute, 1, false) }, []string{"info offsetsRewound"}},
		"unfinished replay":              {replay(20*minute, 3*minute), []string{"warning offsetsRewound", "info behind"}},
		"commits queued during a freeze": {queued(40), []string{"info offsetsRewound"}},
		"a seek by an hour":              {queued(3600), []string{"warning offsetsRewound"}},
		"late commit of an evicted member": {func(d *diagnosis) {
			d.commitAfterEviction(10)
			d.lag.ReadRate = 1
		}, []string{"info offsetsRewound"}},
		"replay of a few minutes": {replay(minute, 3*minute), []string{"warning offsetsRewound", "info behind"}},
		"late commit": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, minute, 1, true)
			d.events[0].Unconfirmed, d.lag.ReadRate = 10, 1
		}, []string{"info offsetsRewound"}},
		"late commit in log files, soon after a rebalance": {func(d *diagnosis) {
			d.churn(1, 2)
			d.rebalances[0].StartedAt, d.rebalances[0].CompletedAt = now-23*second, now-23*second
			d.event(groups.OffsetsRewound, 0, 1, true)
			d.events[0].Unconfirmed, d.events[0].FromSince = 10, now-2*second
			d.withoutLag()
		}, []string{"info offsetsRewound"}},
		"large rewind without confirmation": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, minute, 1, true)
			d.events[0].Unconfirmed = 10
		}, []string{"warning offsetsRewound"}},
		"rewind": {func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 1, true) }, []string{"warning offsetsRewound"}},
		"small rewind": {
			func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 1, true); d.lag.ReadRate = 1 }, []string{"info offsetsRewound"},
		},
		"past rewind while the commits are read again": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 10*minute, 1, true)
			d.events[0].From, d.lag = 900, &lag.Group{At: now, Problem: wording.LagCommitsLoading}
		}, []string{"info offsetsRewound"}},
		"retried commit after a reset": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 4*minute, 1, false)
			d.event(groups.OffsetsRewound, minute, 1, true)
			d.lag.ReadRate = 1
		}, []string{"warning offsetsRewound"}},
		"reset after a retried commit": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 9*minute, 1, true)
			d.event(groups.OffsetsRewound, minute, 1, false)
			d.lag.ReadRate = 1
		}, []string{"warning offsetsRewound"}},
		"small rewind after a rebalance": {func(d *diagnosis) {
			d.churn(1, 2)
			d.event(groups.OffsetsRewound, 0, 1, true)
			d.lag.ReadRate = 1
		}, []string{"info offsetsRewound"}},
		"large rewind after a rebalance": {func(d *diagnosis) {
			d.churn(1, 2)
			d.event(groups.OffsetsRewound, 0, 1, true)
			d.lag.ReadRate = 0.5
		}, []string{"warning offsetsRewound"}},
		"old rewind": {func(d *diagnosis) { d.event(groups.OffsetsRewound, 90*minute, 1, true) }, nil},
		"rewind by one message on a quiet topic": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 4*minute, 1, true)
			d.events[0].To, d.events[0].Distance, d.lag.ReadRate, d.lag.WriteRate = 19, 1, 0, 0
			d.events[0].Unconfirmed = 1
		}, []string{"info offsetsRewound"}},
	},
		describeCommitOutOfOrder("g", wording.OffsetChange{From: samplePositions[0], To: 23, Changes: 1, Distance: 2}),
	)
}
