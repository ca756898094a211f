package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/rebalance"
	"testing"
)

func TestOffsetsSkipped(t *testing.T) {
	restart := func(d *diagnosis) {
		d.event(groups.OffsetsAdvancedWhileEmpty, minute, 1, false)
		d.events[len(d.events)-1].From, d.events[len(d.events)-1].To = 10, 20
		d.rebalances = []*rebalance.Rebalance{{Epoch: 3, StartedAt: now - 30*second, CompletedAt: 1}, {Epoch: 2, StartedAt: now - 2*minute, CompletedAt: 1}}
	}
	during := func(beganAgo int64) func(*diagnosis) {
		return func(d *diagnosis) {
			restart(d)
			d.incidents = new(incident.Log)
			d.incidents.Adopt(&incident.Incident{
				ID: "i", Group: "g", Start: now - beganAgo, End: now - minute, Peak: incident.Diagnosis{Severity: "critical"}, Phases: make([]incident.Phase, 1),
			})
		}
	}
	afterDeparture := func(reason rebalance.PauseReason, distance int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.depart("a")
			d.rebalances[0].Pauses = []rebalance.Pause{{Reason: reason, Timeout: 20 * second}}
			d.event(groups.OffsetsAdvancedWhileEmpty, second, 1, false)
			d.events[0].Distance = distance
		}
	}
	testRule(t, "offsetsSkipped", cases{
		"one poll after a poll timeout": {afterDeparture(rebalance.PauseSlow, 500), []string{"info offsetsSkipped"}},
		"one poll after repeated departures": {func(d *diagnosis) {
			d.depart("a", "a", "a")
			for _, r := range d.rebalances[1:] {
				r.Members = append(r.Members, rebalance.Member{ClientID: "a", Joined: true})
			}
			d.event(groups.OffsetsAdvancedWhileEmpty, second, 1, false)
		}, []string{"info offsetsSkipped"}},
		"one poll after members with the same client ID stopped": {func(d *diagnosis) {
			d.depart("a", "a", "a")
			d.event(groups.OffsetsAdvancedWhileEmpty, second, 1, false)
		}, []string{"warning offsetsSkipped"}},
		"one poll after all members stopped": {func(d *diagnosis) {
			d.depart("a", "b", "c")
			d.event(groups.OffsetsAdvancedWhileEmpty, second, 1, false)
		}, []string{"warning offsetsSkipped"}},
		"more after a poll timeout":         {afterDeparture(rebalance.PauseSlow, 501), []string{"warning offsetsSkipped"}},
		"one poll after a session timeout":  {afterDeparture(rebalance.PauseSilent, 500), []string{"warning offsetsSkipped"}},
		"a member has started since":        {restart, []string{"critical offsetsSkipped"}},
		"skips a poison pill":               {func(d *diagnosis) { restart(d); d.events[0].Distance = 1 }, []string{"warning offsetsSkipped"}},
		"skipped a poison pill a while ago": {func(d *diagnosis) { restart(d); d.events[0].Distance = 1; d.Now += 6 * minute }, []string{"info offsetsSkipped"}},
		"skipped a backlog a while ago":     {func(d *diagnosis) { restart(d); d.Now += 6 * minute }, []string{"critical offsetsSkipped"}},
		"ends an outage":                    {during(hour), []string{"warning offsetsSkipped"}},
		"the stop for it was slow":          {during(200 * second), []string{"critical offsetsSkipped"}},
		"restores the offsets after a replay": {
			func(d *diagnosis) { d.event(groups.OffsetsRewound, 9*minute, 1, false); restart(d) }, []string{"info offsetsRewound"},
		},
		"forward reset": {
			func(d *diagnosis) { d.event(groups.OffsetsAdvancedWhileEmpty, minute, 1, false) }, []string{"warning offsetsSkipped"},
		},
		"commit of an evicted member that is about to rejoin": {func(d *diagnosis) {
			d.Members = nil
			d.event(groups.OffsetsAdvancedWhileEmpty, 39, 1, false)
		}, nil},
		"commit of an evicted member that has rejoined": {func(d *diagnosis) {
			d.event(groups.OffsetsAdvancedWhileEmpty, minute, 1, false)
			d.rebalances = []*rebalance.Rebalance{
				{Epoch: d.events[0].Epoch + 1, CompletedAt: 1, Members: []rebalance.Member{{MemberID: "m", Joined: true}}},
				{Epoch: d.events[0].Epoch, CompletedAt: 1, Members: []rebalance.Member{{MemberID: "m", Left: true}}},
			}
		}, nil},
		"forward reset of a group that stays empty": {func(d *diagnosis) {
			d.Members = nil
			d.event(groups.OffsetsAdvancedWhileEmpty, 10*second, 1, false)
		}, []string{"warning offsetsSkipped"}},
		"forward reset at the end of copied log files": {func(d *diagnosis) {
			d.Members, d.Offline = nil, true
			d.event(groups.OffsetsAdvancedWhileEmpty, 0, 1, false)
		}, []string{"warning offsetsSkipped"}},
	})
}
