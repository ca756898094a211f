//go:build e2e && unix

package browser

import (
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// TestIncidents shows two ended incidents of a group, and an incident of a removed group whose end was not observed.
func TestIncidents(t *testing.T) {
	c := newCluster(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Groups(0, joins("billing")...)
	stall := func(group, severity string, fromMinutes, untilMinutes int64) *incident.Incident {
		start, seen := c.Now().UnixMilli()-60_000*fromMinutes, c.Now().UnixMilli()-60_000*untilMinutes
		summary := group + " is stuck at offset 1200 of orders 0, although messages are waiting"
		return &incident.Incident{
			ID: fmt.Sprint(fromMinutes), Group: group, Problem: "progress", Start: start, SeenAt: seen,
			Peak:   incident.Diagnosis{Kind: "stuck", Severity: severity, Summary: summary, Remedy: "Check the consumer's log"},
			Phases: []incident.Phase{{At: start, Kind: "stuck", Severity: severity, Summary: summary}},
		}
	}
	recent, earlier := stall("billing", "critical", 8, 1), stall("billing", "warning", 200, 190)
	recent.Impact = incident.Impact{Partitions: 1, Waiting: 4200, TimeLag: 420_000}
	recent.Phases = append(recent.Phases,
		incident.Phase{At: recent.Start + 300_000, Kind: "noConsumers", Severity: "warning", Summary: "billing has no consumers"})
	for _, i := range []*incident.Incident{recent, earlier} {
		i.End, i.Outcome = i.SeenAt, incident.Recovered
		c.View().Incidents.Adopt(i)
	}
	c.View().Incidents.Adopt(stall(hostile, "critical", 100, 90))
	play(t, "incidents", behindProxy(t, c, web.Options{Access: web.Access{AllowAnonymous: true}}), nil)
}
