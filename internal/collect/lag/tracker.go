package lag

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Options configures a Tracker.
type Options struct {
	// Pipeline provides the groups, their offsets and the metadata image, and persists end offsets across restarts.
	Pipeline *pipeline.Pipeline
	// View returns the view in which a round reads the groups, and defaults to Pipeline.View. A sidecar's own view is also outdated
	// after the process has been suspended.
	View   func() *pipeline.View
	Source Source
	// ShareOffsets returns a share group's offsets, sorted by topic and partition; __consumer_offsets does not contain
	// them. It must not block. It may be nil.
	ShareOffsets func(group string) ([]ShareOffset, error)
	// OnLoss is called during Round whenever a group that this instance is responsible for loses messages. It must not
	// call the Tracker. It may be nil.
	OnLoss func(group string, messages int64)
	// ReadsBatches is set if Source can read batch headers. They are then requested once per stall, and a corrupt batch repeatedly.
	ReadsBatches bool
	// Patience is how long a round waits for partition leaders. A later response is used in a later round. With 0, a round waits
	// for all responses.
	Patience time.Duration
	// QuickRates measures the first consumption rate from the last commit before the Tracker started, instead of waiting for two
	// new commits.
	QuickRates bool
	// Now defaults to time.Now.
	Now func() time.Time
	// Guard enables recovery from panics, and is set by the instance. With nil, a panic reaches the caller of Round.
	Guard *fault.Guard
}

// Tracker tracks the consumer lag of every group in a pipeline. That includes groups for which the local broker is only
// a follower, so that their history is available if their coordinator moves to the local broker.
//
// Round and Save must be called from a single goroutine. The other methods are safe for concurrent use, and report no
// data on a nil Tracker.
type Tracker struct {
	Options

	mu      sync.Mutex // never held during a request or a call to the pipeline; a reader may catch up a resting group
	logs    map[Partition]*log
	groups  map[string]*group
	failure error // why the lag of every group is unknown after a panic, or nil
	memo    atomic.Pointer[atomic.Value]
	roster  atomic.Value
	sweep   atomic.Value

	// These fields serve the resting groups: see rest.go.
	rounds        [keptRounds]pastRound
	completeRound int
	archive       *lagarchive.Archive
	listed        []listedGroup // the tracked groups of listedIn, in ID order
	listedIn      *pipeline.View
	hasDroppedLog bool

	hasUnsavedLoss bool // more messages were lost since the last save

	only    string // see Discover
	round   int
	roundAt int64
	savedAt int64
	sizes   [2]int // the number of groups after the last two rounds, newest first
	// intervals holds the time since the previous round, and the time between the two rounds before.
	intervals         [2]int64
	isOutdated        bool                 // an obstacle affects the whole view
	offsetsPartitions []offsetsPartition   // by __consumer_offsets partition
	configs           brokerconfig.Configs // configs from which the logs' retention was computed

	recoveries map[bump]*recovery
	requests   inflight.Set[request]
	deadline   time.Time // when the current round stops waiting for leaders; zero means never

	offsets   []groups.CommittedOffset // scratch space
	merged    []readState
	advances  []advance
	committed []string
}

const (
	// forgetAfter is how long a log is kept after the last group had an offset in it. Groups are not visible while
	// their __consumer_offsets partition is loading.
	forgetAfter = 15 * minute
	// outdatedAfter is how old an end offset may be, in addition to the time between rounds, before it is stale.
	outdatedAfter = 30 * second
)

// New returns a Tracker initialized with the end offsets from the pipeline's store.
func New(o Options) *Tracker {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.View == nil {
		o.View = o.Pipeline.View
	}
	t := &Tracker{Options: o}
	t.reset(o.Pipeline.TakeEnds(), nil)
	return t
}

