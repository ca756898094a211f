package rebalance

import (
	"cmp"
	"container/heap"
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// Skew is the tolerance, in milliseconds and in either direction, between the timestamps of coordinator records and
// metadata records. The clocks differ, and a coordinator applies the metadata log with a delay.
const Skew = 2_000

// Limits bounds what an Explainer retains.
type Limits struct {
	// Images and Touches bound the retained metadata history if Options.Hashes is nil. Images counts images in which a
	// hash may have changed, and Touches counts records that refer to a topic. A bump that depends on older history has
	// an unknown cause.
	Images, Touches int
	// Rebalances bounds the number of retained rebalances, PerGroup the number per group, and Members the total number
	// of members in them. The oldest rebalances are dropped first.
	Rebalances, PerGroup, Members int
	// Undecided bounds the number of bumps waiting for the metadata log. Beyond it, the oldest bump is settled with
	// whatever is known.
	Undecided int
	// Causes bounds the number of causes listed per rebalance.
	Causes int
}

// DefaultLimits holds the default retention limits, which keep an Explainer's memory use below 100 MB in a large
// cluster.
var DefaultLimits = Limits{
	Images: history.DefaultPast.Images, Touches: history.DefaultPast.Touches,
	Rebalances: 10_000, PerGroup: 50, Members: 200_000, Undecided: 10_000, Causes: 32,
}

// Options configure an Explainer.
type Options struct {
	// ClusterID is part of the identity of each rebalance.
	ClusterID string
	Limits    Limits
	// OnChange, if not nil, is called with each new state of a rebalance: when it starts, when its causes are settled,
	// and when it ends. Member progress is reported during TakeChanged.
	OnChange func(*Rebalance)
	// OnBegin, if not nil, is called for each new rebalance, before OnChange.
	OnBegin func(*Rebalance)
	// OnTally, if not nil, is called with each new state of a tally.
	OnTally func(*Tally)
	// Stored is set if the caller persists the state by calling TakeRows.
	Stored bool
	// Hashes provides the topic hashes, in Kafka's scheme, and the metadata history that explanations are based on. If
	// it is nil, the Explainer creates its own. A caller that shares the cache must update it before the Explainer.
	Hashes *topichash.Cache
}

// Explainer determines why each group's epoch was bumped, and tracks the resulting rebalances.
type Explainer struct {
	Options
	// Horizon is the time, in Unix milliseconds, before which rebalances have been dropped because of their age or the
	// total limits. It is 0 until then. The caller persists it.
	Horizon       int64
	past          *history.Past // Hashes.Past()
	hasher        *topichash.Hasher
	brokerConfigs *brokerconfig.Told
	groups        map[string]*track
	waiting       waiting
	changed       map[string]struct{}
	kept          references
	members       int       // total number of members in kept
	removed       []removal // deletions that TakeRows has yet to yield
	hasNewGap     bool      // the gap of some partition may have changed since TakeRows
	// partitions holds the __consumer_offsets partitions being followed.
	partitions map[int32]*Partition
	archive    archive
}

// reference identifies a retained rebalance.
type reference struct {
	group     string
	id        ID
	startedAt int64
	members   int
}

func (r *reference) before(o *reference) bool {
	return cmp.Or(
		cmp.Compare(r.startedAt, o.startedAt),
		cmp.Compare(r.id.Partition, o.id.Partition),
		cmp.Compare(r.id.Offset, o.id.Offset),
	) < 0
}

// track holds the state that the Explainer keeps for one group, including the group's retained rebalances.
type track struct {
	partition  int32
	rebalances []*Rebalance // oldest first
	own        *Rebalance   // the element of rebalances that is not shared and may be modified in place
	ownMembers bool         // own.Members is not shared either
	pending    int          // members of the newest rebalance that have yet to reach its epoch
	advanced   bool         // the newest rebalance has progress not yet passed to OnChange
	seen       sighting
	bumps      []*bump      // unsettled bumps, oldest first
	stored     []*Rebalance // the rebalances as last yielded by TakeRows
	memory
}

// memory is the persisted per-group state that serves as the baseline for explaining the group's next epoch bump.
type memory struct {
	Last *evaluation `cbor:"Last"` // nil if unknown
	// Share is the share partition state at the last bump, or nil if there was none. ShareAt is the last record of that
	// state.
	Share   *shareState `cbor:"Share"`
	ShareAt Evidence    `cbor:"ShareAt"`
	// ShareLeft is the evidence that the last bump of a share group removed a member, if it did.
	ShareLeft []Evidence `cbor:"ShareLeft"`
	// Converted is the record that converted the group to another type. The next bump clears it.
	Converted *Evidence `cbor:"Converted"`
	// ClassicAt is the start time of the last generation.
	ClassicAt int64 `cbor:"ClassicAt"`
	// Gone lists the members that most recently left or were removed, newest last.
	Gone []gone `cbor:"Gone"`
	// Tally is the newest tally, or nil if no rebalance has been dropped.
	Tally *Tally `cbor:"Tally"`
}

type shareState struct {
	Initialized []groups.TopicPartitions `cbor:"Initialized"`
}

// New returns an Explainer whose metadata history starts at base. If o.Hashes is set, the Explainer uses that cache's
// history instead.
func New(base *image.MetadataImage, o Options) *Explainer {
	if o.Limits == (Limits{}) {
		o.Limits = DefaultLimits
	}
	if o.Hashes == nil {
		past := history.PastOptions{Images: o.Limits.Images, Touches: o.Limits.Touches, Stored: o.Stored}
		o.Hashes = topichash.NewCacheOf(topichash.Kafka, history.NewPast(base, past))
	}
	return &Explainer{
		Options: o, past: o.Hashes.Past(), hasher: topichash.NewHasher(),
		groups: make(map[string]*track), changed: make(map[string]struct{}), partitions: make(map[int32]*Partition),
		archive: archive{groups: make(map[string][]*Rebalance)},
	}
}

// OnMetadataUpdate consumes the next metadata image, and finalizes the causes of the epoch bumps that were waiting for
// that image.
func (e *Explainer) OnMetadataUpdate(d *delta.Delta) {
	e.past.Follow(d)
	e.settle()
}

// SetClusterID sets the cluster ID if it was not known when the Explainer was created.
func (e *Explainer) SetClusterID(id string) {
	if e.ClusterID == id {
		return
	}
	e.ClusterID = id
	for group, t := range e.groups {
		for i, r := range t.rebalances {
			n := *r
			n.ID.ClusterID = id
			t.rebalances[i] = &n
		}
		t.own = nil
		for _, b := range t.bumps {
			b.id.ClusterID = id
		}
		e.changed[group] = struct{}{}
	}
	for i := range e.kept {
		e.kept[i].id.ClusterID = id
	}
	e.archive.setClusterID(id)
}

// SetBrokerConfigs sets the configuration reported by the brokers. Rebalances whose causes are already final are not
// affected.
func (e *Explainer) SetBrokerConfigs(brokerConfigs *brokerconfig.Told) {
	e.brokerConfigs = brokerConfigs
}

// Rebalances yields the rebalances of the groups in a __consumer_offsets partition, in no particular order. The caller
// must not modify them.
func (e *Explainer) Rebalances(partition int32) iter.Seq[*Rebalance] {
	return func(yield func(*Rebalance) bool) {
		for _, t := range e.groups {
			if t.partition != partition {
				continue
			}
			t.own = nil
			for _, r := range t.rebalances {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// Group returns a group's retained rebalances, newest first.
func (e *Explainer) Group(id string) []*Rebalance {
	old, t := e.archive.newestFirst(id), e.groups[id]
	var list []*Rebalance
	if t != nil {
		t.own, list = nil, slices.Clone(t.rebalances)
	}
	slices.Reverse(list)
	if slices.ContainsFunc(old, func(r *Rebalance) bool { return r.EarlierSource }) {
		return mergeSources(list, old)
	}
	return append(list, old...)
}

func (e *Explainer) track(partition int32, group string) *track {
	t := e.groups[group]
	if t == nil {
		t = &track{partition: partition}
		e.groups[group] = t
	}
	return t
}

// add retains a new rebalance, which supersedes the group's rebalance in progress, if there is one.
func (e *Explainer) add(t *track, r *Rebalance) {
	if last := t.current(); last != nil && last.Open() {
		n := t.edit(last)
		n.SupersededBy = r.Epoch
		e.publish(t, n)
	}
	t.rebalances = append(t.rebalances, r)
	t.own, t.ownMembers = r, true
	e.keep(r)
	if e.OnBegin != nil {
		e.OnBegin(r)
	}
	e.trimGroup(t)
	e.trim()
	t.advanced = true // explainBump publishes it
	e.changed[r.Group] = struct{}{}
}

func (e *Explainer) keep(r *Rebalance) {
	heap.Push(&e.kept, reference{r.Group, r.ID, r.StartedAt, len(r.Members)})
	e.members += len(r.Members)
}

// trimGroup drops a group's oldest rebalance if the group has too many.
func (e *Explainer) trimGroup(t *track) {
	if len(t.rebalances) > e.Limits.PerGroup {
		e.count(t, t.rebalances[0])
		e.remove(removal{t.partition, t.rebalances[0].ID.Offset, ""})
		t.rebalances = slices.Delete(t.rebalances, 0, 1) // its entry in e.kept now dangles
	}
}

// trim drops the oldest rebalances until the limits are met.
func (e *Explainer) trim() {
	for len(e.kept) > e.Limits.Rebalances || e.members > e.Limits.Members && len(e.kept) > 1 {
		e.dropOldest()
	}
}

// Expire drops the rebalances that started before the given time, in Unix milliseconds. The baseline for a group's next
// bump is retained for as long as the group exists.
func (e *Explainer) Expire(before int64) {
	for len(e.kept) > 0 && e.kept[0].startedAt < before {
		e.dropOldest()
	}
}

// dropOldest drops the oldest rebalance across all groups. That rebalance may already have been dropped because of the
// per-group limit.
func (e *Explainer) dropOldest() {
	r := heap.Pop(&e.kept).(reference)
	e.members -= r.members
	if e.archive.drop(&r, e.Stored) {
		e.Horizon = max(e.Horizon, r.startedAt+1)
		e.changed[r.group] = struct{}{}
		return
	}
	t := e.groups[r.group]
	if t == nil {
		return
	}
	if i := t.index(r.id); i >= 0 {
		e.Horizon = max(e.Horizon, r.startedAt+1)
		e.count(t, t.rebalances[i])
		e.remove(removal{t.partition, r.id.Offset, ""})
		t.rebalances = slices.Delete(t.rebalances, i, i+1)
		e.changed[r.group] = struct{}{}
	}
	e.dropTrack(r.group, t)
}

// dropTrack deletes the Explainer's state for a group if the group no longer exists, has no retained rebalances, and
// has no epoch bumps waiting to be explained.
func (e *Explainer) dropTrack(group string, t *track) {
	if len(t.rebalances)+len(t.bumps) > 0 {
		return
	}
	if p := e.partitions[t.partition]; p != nil && p.shard.Freeze(group) != nil {
		return
	}
	delete(e.groups, group)
	e.remove(removal{partition: t.partition, track: group})
}

// edit implements copy-on-write for rebalances. It returns r itself if r is not shared, and otherwise a copy that
// replaces r in t. The caller may modify any field of the result except Members.
func (t *track) edit(r *Rebalance) *Rebalance {
	if t.own == r {
		return r
	}
	n := *r
	if i := t.index(r.ID); i >= 0 {
		t.rebalances[i] = &n
	}
	t.own, t.ownMembers = &n, false
	return &n
}

// editMembers returns r, or a copy if r is shared, for the caller to modify. Unlike edit, it also allows the caller to
// modify Members.
func (t *track) editMembers(r *Rebalance) *Rebalance {
	n := t.edit(r)
	if !t.ownMembers {
		n.Members, t.ownMembers = slices.Clone(n.Members), true
	}
	return n
}

// TakeChanged returns the IDs of the groups whose retained rebalances have changed since the last call.
func (e *Explainer) TakeChanged() []string {
	if len(e.changed) == 0 {
		return nil
	}
	ids := slices.Collect(maps.Keys(e.changed))
	clear(e.changed)
	for _, id := range ids {
		if t := e.groups[id]; t != nil && t.advanced && t.current() != nil {
			e.notify(t, t.current())
		}
	}
	return ids
}

// publish marks r's group as changed and passes r to the OnChange callback.
func (e *Explainer) publish(t *track, r *Rebalance) {
	e.changed[r.Group] = struct{}{}
	e.notify(t, r)
}

func (e *Explainer) notify(t *track, r *Rebalance) {
	if r == t.current() {
		t.advanced = false
	}
	if e.OnChange != nil {
		t.own = nil
		e.OnChange(r)
	}
}

func (t *track) index(id ID) int {
	return slices.IndexFunc(t.rebalances, func(r *Rebalance) bool { return r.ID == id })
}

// current returns the newest rebalance, or nil if there is none.
func (t *track) current() *Rebalance {
	if len(t.rebalances) == 0 {
		return nil
	}
	return t.rebalances[len(t.rebalances)-1]
}

// inProgress returns the group's open rebalance, or nil if there is none.
func (t *track) inProgress() *Rebalance {
	if r := t.current(); r != nil && r.Open() {
		return r
	}
	return nil
}

// Forget drops the state of all groups in a __consumer_offsets partition that the instance no longer reads or is about
// to reread.
func (e *Explainer) Forget(partition int32) {
	delete(e.partitions, partition)
	for id := range e.archive.of(partition) {
		e.archive.forget(id, partition)
		e.changed[id] = struct{}{}
	}
	for id, t := range e.groups {
		if t.partition == partition {
			for _, b := range t.bumps {
				b.gone = true
			}
			delete(e.groups, id)
			e.changed[id] = struct{}{}
		}
	}
	e.kept = slices.DeleteFunc(e.kept, func(r reference) bool {
		if r.id.Partition != partition {
			return false
		}
		e.members -= r.members
		return true
	})
	heap.Init(&e.kept)
}

// references is a min-heap of the retained rebalances, ordered by start time.
type references []reference

func (k references) Len() int           { return len(k) }
func (k references) Less(i, j int) bool { return k[i].before(&k[j]) }
func (k references) Swap(i, j int)      { k[i], k[j] = k[j], k[i] }

// Push implements heap.Interface.
func (k *references) Push(r any) { *k = append(*k, r.(reference)) }

// Pop implements heap.Interface.
func (k *references) Pop() any {
	last := len(*k) - 1
	r := (*k)[last]
	*k = (*k)[:last]
	return r
}

// waiting is a min-heap of the epoch bumps that are waiting for the metadata log, ordered by time.
type waiting []*bump

func (w waiting) Len() int           { return len(w) }
func (w waiting) Less(i, j int) bool { return w[i].before(w[j]) }
func (w waiting) Swap(i, j int)      { w[i], w[j] = w[j], w[i] }

// Push implements heap.Interface.
func (w *waiting) Push(b any) { *w = append(*w, b.(*bump)) }

// Pop implements heap.Interface.
func (w *waiting) Pop() any {
	last := len(*w) - 1
	b := (*w)[last]
	(*w)[last] = nil
	*w = (*w)[:last]
	return b
}

// lookahead is how far an epoch bump's timestamp may be ahead of the metadata log, in milliseconds, before
// Explainer.settle postpones the attempt to explain the bump. Postponing an attempt does not change its outcome.
const lookahead = 60_000

// settle tries again to explain the epoch bumps that are waiting for the metadata log and may have become explainable.
func (e *Explainer) settle() {
	var again []*bump
	for len(e.waiting) > 0 && e.waiting[0].time <= e.past.Clock()+lookahead {
		b := heap.Pop(&e.waiting).(*bump)
		if !e.try(b, false) {
			again = append(again, b)
		}
	}
	for _, b := range again {
		heap.Push(&e.waiting, b)
	}
}

// Finish signals the end of the metadata log, for example at the end of a file. Epoch bumps that are waiting for more
// metadata are explained with whatever is known.
func (e *Explainer) Finish() {
	for len(e.waiting) > 0 {
		e.try(heap.Pop(&e.waiting).(*bump), true)
	}
}

// await queues an epoch bump that cannot be explained until more of the metadata log has been read.
func (e *Explainer) await(b *bump) {
	heap.Push(&e.waiting, b)
	if len(e.waiting) > e.Limits.Undecided {
		oldest := heap.Pop(&e.waiting).(*bump)
		e.try(oldest, true)
	}
}

// passed reports whether the metadata log has been read past the given time, in Unix milliseconds, allowing for clock
// skew.
func (e *Explainer) passed(time int64) bool { return e.past.Clock() > time+Skew }

// offset returns the offset up to which the metadata log has been read.
func (e *Explainer) offset() kafka.Offset { return e.past.Image().Provenance().Offset }
