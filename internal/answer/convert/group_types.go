package convert

import (
	"net"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

func classicClient(m *groups.ClassicMember) *api.ClassicClient {
	switch {
	case m == nil:
	case m.Connect != nil:
		return &api.ClassicClient{Connectors: m.Connect.Connectors}
	case m.Streams != nil:
		return &api.ClassicClient{StandbyTasks: taskIDs(m.Streams.Standby), StreamsVersion: m.Streams.Version}
	}
	return nil
}

// HasManyTakeovers reports whether there were more takeovers than a restart would explain.
func HasManyTakeovers(t *api.Takeovers) bool { return t.Count >= groups.ManyTakeovers }

// ofType fills in the fields that are specific to the group's type.
func (n names) ofType(out *api.Group, g *pipeline.Group, clockBehind time.Duration) {
	if c := g.Classic; c != nil {
		at := c.StateTimestamp
		if at > 0 { // not a record timestamp, so it has not been corrected for clock skew yet
			at += clockBehind.Milliseconds()
		}
		out.Classic = &api.Classic{ProtocolType: c.ProtocolType, Protocol: api.OrNull(c.Protocol), Leader: api.OrNull(c.Leader),
			GenerationAt: api.TimeOf(at), Rebalancing: rebalancing(g)}
	}
	for _, t := range g.Takeovers {
		out.Takeovers = append(out.Takeovers, api.Takeovers{InstanceID: t.InstanceID, Count: t.Count, First: api.Time(t.First), Last: api.Time(t.Last)})
	}
	if s := g.Share; s != nil {
		out.Share = &api.Share{
			Initializing: n.assignment(s.Initializing), Initialized: n.assignment(s.Initialized), Deleting: []string{},
		}
		for i := range s.Deleting {
			out.Share.Deleting = append(out.Share.Deleting, s.Deleting[i].Topic)
		}
	}
	if s := g.Streams; s != nil {
		out.Streams = streams(s)
	}
}

func streams(s *groups.StreamsGroup) *api.Streams {
	out := &api.Streams{Subtopologies: []api.Subtopology{}}
	if s.ValidatedTopologyEpoch >= 0 {
		out.ValidatedTopologyEpoch = new(s.ValidatedTopologyEpoch)
	}
	if s.Topology == nil {
		return out
	}
	out.TopologyEpoch = new(s.Topology.Epoch)
	for i := range s.Topology.Subtopologies {
		sub := &s.Topology.Subtopologies[i]
		out.Subtopologies = append(out.Subtopologies, api.Subtopology{
			ID: sub.ID, SourceTopics: api.OrEmpty(sub.Sources),
			RepartitionSourceTopics: api.OrEmpty(groups.TopicNames(sub.RepartitionSources)),
			ChangelogTopics:         api.OrEmpty(groups.TopicNames(sub.Changelogs)),
		})
	}
	return out
}

func streamsMember(m *groups.StreamsMember) *api.StreamsMember {
	if m == nil {
		return nil
	}
	out := &api.StreamsMember{
		ProcessID: m.ProcessID, TopologyEpoch: m.TopologyEpoch,
		Assigned: tasks(&m.Assigned), PendingRevocation: tasks(&m.PendingRevocation), Target: tasks(&m.Target),
	}
	if e := m.Endpoint; e != nil {
		out.UserEndpoint = api.OrNull(net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))))
	}
	return out
}

func tasks(t *groups.Tasks) api.Tasks {
	return api.Tasks{Active: taskIDs(t.Active), Standby: taskIDs(t.Standby), Warmup: taskIDs(t.Warmup)}
}

func taskIDs(ids []groups.TaskIDs) api.Assignment {
	a := make(api.Assignment, len(ids))
	for i := range ids {
		a[ids[i].Subtopology] = append(a[ids[i].Subtopology], ids[i].Partitions...)
	}
	return a
}
