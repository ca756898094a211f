package whatif

import (
	"fmt"
	"iter"
	"regexp"
	"sync"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups/assignor"
	"github.com/kraftside/kraftside/history"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/topichash"
)

// Bounds on one plan. A cluster of a million partitions can be restarted once,
// broker by broker, in some of these.
const (
	maxChanges = 100
	maxRecords = 4_000_000
	// maxNewPartitions is how many partitions a controller makes in one
	// operation (MAX_PARTITIONS_PER_BATCH).
	maxNewPartitions = 10_000
)

// Plan is a list of changes, in the form of the steps in which they will happen.
type Plan struct {
	steps  []step
	images []*image.MetadataImage // images[i] is that before steps[i]; the last is the end
	racks  []*topichash.Racks     // of images, made when asked for
	lines  map[lineKey]*line
	sights map[sightKey]*sight
	hasher *topichash.Hasher
	// assigns gives the partitions at the end of the plan to members; nil until asked for.
	assigns *assignor.Assignor
	// internal are the topics that applications of Kafka Streams made, sorted; nil until asked for.
	internal []string
	// open are the topics whose hash cannot be predicted from some image on, and why.
	open        map[string]opening
	expressions map[string]*regexp.Regexp // nil: it cannot be read
	releases    map[int32][]int16         // see coordinatorLevels
	stems       map[stem]int              // how many topics have each
	uptimes     func() []uptime
	deleted     func() map[string]bool
	// leadersReturn: the controller has preferred replicas lead again by itself.
	leadersReturn bool
	scratch       []kafka.NodeID
}

// opening is from where on something is left to the controller, and what.
type opening struct {
	from   int
	reason string
}

// step is a change that coordinators see at once.
type step struct {
	// after says in words what the step brought.
	after string
	// spread: its records come one after the other over some time, so that
	// heartbeats may fall between them.
	spread bool
	// rolls: brokers restart one after the other, each in another release.
	rolls bool
	// unfences: a broker that was down serves clients again.
	unfences bool
	// racks: the racks of some broker changed, and with them hashes of topics
	// that no record names.
	racks bool
	// why says of a topic what the step changes for it; nil: not by name.
	why map[string][]string
	// cause is the reason for every other topic whose hash changes.
	cause string
	// parts is, of a spread step, how many of a topic's partitions change its
	// hash, each at its own time.
	parts map[string]int
	// grown has topics with new partitions, created those that are new.
	grown   map[string]struct{}
	created []string
	touched map[string]struct{}
	moved   map[int32]struct{} // partitions of __consumer_offsets with another coordinator
}

// Cluster is what is known of a cluster before a plan.
type Cluster struct {
	Image *image.MetadataImage
	// BrokerConfigs are what brokers told. With nil, Kafka's defaults are assumed.
	BrokerConfigs *brokerconfig.Told
	// History is how it came to the image, the newest entry first. With nil, any broker may have
	// been down at any time.
	History iter.Seq[*history.Entry]
}

// NewPlan is the Plan of a Cluster of which only the image is known.
func NewPlan(base *image.MetadataImage, changes []Change) (*Plan, error) {
	return Cluster{Image: base}.Plan(changes)
}

// Plan checks changes against the image, each as the ones before leave it,
// and replays them. The error is a *ChangeError, or ErrTooLarge.
func (c Cluster) Plan(changes []Change) (*Plan, error) {
	if len(changes) == 0 {
		return nil, invalid("the plan has no changes")
	}
	if len(changes) > maxChanges {
		return nil, fmt.Errorf("%w: it has %d changes, at most %d are allowed", ErrTooLarge, len(changes), maxChanges)
	}
	b := &builder{plan: &Plan{
		images: []*image.MetadataImage{c.Image},
		lines:  make(map[lineKey]*line),
		sights: make(map[sightKey]*sight),
		hasher: topichash.NewHasher(),
		open:   make(map[string]opening),

		expressions:   make(map[string]*regexp.Regexp),
		releases:      make(map[int32][]int16),
		stems:         make(map[stem]int),
		uptimes:       sync.OnceValue(c.uptimes),
		deleted:       sync.OnceValue(c.deletedTopics),
		leadersReturn: c.BrokerConfigs.LeadersReturn(c.Image.Cluster()),
	}}
	for i := range changes {
		if kind := changes[i].Kind; (kind == Upgrade || kind == Downgrade) && len(changes) > 1 {
			return nil, &ChangeError{Index: i, Kind: kind, Err: invalid("another release cannot be predicted together with other changes; ask for them separately")}
		}
		if err := b.change(&changes[i]); err != nil {
			return nil, &ChangeError{Index: i, Kind: changes[i].Kind, Err: err}
		}
	}
	b.plan.racks = make([]*topichash.Racks, len(b.plan.images))
	return b.plan, nil
}

// Start is the image that the plan begins with.
func (p *Plan) Start() *image.MetadataImage { return p.images[0] }

// End is the image after the plan. Where the controller would choose something, it has an
// invented value.
func (p *Plan) End() *image.MetadataImage { return p.images[len(p.images)-1] }

// created are the topics that the plan creates.
func (p *Plan) created() (names []string) {
	for i := range p.steps {
		names = append(names, p.steps[i].created...)
	}
	return names
}

// builder makes the steps.
type builder struct {
	plan    *Plan
	records int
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
	}
	return invalid("there is no such kind of change%s", didYouMean(string(c.Kind), kinds))
}

// recorder takes the records of one step.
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
		r.err = fmt.Errorf("%w: more than %d records would be written", ErrTooLarge, maxRecords)
		return
	}
	r.err = r.Replay(m)
}

// step adds a step with the records that fill writes, unless there are none.
func (b *builder) step(s step, fill func(*recorder)) error {
	base := b.image()
	r := recorder{Delta: delta.New(base), b: b}
	fill(&r)
	if r.err != nil {
		return fmt.Errorf("replay what would be written: %w", r.err)
	}
	if r.n == 0 {
		return nil
	}
	b.records += r.n
	// These records are in no log, so their offsets are invented. They only have to grow.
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

// coordinatorsMoved are the partitions of __consumer_offsets that have another
// leader, which begins with an empty cache. The same one in another epoch goes on with
// its own (CoordinatorRuntime.scheduleLoadOperation).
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

// maxExpression bounds the length of a regular expression that is looked at.
const maxExpression = 4096

// expression compiles one of a group's regular expressions, which a coordinator
// matches by RE2/J against all of a name; nil if it cannot be read here.
func (p *Plan) expression(text string) *regexp.Regexp {
	e, known := p.expressions[text]
	if !known && len(text) <= maxExpression {
		e, _ = regexp.Compile(`^(?:` + text + `)$`) // why it cannot be read is no matter
	}
	p.expressions[text] = e
	return e
}

func (p *Plan) matches(expression, name string) bool {
	e := p.expression(expression)
	return e != nil && e.MatchString(name)
}