// reset discards all state and restores the stored end offsets from rows.
func (t *Tracker) reset(rows map[string][]byte, failure error) {
	t.roundAt, t.savedAt, t.configs = t.now(), t.now(), brokerconfig.Configs{}
	t.recoveries, t.requests = make(map[bump]*recovery), inflight.Set[request]{}
	t.sizes, t.listedIn = [2]int{}, nil
	t.memo.Store(new(atomic.Value))
	logs := t.restore(rows)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.completeRound = 0 // after a panic, no round may be replayed
	t.forgetGroups(func(*group) bool { return true })
	t.logs, t.groups, t.failure = logs, make(map[string]*group), failure
}

func (t *Tracker) now() int64 { return t.Now().UnixMilli() }

// Round runs one polling round, which updates the lag of every group, and returns the number of partition leaders that
// it queried. The lag in a partition becomes available one round after the first commit for that partition is seen.
func (t *Tracker) Round(ctx context.Context) (leaders int) { return t.RoundWithin(ctx, t.Patience) }

// RoundWithin is like Round, with another limit than Options.Patience.
func (t *Tracker) RoundWithin(ctx context.Context, patience time.Duration) (leaders int) {
	if t.deadline = (time.Time{}); patience != 0 {
		t.deadline = time.Now().Add(patience)
	}
	if t.Guard.Quarantined(lagOf("")) != nil {
		// Otherwise the pipeline would accumulate rebalances and groups without limit.
		t.Pipeline.TakeBegun()
		t.Pipeline.TakeChangedOffsets(nil)
		return 0
	}
	// Groups share logs, so a panic in one group may have left any part of the state half updated.
	if err := t.Guard.Run(lagOf(""), func() { leaders = t.runRound(ctx) }); err != nil {
		t.reset(t.Pipeline.LoadEnds(), err)
	}
	return leaders
}

// Discover finds the partitions in which groups have commits, so that the next round already measures their lag. It sends no
// requests, and must be called from the goroutine that calls Round.
//
// If only is not empty, just that group is tracked until the next call, and its lookups keep their priority afterward.
func (t *Tracker) Discover(only string) {
	t.only, t.listedIn = only, nil
	if err := t.Guard.Run(lagOf(""), func() { t.takeCommits() }); err != nil {
		t.reset(t.Pipeline.LoadEnds(), err)
	}
}

// lagOf returns the quarantine subject for a group's lag, or for all lag tracking if group is empty.
func lagOf(group string) fault.Subject { return fault.Subject{Component: fault.Lag, Name: group} }

func (t *Tracker) runRound(ctx context.Context) (leaders int) {
	t.requests.Collect(0)
	asked := t.placeLogs(t.Pipeline.View())
	t.ask(ctx, asked, t.takeEnds)
	wanted := t.takeCommits()
	t.lookUp(ctx, wanted.checks)
	t.lookUp(ctx, wanted.lookups)
	t.lookUp(ctx, wanted.logEnds)
	t.watchRecoveries()
	if t.roundAt-t.savedAt >= saveEvery {
		t.save(false)
	} else if t.hasUnsavedLoss {
		t.saveRows(func(*log) bool { return false })
	}
	return len(asked)
}

// placeLogs updates each partition log's leader from the metadata image, and returns the log end offset requests to
// send to each leader.
func (t *Tracker) placeLogs(v *pipeline.View) questions {
	asked, dropped := make(questions), make(map[string][]byte)
	defer t.Pipeline.KeepEnds(dropped) // runs after the lock is released
	t.mu.Lock()
	defer t.mu.Unlock()
	configs := v.Configs()
	_, transactions := v.Image.Topics().ByName(kafka.TransactionsTopic)
	var p image.Partition
	for _, l := range t.logs {
		before := l.leader
		l.transactions, l.hasBatches = transactions, t.ReadsBatches
		if l.place(v.Image, &p); l.gone || t.roundAt-l.readAt > forgetAfter {
			l.gone, dropped[l.key()], t.hasDroppedLog = true, nil, true
			delete(t.logs, l.Partition)
			continue
		}
		l.isAwaited = l.leader != kafka.NoNode
		if configs != t.configs || l.leader != before {
			l.configure(configs.Retention(l.Topic, l.leader))
		}
		if l.leader != kafka.NoNode {
			q := asked.of(l.leader)
			q.Ends = append(q.Ends, l.Partition)
		}
	}
	t.configs = configs
	return asked
}

