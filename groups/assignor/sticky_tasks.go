package assignor

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// stickyTasks assigns each task to its previous owner if possible, then to a member that had a standby replica of it,
// and otherwise to the process with the fewest tasks per member (StickyTaskAssignor). replicas is the number of standby
// replicas per stateful task.
func (a *Assignor) stickyTasks(replicas int) {
	t := &a.table
	t.sharers = nil
	a.hashMembers(func(hash uint32) uint64 { return timelineBucket(hash, len(t.members)) })
	t.hold(func(member, int32) bool { return true })
	w := newWorkload(t, replicas)
	t.clear()
	w.assignActive()
	t.sharers = make([][]int32, len(t.owner))
	if replicas > 0 {
		w.assignStandby(replicas)
	}
	t.movesState = slices.ContainsFunc(w.stateful, w.hasMoved)
}

// workload tracks the load of members and processes during task assignment.
type workload struct {
	*table
	processes  []process // in HashMap iteration order
	of         []int32   // process index of each member
	count      []int     // task count of each member
	hadActive  []int32   // previous active owner of each task
	hadStandby [][]int32 // previous standby owners of each task
	stateful   []int32   // stateful tasks
	active     quota
	all        quota // active and standby tasks combined
}

type process struct {
	members []int32 // in HashMap iteration order
	count   int
	least   *queue // members by load; nil if it must be rebuilt
	tasks   map[int32]bool
}

// quota tracks how many tasks may be assigned to each member that still has capacity.
type quota struct{ tasks, members, each int }

func newQuota(tasks, members int) quota {
	q := quota{tasks: tasks, members: members}
	q.share()
	return q
}

func (q *quota) share() {
	q.each = 0
	if q.members > 0 {
		q.each = (q.tasks + q.members - 1) / q.members
	}
}

// reached updates the quota after a member's task count has grown to the given value. Once a member is full, the
// remaining tasks are divided among the other members.
func (q *quota) reached(tasks int) {
	if tasks == q.each {
		q.members--
		q.tasks -= tasks
		q.share()
	}
}

func newWorkload(t *table, replicas int) *workload {
	w := &workload{table: t, count: make([]int, len(t.members)), hadActive: slices.Clone(t.owner),
		hadStandby: make([][]int32, len(t.owner))}
	for i := range t.topics {
		if t.topics[i].stateful {
			w.stateful = append(w.stateful, t.partitionsOf(int32(i))...)
		}
	}
	w.active = newQuota(len(t.owner), len(t.members))
	w.all = newQuota(len(t.owner)+replicas*len(w.stateful), len(t.members))
	w.groupByProcess()
	w.findStandbys()
	return w
}

// groupByProcess groups the members by their Kafka Streams process, in the iteration order of Kafka's hash maps.
func (w *workload) groupByProcess() {
	var ids []string
	members := map[string][]int32{}
	for i := range w.members {
		id := w.members[i].processID()
		if members[id] == nil {
			ids = append(ids, id)
		}
		members[id] = append(members[id], int32(i))
	}
	order := upTo(len(ids))
	slices.Reverse(order) // computeIfAbsent inserts at the head of a bucket
	w.of = make([]int32, len(w.members))
	for i, id := range inSet(order, computeIfAbsentCapacity(len(w.members), len(ids)), func(i int32) uint32 { return hashOfString(ids[i]) }) {
		list := inSet(members[ids[id]], grownCapacity(len(members[ids[id]])), func(m int32) uint32 { return hashOfString(w.members[m].ID) })
		w.processes = append(w.processes, process{members: list, tasks: map[int32]bool{}})
		for _, m := range list {
			w.of[m] = int32(i)
		}
	}
}

func (m member) processID() string {
	if m.Streams == nil {
		return ""
	}
	return m.Streams.ProcessID
}

// findStandbys records the previous standby owners of each task.
func (w *workload) findStandbys() {
	for i := range w.members {
		for _, had := range assignedTasks(w.members[i].Member).Standby {
			topic := w.indexOf(key{name: had.Subtopology})
			if topic < 0 {
				continue
			}
			for _, p := range had.Partitions {
				if inside(w.row(topic), p) {
					at := w.topics[topic].first + p
					w.hadStandby[at] = append(w.hadStandby[at], int32(i))
				}
			}
		}
	}
}

// hasMoved reports whether a previously assigned task has a new active or standby owner.
func (w *workload) hasMoved(task int32) bool {
	return w.hadActive[task] != noMember && (w.hadActive[task] != w.owner[task] ||
		slices.ContainsFunc(w.sharers[task], func(m int32) bool { return !slices.Contains(w.hadStandby[task], m) }))
}

