package whatif

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// A Kafka Streams application shuts down if its topics become inconsistent: a source topic is missing, or the partition
// count of a changelog or repartition topic differs from the task count. Partitions are never added to those topics
// automatically. With the streams protocol, the coordinator finds the topology invalid
// (streams.topics.InternalTopicManager). With the classic protocol, the group leader does
// (streams.processor.internals.InternalTopicManager). The clients then throw an exception.

// mismatch describes a topic that does not fit a Kafka Streams application's topology and so prevents the application
// from running.
type mismatch struct {
	topic, what string
	// gone is set if the topic does not exist. Clients wait briefly for it to be re-created.
	gone bool
}

// ends returns the reason why the plan shuts down a Kafka Streams application, and advice on what to do instead. Both
// are empty if the application keeps running or the group is not a Kafka Streams application. The application shuts
// down even if a later change in the plan adds the missing partitions to an internal topic.
func (w *walk) ends() (why, instead string) {
	find := w.classicMismatches
	switch {
	case w.topology() != nil:
		find = w.mismatches
	case !w.g.IsClassicStreams():
		return "", ""
	}
	names := w.topics()
	before, last := find(0), len(w.p.steps)-1
	for number := range w.p.steps {
		if number < last && !(w.hasMembers() && w.resizesAny(names, number)) {
			continue
		}
		for _, m := range find(number + 1) {
			known := slices.ContainsFunc(before, func(b mismatch) bool { return b.topic == m.topic })
			if !known && (number == last || !m.gone) {
				return m.what, w.instead(&m, number+1)
			}
		}
	}
	return "", ""
}

func (w *walk) topology() *groups.Topology {
	if w.g.Streams == nil {
		return nil
	}
	return w.g.Streams.Topology
}

// mismatches returns the topics that do not fit the group's topology in the plan image with the given index.
func (w *walk) mismatches(image int) (list []mismatch) {
	tasks := make(map[string]int) // number of tasks writing to each internal topic
	var internal []string
	subtopologies := w.topology().Subtopologies
	for i := range subtopologies {
		sub, n := &subtopologies[i], 0
		for _, name := range sub.Sources {
			if w.p.partitions(name, image) == 0 {
				list = append(list, missing(name))
			}
		}
		for _, name := range slices.Concat(sub.Sources, groups.TopicNames(sub.RepartitionSources)) {
			n = max(n, w.p.partitions(name, image))
		}
		for _, name := range slices.Concat(groups.TopicNames(sub.Changelogs), sub.RepartitionSinks) {
			internal, tasks[name] = append(internal, name), max(tasks[name], n)
		}
	}
	for i := range subtopologies {
		for _, t := range subtopologies[i].RepartitionSources {
			if t.Partitions > 0 {
				delete(tasks, t.Name) // the application sets the partition count explicitly
			}
		}
	}
	for _, name := range internal {
		if have := w.p.partitions(name, image); have > 0 && tasks[name] > 0 && have != tasks[name] {
			list = append(list, mismatch{name, wording.PlanInternalTopicMismatch(name, have, tasks[name]), false})
		}
	}
	return list
}

func missing(source string) mismatch {
	return mismatch{source, wording.PlanSourceMissing(source), true}
}

// partitions returns a topic's partition count in the plan image with the given index, or 0 if the topic does not
// exist.
func (p *Plan) partitions(topic string, image int) int {
	t, ok := p.images[image].Topics().ByName(topic)
	if !ok {
		return 0
	}
	return t.NumPartitions()
}

// classicMismatches is like mismatches, but for a Kafka Streams application that uses the classic protocol, whose
// topology is not recorded. The application's internal topics are prefixed with the application ID, and an internal
// topic with the same partition count as a source topic is assumed to belong to that source's tasks.
func (w *walk) classicMismatches(image int) (list []mismatch) {
	internal := w.p.internalTopics(w.g.ID)
	for _, source := range w.g.SubscribedTopics {
		had, has := w.p.partitions(source, 0), w.p.partitions(source, image)
		switch {
		case had == has || had == 0 || slices.Contains(internal, source):
			continue
		case has == 0:
			list = append(list, missing(source))
			continue
		}
		for _, name := range internal {
			if w.p.partitions(name, image) == had {
				list = append(list, mismatch{name, wording.PlanSourceOutgrows(name, had, source, has), false})
			}
		}
	}
	return list
}

// HasStateTopics reports whether a group is named like a Kafka Streams application that has changelog or repartition topics.
func (p *Plan) HasStateTopics(group string) bool { return len(p.internalTopics(group)) > 0 }

// internalTopics returns a Kafka Streams application's changelog and repartition topics.
func (p *Plan) internalTopics(application string) (names []string) {
	if p.internal == nil {
		p.internal = []string{}
		for t := range p.images[0].Topics().All() {
			if name := t.Name(); strings.HasSuffix(name, "-changelog") || strings.HasSuffix(name, "-repartition") {
				p.internal = append(p.internal, name)
			}
		}
		slices.Sort(p.internal)
	}
	first, _ := slices.BinarySearch(p.internal, application+"-")
	for _, name := range p.internal[first:] {
		if !strings.HasPrefix(name, application+"-") {
			break
		}
		names = append(names, name)
	}
	return names
}
