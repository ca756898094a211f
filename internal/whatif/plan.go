package whatif

import (
	"fmt"
	"iter"
	"regexp"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups/assignor"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/topichash"
)

// These constants limit the size of a single plan. A rolling restart of a cluster with a million partitions fits in a
// few plans.
const (
	maxChanges = 100
	maxRecords = 4_000_000
	// maxNewPartitions is the most partitions that a controller creates in one operation (MAX_PARTITIONS_PER_BATCH).
	maxNewPartitions = 10_000
)

// Plan is a list of changes, expanded into the steps in which they will happen.
type Plan struct {
	steps       []step
	images      []*image.MetadataImage // images[i] precedes steps[i]; the last one is the final state
	racks       []*topichash.Racks     // per image, computed lazily
	timelines   map[timelineKey]*timeline
	leaderViews map[leaderViewKey]*leaderView
	hasher      *topichash.Hasher
	configs     brokerconfig.Configs
	// assigns computes assignments at the end of the plan. It is created lazily.
	assigns *assignor.Assignor
	// internal lists the Kafka Streams internal topics, sorted. It is computed lazily.
	internal []string
	// open holds the topics whose hash is unpredictable from some image on.
	open        map[string]opening
	expressions map[string]*regexp.Regexp // nil value if the expression cannot be compiled
	releases    map[int32][]int16         // see coordinatorLevels
	stems       map[stem]int              // number of topics with each stem
	uptimes     func() []uptime
	deleted     func() map[string]bool
	// leadersReturn is set if the controller automatically re-elects preferred leaders.
	leadersReturn bool
	maxStates     int // the constant of the same name, which tests lower
	scratch       []kafka.NodeID

	cluster     Cluster
	planned     []Change
	assumptions []Assumption
	reassigned  map[TopicPartition]bool
	// failed holds the brokers that the plan stops with their rack.
	failed map[nodeID]bool
	// completionRules is never empty.
	completionRules  []completionRule
	dependsOnRelease bool
	lost             map[messageLossKey][]TopicPartition
}

// opening records the first plan image in which a topic's hash is unpredictable because it depends on a controller
// decision, such as replica placement. reason describes that decision.
type opening struct {
	from   int
	reason string
}

// step is a metadata change within a plan that coordinators observe as a unit.
type step struct {
	// after describes the result of the step.
	after string
	// spread is set if the step's records are written over time, so that heartbeats may occur between them.
	spread bool
	// rolls is set for a rolling restart into a different Kafka release, and restarts counts its brokers.
	rolls    bool
	restarts int
	// unfences is set if a broker that was down starts serving clients again.
	unfences bool
	// racks is set if a broker's rack changes, which changes the hashes of topics that no record refers to.
	racks bool
	// why holds the reasons why the step changes specific topics. It may be nil.
	why map[string][]string
	// cause is the reason for any other topic whose hash changes.
	cause string
	// parts counts, for each topic in a spread step, the partitions that change its hash, each at a different time.
	parts map[string]int
	// grown holds the topics that gain partitions, and created lists the new topics.
	grown   map[string]struct{}
	created []string
	touched map[string]struct{}
	moved   map[int32]struct{} // __consumer_offsets partitions whose coordinator changes
	// deleted is the topic that the step deletes, or "".
	deleted string
	// reconfigured lists the topics whose settings the step may change.
	reconfigured []string
}

// Cluster is the known state of a cluster before a plan.
type Cluster struct {
	Image *image.MetadataImage
	// BrokerConfigs is the configuration reported by the brokers. If it is nil, Kafka's defaults are assumed.
	BrokerConfigs *brokerconfig.Told
	// History yields the changes that led to Image, newest first. If it is nil, any broker may have been down at any
	// time.
	History iter.Seq[*history.Entry]
}

// NewPlan returns the Plan for the given changes when only the cluster's metadata image is known. See Cluster.Plan.
func NewPlan(base *image.MetadataImage, changes []Change) (*Plan, error) {
	return Cluster{Image: base}.Plan(changes)
}

// Plan validates and replays the changes in order, each against the result of the previous changes. The error is a
// *ChangeError or wraps ErrTooLarge.
func (c Cluster) Plan(changes []Change) (*Plan, error) { return c.plan(changes, false) }

func (c Cluster) plan(changes []Change, isWorstCase bool) (*Plan, error) {
	if len(changes) == 0 {
		return nil, invalid("the plan has no changes")
	}
	if len(changes) > maxChanges {
		return nil, fmt.Errorf("%w: it has %d changes, and the limit is %d", ErrTooLarge, len(changes), maxChanges)
	}
	b := &builder{isWorstCase: isWorstCase, throttled: make(map[TopicPartition]bool), plan: &Plan{
		images:      []*image.MetadataImage{c.Image},
		timelines:   make(map[timelineKey]*timeline),
		leaderViews: make(map[leaderViewKey]*leaderView),
		hasher:      topichash.NewHasher(),
		configs:     brokerconfig.Configs{Log: c.Image.Configs(), Told: c.BrokerConfigs},
		open:        make(map[string]opening),

		expressions:   make(map[string]*regexp.Regexp),
		releases:      make(map[int32][]int16),
		stems:         make(map[stem]int),
		uptimes:       sync.OnceValue(c.uptimes),
		deleted:       sync.OnceValue(c.deletedTopics),
		leadersReturn: c.BrokerConfigs.LeadersReturn(c.Image.Cluster()),
		maxStates:     maxStates,

		cluster:         c,
		planned:         changes,
		failed:          make(map[nodeID]bool),
		reassigned:      make(map[TopicPartition]bool),
		completionRules: completionRules(c.Image.Cluster()),
		lost:            make(map[messageLossKey][]TopicPartition),
	}}
	for i := range changes {
		if kind := changes[i].Kind; (kind == Upgrade || kind == Downgrade) && len(changes) > 1 {
			return nil, &ChangeError{Index: i, Kind: kind, Err: invalid("an upgrade or downgrade cannot be combined " +
				"with other changes; predict them separately")}
		}
		if err := b.change(&changes[i]); err != nil {
			return nil, &ChangeError{Index: i, Kind: changes[i].Kind, Err: err}
		}
	}
	b.plan.racks = make([]*topichash.Racks, len(b.plan.images))
	return b.plan, nil
}

