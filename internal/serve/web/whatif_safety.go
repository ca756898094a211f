package web

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// This file collects the facts on which the verdict about a plan rests.

// maxStopped limits the stopped applications that one sidecar reports in a verdict.
const maxStopped = 5

// measurePlan adds what only this sidecar can measure or predict.
func (s *Server) measurePlan(r *http.Request, v *pipeline.View, plan *whatif.Plan, changes []whatif.Change, own *whatifDetails) {
	patience := sizesPatience
	if isLocal(r) {
		patience = peerSizesPatience
	}
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	own.Copying = s.copying(ctx, v, changes)
	hasCurrentLeaders := v.Freshness(s.o.Now()).Metadata() == pipeline.Current
	if deleted := existingTopics(v.Image, own.DeletedTopics); deleted != nil && s.o.EmptyPartitions != nil && hasCurrentLeaders {
		own.EmptyPartitions = s.o.EmptyPartitions(ctx, v, deleted)
	}
	shortenings := plan.Shortenings()
	if own.PlanBacklogs = s.topicUsers(v).Backlogs(shortenings, changes, s.o.Now().UnixMilli()); own.PlanBacklogs != nil {
		own.PlanBacklogs.Sizes = s.ownSizes(r, v, limitedBySize(v.Image, shortenings), patience)
	}
	own.Checks = s.checkCluster(v, plan, changes)
	if safety.DependsOnGroups(changes) {
		own.Checks = append(own.Checks, s.stoppedApplications(v, plan, changes)...)
	}
}

func (s *Server) stoppedApplications(v *pipeline.View, plan *whatif.Plan, changes []whatif.Change) []api.SafetyCheck {
	users := s.topicUsers(v)
	var stopped, doubtful []api.SafetyCheck
	add := func(found api.SafetyCheck, isFound bool) {
		switch {
		case isFound && found.Verdict == safety.Unsafe:
			stopped = append(stopped, found)
		case isFound && len(doubtful) < maxStopped:
			doubtful = append(doubtful, found)
		}
	}
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) || len(stopped) == maxStopped {
			continue
		}
		add(safety.Rekeyed(g.Group, plan, changes, func(topic string) bool { return users.Use(g, topic) != "" }))
		if p, isAffected := plan.Predict(whatif.Group{Group: g.Group, Partition: g.Partition, Answer: g.Answer}); isAffected {
			add(safety.Stopped(convert.Prediction(v, g, p)))
			add(safety.Blocked(g.Group, changes))
		}
	}
	return append(stopped, doubtful...)
}

func existingTopics(m *image.MetadataImage, deleted []api.DeletedTopic) (all []image.Topic) {
	for _, d := range deleted {
		if topic, exists := m.Topics().ByName(d.Topic); exists {
			all = append(all, topic)
		}
	}
	return all
}

// copying returns nil if the plan adds no replica.
func (s *Server) copying(ctx context.Context, v *pipeline.View, changes []whatif.Change) *api.Copying {
	copies := safety.Copies(v.Image, changes)
	if copies == nil {
		return nil
	}
	competing := safety.Competing(s.healthOf(v), copies)
	var sizes map[lag.Partition]int64
	problem := "kraftside has no connection to the brokers"
	if s.o.PartitionSizes != nil {
		var partitions []lag.Partition
		for _, one := range slices.Concat(copies, competing) {
			partitions = append(partitions, one.Partition)
		}
		sizes, problem = s.o.PartitionSizes(ctx, v, slices.Compact(partitions))
	}
	c := safety.NewCopying(copies, competing, sizes, v.Configs())
	c.Problem = problem
	for i := 0; s.o.Disks != nil && i < len(c.Brokers); i++ {
		b := &c.Brokers[i]
		registered, exists := v.Image.Cluster().Broker(b.Broker)
		isOwn := v.Scope == pipeline.All || b.Broker == v.NodeID
		isRunning := exists && !registered.Fenced
		if isOwn && b.IsDestination && isRunning {
			b.Volumes = safety.Volumes(s.o.Disks(ctx, b.Broker))
		}
	}
	return c
}