// log returns the log that a commit refers to, creating it if necessary. It returns nil if the topic was deleted, even
// if it has been re-created under the same name.
func (t *Tracker) log(v *pipeline.View, c *commit) *log {
	l := t.logs[c.Partition]
	if l == nil {
		topic, ok := v.Image.Topics().ByName(c.Topic)
		if !ok || c.Number < 0 || !topic.Partition(c.Number, new(image.Partition)) {
			return nil
		}
		l = &log{Partition: c.Partition, id: topic.ID(), leader: kafka.NoNode}
	}
	if !c.id.IsZero() && c.id != l.id {
		return nil
	}
	t.logs[c.Partition] = l
	return l
}

// takeCommits updates the groups that do not rest with their latest committed offsets, and returns the timestamp lookups that they need.
func (t *Tracker) takeCommits() lookupPlan {
	since, wanted := t.roundAt, newLookupPlan()
	t.round, t.roundAt = t.round+1, t.now()
	v := t.View() // after the clock, so that it shows a suspension that precedes the round's time
	t.intervals = [2]int64{t.roundAt - since, t.intervals[0]}
	visitsAll := t.updateSharedInputs(v, since)
	t.listGroups(v)
	var commits []commit
	for i := range t.listed {
		if e := &t.listed[i]; visitsAll || !t.mayBeSkipped(*e) {
			commits = t.takeGroup(commits[:0], v, e, since, wanted)
		} else if fault.Detectors {
			t.verifyRest(v, *e)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.groups) > len(t.listed) {
		t.forgetGroups(func(g *group) bool {
			_, exists := v.Group(g.id)
			return !exists || t.only != "" && t.only != g.id
		})
	}
	t.failure, t.completeRound, t.archive = nil, t.round, v.LagArchive
	t.followGrowth()
	return wanted
}

// updateSharedInputs reads what all groups depend on. It reports whether a change ends the rest of all.
func (t *Tracker) updateSharedInputs(v *pipeline.View, since int64) (hasChanged bool) {
	t.isOutdated = slices.ContainsFunc(v.Freshness(t.Now()), func(o pipeline.Obstacle) bool {
		return o.Effect != pipeline.Current && len(o.Partitions) == 0
	})
	before := slices.Clone(t.offsetsPartitions)
	t.updateOffsetsPartitions(v)
	hasNewView := t.listedIn == nil || t.listedIn.Image.Topics() != v.Image.Topics() || !slices.Equal(before, t.offsetsPartitions)
	hasChangedLog, knowsCommits := t.sampleLogs(since) || t.hasDroppedLog, t.markCommitted()
	t.hasDroppedLog = false
	isUnreliable := !knowsCommits || t.isOutdated || t.roundAt < since // the clock may have been set back
	return hasNewView || hasChangedLog || isUnreliable
}

// takeGroup updates one group with the latest end offsets, and with its committed offsets if they have changed. It returns the commits
// buffer for reuse.
func (t *Tracker) takeGroup(
	commits []commit, v *pipeline.View, e *listedGroup, since int64, wanted lookupPlan,
) []commit {
	of, g := e.of, e.group
	defer fault.Blame(func() (fault.Subject, string) { return lagOf(of.ID), "" })
	if g != nil {
		t.lockAndWake(g)
	}
	var problem string
	var source commitSource
	isUpToDate := false
	if err := t.Guard.Quarantined(lagOf(of.ID)); err != nil {
		problem = err.Error()
	} else {
		fault.Point("lag", of.ID)
		source = t.sourceOf(v, of)
		if isUpToDate = g != nil && g.isUpToDate(source); !isUpToDate {
			commits, problem = t.commits(commits, v, of, t.roundAt)
			problem = cmp.Or(problem, hiddenTopic(v, commits))
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if g == nil {
		g = &group{id: of.ID, activeAt: min(t.roundAt, lastRebalance(v, of.Group)), epoch: of.Epoch, isUrgent: t.only != ""}
		t.groups[of.ID], e.group = g, g
	}
	g.problem = problem
	g.enterRound(t.round, pastRound{since, t.roundAt})
	g.follow(of.Group)
	g.followSource(of, commits, t.offsetsPartitionOf(of).readAt)
	measured, isChanged := slot{messages: notKnown}, source.group == nil || source.group != g.taken.group || source.topics != g.taken.topics
	if g.taken = (commitSource{}); problem == "" {
		if !isUpToDate && t.take(g, v, commits, since) {
			g.discardMemo()
			isChanged = true
		}
		g.watchVanished()
		t.refresh(of.ID, g, v.Answers(of), wanted)
		t.watchUncommitted(g, v, of.Group, isChanged)
		t.watchChangelogs(g, v, of.Group)
		t.teach(g, v, of, since)
		measured, g.knownAt, g.taken = g.measure(), g.at, source
	}
	if g.followSteadiness(); len(g.readStates) > 0 {
		t.record(g, v, of, since, measured)
	}
	g.rest = t.planRest(g, of)
	return commits
}

// hiddenTopic returns why a group's lag is unknown if polled metadata may omit one of its topics for lack of an ACL, and
// "" otherwise. The topic would be taken for deleted, and its lag for zero.
func hiddenTopic(v *pipeline.View, commits []commit) string {
	for i := range commits {
		if name := commits[i].Topic; v.TopicMayBeHidden(name) {
			return wording.LagTopicHidden(name)
		}
	}
	return ""
}

// refresh updates a group's per-partition read states. answers is true if this instance is responsible for the group.
// Only in that case does refresh add timestamp lookups to wanted and report messages lost to retention.
func (t *Tracker) refresh(id string, g *group, answers bool, wanted lookupPlan) {
	var lost int64
	for i := range g.readStates {
		r := &g.readStates[i]
		before := r.loss.count()
		r.log.readAt = g.at
		r.refresh(g)
		if t.hasUnsavedLoss = t.hasUnsavedLoss || r.loss.count() > before; !answers {
			continue
		}
		wanted.add(groupReadState{g, r})
		if more := r.loss.count() - before; more > 0 && g.subscribes(r.log.Topic) {
			lost += more
		}
	}
	if lost > 0 && t.OnLoss != nil {
		t.OnLoss(id, lost)
	}
}

// Group returns the lag of a group, or nil if the group has no committed offsets.
func (t *Tracker) Group(id string) *Group {
	if out := new(Group); t.ReadGroup(id, out) {
		return out
	}
	return nil
}

// Groups yields the lag of each group that the instance is responsible for in view v, in ID order. Each value is valid
// only until the next iteration.
func (t *Tracker) Groups(v *pipeline.View) iter.Seq[*Group] {
	return func(yield func(*Group) bool) {
		var out Group
		for g := range v.GroupsFrom("") {
			if v.Answers(g) && t.ReadGroup(g.ID, &out) && !yield(&out) {
				return
			}
		}
	}
}

// ReadGroup is like Group, but writes to out and reuses its memory. It reports whether the group has committed offsets.
func (t *Tracker) ReadGroup(id string, out *Group) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.current(id)
	if t.failure != nil {
		g = &group{problem: t.failure.Error(), at: t.now()}
	}
	if g == nil || !g.reads() {
		return false
	}
	g.describe(id, out)
	return true
}

// Written returns the number of offsets written to a partition between two times, in Unix milliseconds. ok is false
// unless the partition's end offset was sampled on both sides of that interval.
func (t *Tracker) Written(p Partition, from, to int64) (messages int64, ok bool) {
	if t == nil {
		return 0, false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.logs[p]
	if l == nil || len(l.ends) == 0 || from < l.ends[0].at || to > l.ends.last().at {
		return 0, false
	}
	return l.ends.endAt(to) - l.ends.endAt(from), true
}