// Start returns the image before the plan.
func (p *Plan) Start() *image.MetadataImage { return p.images[0] }

// End returns the metadata image after the plan. It contains placeholders for values that the controller would choose.
func (p *Plan) End() *image.MetadataImage { return p.images[len(p.images)-1] }

// Images yields the metadata image after each step of the plan.
func (p *Plan) Images() iter.Seq[*image.MetadataImage] { return slices.Values(p.images[1:]) }

// created returns the topics that the plan creates.
func (p *Plan) created() (names []string) {
	for i := range p.steps {
		names = append(names, p.steps[i].created...)
	}
	return names
}

// builder expands planned changes into the steps of a Plan.
type builder struct {
	plan    *Plan
	records int
	// isWorstCase is set if no assumption holds.
	isWorstCase bool
	// throttled holds the partitions that the plan reassigns under its own throttle, which stays until it is removed.
	throttled   map[TopicPartition]bool
	resetGroups []string
}

func (b *builder) image() *image.MetadataImage { return b.plan.End() }

func (b *builder) change(c *Change) error {
	switch c.Kind {
	case Reassign:
		return b.reassign(c)
	case AddPartitions:
		return b.addPartitions(c)
	case CreateTopic:
		return b.createTopic(c)
	case DeleteTopic:
		return b.deleteTopic(c)
	case Rack:
		return b.rack(c)
	case RestartBroker:
		return b.restart(c)
	case UnregisterBroker:
		return b.unregister(c)
	case MoveCoordinator:
		return b.moveCoordinator(c)
	case Upgrade:
		return b.upgrade(c)
	case Downgrade:
		return b.downgrade(c)
	case FailRack:
		return b.failRack(c)
	case SetConfig:
		return b.setConfig(c)
	case ResetOffsets:
		return b.resetOffsets(c)
	case ElectLeaders:
		return b.electPreferred(func(image.Topic, int32, *image.Partition) bool { return true })
	}
	return invalid("unknown kind of change%s", didYouMean(string(c.Kind), kinds))
}

// recorder collects the metadata records of one plan step.
type recorder struct {
	*delta.Delta
	b   *builder
	n   int
	err error
}

func (r *recorder) add(m record.Message) {
	if r.err != nil {
		return
	}
	if r.n++; r.b.records+r.n > maxRecords {
		r.err = fmt.Errorf("%w: it would write more than %d metadata records", ErrTooLarge, maxRecords)
		return
	}
	r.err = r.Replay(m)
}

// step adds a plan step that consists of the records that fill writes. It adds nothing if there are no records.
func (b *builder) step(s step, fill func(*recorder)) error {
	base := b.image()
	r := recorder{Delta: delta.New(base), b: b}
	fill(&r)
	if r.err != nil {
		return fmt.Errorf("replay the planned metadata records: %w", r.err)
	}
	if r.n == 0 {
		return nil
	}
	b.records += r.n
	// These records are not in any log, so their offsets are invented. They only need to increase.
	at := base.Provenance()
	at.Offset++
	next := r.Apply(at)
	s.racks = r.RacksMoved()
	s.touched = make(map[string]struct{})
	for t := range r.TouchedTopics() {
		s.touched[t.Name()] = struct{}{}
	}
	for _, t := range r.DeletedTopics() {
		s.touched[t.Name] = struct{}{}
	}
	if _, ok := s.touched[kafka.OffsetsTopic]; ok {
		s.moved = coordinatorsMoved(base, next)
	}
	b.plan.steps = append(b.plan.steps, s)
	b.plan.images = append(b.plan.images, next)
	return nil
}

// coordinatorsMoved returns the __consumer_offsets partitions whose leader changed between two images. A new leader
// starts with an empty topic hash cache, whereas a leader that is re-elected in a new epoch keeps its cache
// (CoordinatorRuntime.scheduleLoadOperation).
func coordinatorsMoved(base, next *image.MetadataImage) map[int32]struct{} {
	moved := make(map[int32]struct{})
	before, existed := base.Topics().ByName(kafka.OffsetsTopic)
	after, ok := next.Topics().ByName(kafka.OffsetsTopic)
	if !ok {
		return moved
	}
	var old image.Partition
	for number, p := range after.Partitions() {
		if !existed || !before.Partition(number, &old) || old.Leader != p.Leader {
			moved[number] = struct{}{}
		}
	}
	return moved
}

// maxExpression is the length of the longest subscription regex that kraftside compiles, in bytes.
const maxExpression = 4096

// expression compiles a group's regular expression, which the coordinator matches against whole topic names using
// RE2/J. It returns nil if kraftside cannot compile the expression.
func (p *Plan) expression(text string) *regexp.Regexp {
	e, known := p.expressions[text]
	if !known && len(text) <= maxExpression {
		e, _ = regexp.Compile(`^(?:` + text + `)$`) // the reason for a failure does not matter
	}
	p.expressions[text] = e
	return e
}

func (p *Plan) matches(expression, name string) bool {
	e := p.expression(expression)
	return e != nil && e.MatchString(name)
}
