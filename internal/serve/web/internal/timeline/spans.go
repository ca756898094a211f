package timeline

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/facts/cohort"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const maxIncidents, maxOutages = 500, 500

func (b *builder) addIncidents(v *pipeline.View) {
	numAbridged := 0
	for _, record := range v.Incidents.OfGroups() {
		b.FirstAt = earlier(b.FirstAt, new(api.Time(record.Start)))
		if !b.q.Selects(record.Group) {
			continue
		}
		if i := convert.Incident(record, time.UnixMilli(b.q.Now)); i.Overlaps(api.Time(b.q.Since), api.Time(b.q.Until)) {
			if record.IsAbridged {
				numAbridged++
			}
			if !record.IsAbridged || numAbridged <= cohort.MinGroups { // one large outage must not displace all other incidents
				b.Incidents = append(b.Incidents, i)
			}
		}
	}
}

// addOutages adds the periods in which a broker was fenced. It omits those whose start or end was not observed.
func (b *builder) addOutages(v *pipeline.View) {
	// next holds the time at which each broker next returned, or 0 if its next change was anything else.
	next := make(map[kafka.NodeID]int64)
	for e := range v.Changes(math.MaxInt64) {
		for i := range slices.Backward(e.Changes) {
			c := &e.Changes[i]
			if c.Kind != delta.BrokerFenced && c.Kind != delta.BrokerUnfenced && c.Kind != delta.BrokerUnregistered {
				continue
			}
			until, hasChanged := next[c.Broker]
			broker, exists := v.Image.Cluster().Broker(c.Broker)
			switch next[c.Broker] = 0; {
			case e.Snapshot:
			case c.Kind != delta.BrokerFenced:
				next[c.Broker] = e.Time
			case e.Time > b.q.Until:
			case !hasChanged && exists && broker.Fenced:
				b.Outages = append(b.Outages, api.BrokerOutage{Broker: c.Broker, From: api.Time(e.Time)})
			case until > 0 && until >= b.q.Since:
				b.Outages = append(b.Outages, api.BrokerOutage{Broker: c.Broker, From: api.Time(e.Time), Until: new(api.Time(until))})
			}
		}
	}
}

// joinSpans merges the incidents and the outages. If there are too many, it keeps critical incidents, then ongoing ones, and then the newest.
func joinSpans(out *api.Timeline, parts []*api.Timeline, bytes int) {
	var incidents []api.Incident
	for _, p := range parts {
		incidents, out.Outages = append(incidents, p.Incidents...), append(out.Outages, p.Outages...)
		out.MoreIncidents = max(out.MoreIncidents, p.MoreIncidents)
	}
	incidents = merge.Incidents(incidents)
	sorting.StableFunc(incidents, func(a, b api.Incident) int {
		isOver := map[bool]int{false: 1}
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), isOver[a.Ongoing]-isOver[b.Ongoing])
	})
	out.Incidents = truncateToSize(incidents[:min(len(incidents), maxIncidents)], bytes, func(i *api.Incident) int {
		return incidentBytes + len(i.Finding.Evidence) + (1+len(i.Phases))*(changeBytes+len(i.Finding.Summary))
	})
	out.MoreIncidents = max(out.MoreIncidents, len(incidents)-len(out.Incidents))

	// A sidecar that is behind has not seen the end, so an outage that has one goes first.
	end := func(o api.BrokerOutage) api.Time { return *cmp.Or(o.Until, new(api.Time)) }
	sorting.Func(out.Outages, func(a, b api.BrokerOutage) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Broker, b.Broker), cmp.Compare(end(b), end(a)))
	})
	out.Outages = slices.CompactFunc(out.Outages, func(a, b api.BrokerOutage) bool { return a.Broker == b.Broker && a.From == b.From })
	out.Outages = out.Outages[max(0, len(out.Outages)-maxOutages):]
}