func (w *workload) load(process int32) float64 {
	p := &w.processes[process]
	return float64(p.count) / float64(len(p.members))
}

// add assigns a task to member m and invalidates the member queue of m's process.
func (w *workload) add(task, m int32) {
	w.give(task, m)
	w.processes[w.of[m]].least = nil
}

func (w *workload) give(task, m int32) {
	p := &w.processes[w.of[m]]
	p.count++
	p.tasks[task] = true
	w.count[m]++
	if w.sharers == nil {
		w.owner[task] = m
		w.active.reached(w.count[m])
	} else {
		w.sharers[task] = append(w.sharers[task], m)
	}
	w.all.reached(w.count[m])
}

// addToLeast assigns a task to the least loaded member of a process.
func (w *workload) addToLeast(task, process int32) {
	p := &w.processes[process]
	if len(p.members) == 1 {
		w.give(task, p.members[0])
		return
	}
	if p.least == nil {
		p.least = newQueue(p.members, func(x, y int32) bool { return w.count[x] < w.count[y] })
	}
	m := p.least.poll()
	w.give(task, m)
	p.least.add(m)
}

func (w *workload) assignActive() {
	left := w.assignTo(w.byNumber(upTo(len(w.owner))), func(at int32) int32 { return w.hadActive[at] })
	left = w.assignTo(left, func(at int32) int32 { return w.leastOf(w.hadStandby[at], nil) })
	slices.Sort(left)
	processes := w.byLoad()
	for _, at := range left {
		p := processes.poll()
		w.addToLeast(at, p)
		processes.add(p)
	}
}

// assignTo assigns each task to the member that the callback picks, if that member has capacity. It returns the
// remaining tasks.
func (w *workload) assignTo(tasks []int32, member func(task int32) int32) []int32 {
	return slices.DeleteFunc(tasks, func(task int32) bool {
		m := member(task)
		if m == noMember || w.count[m] >= w.active.each {
			return false
		}
		w.add(task, m)
		return true
	})
}

// byNumber sorts tasks by partition number, and then by subtopology.
func (w *workload) byNumber(tasks []int32) []int32 {
	sorting.StableFunc(tasks, func(x, y int32) int { return cmp.Compare(w.partition(x), w.partition(y)) })
	return tasks
}

func (w *workload) byLoad() *queue {
	return newQueue(upTo(len(w.processes)), func(x, y int32) bool { return w.load(x) < w.load(y) })
}

// leastOf returns the least loaded of the given members, or noMember if none qualifies. A member later in the list is
// preferred only if both the member and its process have a lower load. If task is not nil, processes that already have
// that task are skipped.
func (w *workload) leastOf(members []int32, task *int32) int32 {
	least := int32(noMember)
	for _, m := range members {
		if task != nil && w.processes[w.of[m]].tasks[*task] {
			continue
		}
		if least == noMember || w.load(w.of[m]) < w.load(w.of[least]) && w.count[m] < w.count[least] {
			least = m
		}
	}
	return least
}

func (w *workload) assignStandby(replicas int) {
	tasks := w.byNumber(slices.Clone(w.stateful))
	slices.Reverse(tasks)
	left := map[int32]int{}
	for _, at := range tasks {
		left[at] = replicas - w.keepStandbys(at, replicas)
	}
	slices.Sort(tasks)
	slices.Reverse(tasks)
	processes := w.byLoad()
	for _, at := range tasks {
		for range left[at] {
			if !w.standbyToLeast(at, processes) {
				break
			}
		}
	}
}

// keepStandbys assigns a task's standby replicas to its previous active and standby owners. It returns the number of
// replicas assigned.
func (w *workload) keepStandbys(task int32, replicas int) int {
	for i := range replicas {
		m := w.hadActive[task]
		if m == noMember || w.processes[w.of[m]].tasks[task] || w.count[m] >= w.all.each {
			m = w.leastOf(w.hadStandby[task], &task)
			if m == noMember || w.count[m] >= w.all.each {
				return i
			}
		}
		w.add(task, m)
	}
	return replicas
}

// standbyToLeast assigns a standby replica to the least loaded process that does not already have the task. It reports
// whether there was such a process.
func (w *workload) standbyToLeast(task int32, processes *queue) bool {
	var have []int32
	found := false
	for !found && len(processes.heap) > 0 {
		p := processes.poll()
		have = append(have, p)
		if !w.processes[p].tasks[task] {
			w.addToLeast(task, p)
			found = true
		}
	}
	for _, p := range slices.Backward(have) {
		processes.add(p)
	}
	return found
}