func (s *Server) checkCluster(v *pipeline.View, plan *whatif.Plan, changes []whatif.Change) []api.SafetyCheck {
	found, _ := s.checker(v).CheckSubject(subject.OfCluster())
	c := safety.Cluster{
		Image: v.Image, Configs: v.Configs(), Health: s.healthOf(v), Quorum: convert.QuorumOf(v), HasQuorum: true,
		Findings: found.Findings, IsCurrent: len(convert.MetadataNotCurrent(v, s.o.Now())) == 0,
		Now: s.o.Now().UnixMilli(), QueriesBrokers: s.o.TopicSizes != nil,
	}
	if s.o.AccessLevel != nil {
		access := s.o.AccessLevel()
		c.HasQuorum = access == nil || !access.ZooKeeper
	}
	return c.Check(plan, changes)
}

// mergeFacts adds the sidecars' contributions to f. freshest is the broker whose sidecar has the newest metadata.
func (s *Server) mergeFacts(r *http.Request, v *pipeline.View, f *safety.Facts, details map[kafka.NodeID]*whatifDetails, freshest kafka.NodeID) {
	empty := make(map[string]int)
	f.Copying = details[v.NodeID].Copying
	for _, broker := range slices.Sorted(maps.Keys(details)) {
		d := details[broker]
		if broker == freshest {
			f.Checked = append(f.Checked, d.Checks...)
		} else {
			f.Checked = append(f.Checked, safety.Firsthand(d.Checks)...)
		}
		for topic, partitions := range d.EmptyPartitions {
			empty[topic] += partitions
		}
		if f.Copying != nil && broker != v.NodeID {
			safety.AddCopying(f.Copying, d.Copying)
		}
	}
	topics := existingTopics(v.Image, f.Deleted)
	if topics == nil {
		return
	}
	for i, traffic := range s.trafficOf(r, v, topics, true) {
		name := topics[i].Name()
		hasGroups := slices.ContainsFunc(f.Deleted, func(d api.DeletedTopic) bool { return d.Topic == name && len(d.Groups) > 0 })
		deleted := safety.DeletedTopic{
			Name: name, HasGroups: hasGroups, IsEmpty: empty[name] == topics[i].NumPartitions(),
			Retention: safety.RetentionOf(v.Configs(), topics[i]), LacksPolicy: !safety.KnowsCleanupPolicy(v.Image, v.Configs(), name),
			Traffic: traffic,
		}
		f.Checked = append(f.Checked, deleted.Check()...)
	}
}

func limitedBySize(m *image.MetadataImage, shortenings []whatif.Shortening) (all []image.Topic) {
	for _, s := range shortenings {
		if topic, exists := m.Topics().ByName(s.Topic); exists && s.Bytes >= 0 {
			all = append(all, topic)
		}
	}
	return all
}

// mergeBacklogs adds the sidecars' backlogs to f, and the sizes of the topics of which every partition was measured.
func mergeBacklogs(f *safety.Facts, details map[kafka.NodeID]*whatifDetails, roles *outcome) {
	f.Sizes = make(api.LeaderSizes)
	for _, broker := range slices.Sorted(maps.Keys(details)) {
		part := details[broker].PlanBacklogs
		if part == nil {
			continue
		}
		if merge.LeaderSizes(f.Sizes, part.Sizes); !roles.Superseded(broker) {
			f.Backlogs, f.HasMoreBacklogs = append(f.Backlogs, part.Backlogs...), f.HasMoreBacklogs || part.Truncated
		}
	}
	maps.DeleteFunc(f.Sizes, func(name string, size api.LeaderSize) bool {
		topic, exists := roles.fanOut.view.Image.Topics().ByName(name)
		return !exists || size.Partitions != topic.NumPartitions()
	})
}
