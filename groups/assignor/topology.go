package assignor

import "github.com/kraftside/kraftside/groups"

// maxTasks limits the number of tasks in a streams topology, and exceeds what any real application has. The limit is
// needed because a client can request any partition count for a topic that does not exist yet.
const maxTasks = 1 << 20

// topology is a streams topology as the coordinator configures it against the existing topics (InternalTopicManager).
type topology struct {
	tasks []int32 // task count per subtopology; nil if the coordinator would assign nothing
	// sure is false if the result depends on which topics must be co-partitioned because they are joined.
	sure bool
}

// configure computes each subtopology's task count, which is the highest partition count among its input topics. An
// existing internal topic with the wrong partition count blocks assignment for the whole group. A missing internal
// topic is assumed to be created.
func (a *Assignor) configure(in *groups.Topology) topology {
	none := topology{sure: true}
	wanted, ok := a.repartitionTopics(in.Subtopologies)
	if !ok {
		return none
	}
	out, total := topology{tasks: make([]int32, len(in.Subtopologies)), sure: true}, 0
	for i := range in.Subtopologies {
		s := &in.Subtopologies[i]
		reads := a.reads(s, wanted)
		for _, n := range reads {
			out.tasks[i] = max(out.tasks[i], n)
			out.sure = out.sure && n == reads[0]
		}
		total += int(out.tasks[i])
		if out.tasks[i] <= 0 || total > maxTasks {
			return topology{}
		}
		if !a.fits(s.RepartitionSources, func(name string) int32 { return wanted[name] }) ||
			!a.fits(s.Changelogs, func(string) int32 { return out.tasks[i] }) {
			return topology{sure: out.sure}
		}
	}
	return out
}

// reads returns the partition counts of a subtopology's input topics. wanted holds the expected counts of repartition
// topics that do not exist yet.
func (a *Assignor) reads(s *groups.Subtopology, wanted map[string]int32) (partitions []int32) {
	for _, name := range s.Sources {
		partitions = append(partitions, a.topic(name).partitions)
	}
	for _, internal := range s.RepartitionSources {
		n := a.topic(internal.Name).partitions
		if n == 0 {
			n = wanted[internal.Name]
		}
		partitions = append(partitions, n)
	}
	return partitions
}

// fits reports whether the existing internal topics have their expected partition counts. wanted returns the expected
// count for a topic whose count the client did not specify.
func (a *Assignor) fits(internal []groups.InternalTopic, wanted func(name string) int32) bool {
	for _, t := range internal {
		n := t.Partitions
		if n == 0 {
			n = wanted(t.Name)
		}
		if has := a.topic(t.Name).partitions; has != 0 && has != n {
			return false
		}
	}
	return true
}

// repartitionTopics computes the expected partition count of each repartition topic, which is the highest count among
// its upstream topics. It returns false if a source topic is missing or the topics form a cycle.
func (a *Assignor) repartitionTopics(parts []groups.Subtopology) (wanted map[string]int32, ok bool) {
	wanted = map[string]int32{}
	for i := range parts {
		for _, name := range parts[i].Sources {
			if a.topic(name).partitions == 0 {
				return nil, false
			}
		}
		for _, t := range parts[i].RepartitionSources {
			if t.Partitions != 0 {
				wanted[t.Name] = t.Partitions
			}
		}
	}
	for {
		left, found := a.sinks(parts, wanted)
		if left == 0 || found == 0 {
			return wanted, left == 0
		}
	}
}

// sinks computes the partition counts of the repartition sink topics whose input partition counts are known. It returns
// how many sinks remain unresolved and how many it resolved.
func (a *Assignor) sinks(parts []groups.Subtopology, wanted map[string]int32) (left, found int) {
	for i := range parts {
		for _, sink := range parts[i].RepartitionSinks {
			if wanted[sink] != 0 {
				continue
			}
			var n int32
			for _, name := range parts[i].Sources {
				n = max(n, a.topic(name).partitions)
			}
			for _, t := range parts[i].RepartitionSources {
				n = max(n, wanted[t.Name])
			}
			if n == 0 {
				left++
				continue
			}
			wanted[sink] = n
			found++
		}
	}
	return left, found
}
