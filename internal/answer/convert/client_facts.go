package convert

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// WithEvidence returns a copy of v that also has the evidence about a group.
func WithEvidence(e *api.GroupEvidence, v *pipeline.View, group string) *pipeline.View {
	if e.Events != nil || e.Client == nil && e.Pods == nil {
		v = WithBrokerLog((&api.BrokerLog{Events: e.Events}), v, group)
	}
	with := *v
	with.ClientFacts, with.PodFacts = clientFactsAbout(e.Client, group), podFactsAbout(e.Pods, group)
	return &with
}

// ClientFacts converts facts to their API form.
func ClientFacts(f *clientfacts.Facts) *api.ClientFacts {
	c := &api.ClientFacts{Events: []api.ClientEvent{}, HasLog: f.HasLog, Library: f.Library.Name(), PollRecords: f.PollRecords, PollIntervalMs: f.PollIntervalMs}
	for _, e := range f.Events {
		c.Events = append(c.Events, api.ClientEvent{
			Kind: string(e.Kind), Code: e.Code, Count: e.Count, Since: api.Time(e.Since), Last: api.Time(e.Last), Repeats: e.Repeats, IsFinal: e.IsFinal,
			IsCrash: e.IsCrash, IsAnonymous: e.IsAnonymous, Topic: e.Topic, Partition: e.Partition, Offset: e.Offset, Members: e.Members,
			Dependency: string(e.Dependency), IsDeadlocked: e.IsDeadlocked, SparesProcess: e.SparesProcess,
		})
	}
	return c
}

// clientFactsAbout reverses ClientFacts. c may be nil.
func clientFactsAbout(c *api.ClientFacts, group string) *clientfacts.Facts {
	if c == nil {
		return nil
	}
	f := &clientfacts.Facts{Group: group, HasLog: c.HasLog, PollRecords: c.PollRecords, PollIntervalMs: c.PollIntervalMs}
	if i := slices.Index(clients.Unknown.Names(), c.Library); i >= 0 {
		f.Library = 1 << i
	}
	for _, e := range c.Events[:min(len(c.Events), clientfacts.MaxEvents)] {
		f.Events = append(f.Events, clientfacts.Event{
			Kind: clientfacts.Kind(e.Kind), Code: e.Code, Count: e.Count, Since: int64(e.Since), Last: int64(e.Last), Repeats: e.Repeats,
			IsFinal: e.IsFinal, IsCrash: e.IsCrash, IsAnonymous: e.IsAnonymous, Topic: e.Topic, Partition: e.Partition, Offset: e.Offset,
			Members: e.Members, Dependency: clientfacts.Dependency(e.Dependency), IsDeadlocked: e.IsDeadlocked, SparesProcess: e.SparesProcess,
		})
	}
	return f
}
