package diagnose

import (
	"iter"
	"math"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// surroundings holds the facts about the cluster and its other groups. Each is gathered when the first inquiry needs it, and
// serves all groups of one Checker.
type surroundings struct {
	image  *image.MetadataImage
	source kafkacmd.Source
	// history is ordered newest first, and is complete since historySince.
	history      func() []*history.Entry
	historySince int64
	changes      func() []change
	settings     map[int]settings           // by the number of later changes
	acls         map[int]func() *aclset.Set // by the number of later ACL changes
	neighbors    func() *neighbors
	written      func(p lag.Partition, from, until int64) (int64, bool)
	lagHistory   func(group string) []lag.Sample
	lagFlows     func(group string) iter.Seq[lagarchive.Flow]
	lagSpans     func(group string) []lagarchive.Span // the next call overwrites the result
	pastLag      func(group string) []lagarchive.Span // like lagSpans, but with the archive's spans

	rebalances     func(group string) []*rebalance.Rebalance
	wasDeleted     func(*groups.OffsetEvent) bool
	hasGroup       func(id string) bool
	seesGroup      func(id string) bool // whether hasGroup would know of the group
	changelogSize  func(group string, partitions []int32) int64
	connectors     *connect.Statuses
	brokerLog      *brokerlog.Log
	distrustsLogs  bool // see probeCause
	readings       func() readings.Snapshot
	client         *clientfacts.Facts
	pods           *podfacts.Facts
	loggedSubjects func() []string
	deployments    func() map[string]*deployment
}

// change is a change in the cluster's metadata.
type change struct {
	*delta.Change
	at     int64
	offset kafka.Offset
}

// mayConcern reports whether a change of partitions may include p. A change of several names only the first.
func (c change) mayConcern(p lag.Partition) bool {
	return c.Topic == p.Topic && (c.Partition == p.Number || c.Partitions > 1)
}

func newSurroundings(v *pipeline.View, tracker *lag.Tracker, now int64) *surroundings {
	s := &surroundings{
		image: v.Image, source: v.Connection, historySince: v.ChangesSince, written: tracker.Written, lagHistory: tracker.History,
		history:  sync.OnceValue(func() []*history.Entry { return slices.Collect(v.Changes(math.MaxInt64)) }),
		settings: make(map[int]settings), acls: make(map[int]func() *aclset.Set),
		neighbors:  sync.OnceValue(func() *neighbors { return findNeighbors(v, tracker) }),
		rebalances: v.Rebalances, changelogSize: tracker.ChangelogSize, connectors: v.Connectors, brokerLog: v.BrokerLog,
		readings:    sync.OnceValue(func() readings.Snapshot { return v.Readings.Snapshot(now) }),
		lagFlows:    tracker.Flows,
		client:      v.ClientFacts,
		pods:        v.PodFacts,
		wasDeleted:  v.WasRemovedWithTopic,
		hasGroup:    func(id string) bool { _, exists := v.Group(id); return exists },
		seesGroup:   func(id string) bool { return seesGroup(v, id) },
		deployments: sync.OnceValue(func() map[string]*deployment { return findDeployments(v) }),
	}
	var spans []lagarchive.Span // every group needs them after a broker restart
	s.lagSpans = func(group string) []lagarchive.Span {
		spans = tracker.AppendSpans(spans[:0], group)
		return spans
	}
	s.pastLag = func(group string) []lagarchive.Span {
		return lagarchive.Fill(s.lagSpans(group), v.LagArchive.Of(group))
	}
	s.changes, s.loggedSubjects = sync.OnceValue(s.listChanges), sync.OnceValue(func() []string { return s.brokerLog.Topics() })
	return s
}

// seesGroup reports whether the __consumer_offsets partition of a group, which need not exist, has been loaded.
func seesGroup(v *pipeline.View, id string) bool {
	number, isKnown := v.PartitionOf(id)
	p, isFollowed := v.Partition(number)
	return isKnown && isFollowed && !p.Hidden && !v.Assignment.Polled // ACLs may hide a group from polls
}

// listChanges returns the changes whose time is known, newest first. A polled change has the latest time that it can have.
func (s *surroundings) listChanges() (all []change) {
	for _, e := range s.history() {
		at := e.Time
		if _, until, isPolled := e.Polled(); isPolled {
			at = until
		} else if e.Snapshot {
			continue
		}
		for i := range e.Changes {
			all = append(all, change{&e.Changes[i], at, e.Offset})
		}
	}
	return all
}

// knowsChanges reports whether changes has every ACL, quota and setting that has changed since a time.
func (s *surroundings) knowsChanges(since int64) bool {
	for _, e := range s.history() {
		if e.Time < since {
			break
		}
		_, _, isPolled := e.Polled()
		// An earlier release stored only the text of an ACL.
		lacksACL := slices.ContainsFunc(e.Changes, func(c delta.Change) bool {
			return (c.Kind == delta.AclCreated || c.Kind == delta.AclDeleted) && c.Acl == nil
		})
		if e.More > 0 || lacksACL || isPolled || e.Snapshot {
			return false
		}
	}
	return s.historySince <= since
}

// changesBetween returns the changes of the given kinds in a period, newest first.
func (d *diagnosis) changesBetween(from, until int64, kinds ...delta.ChangeKind) (found []change) {
	for _, c := range d.surroundings.changes() {
		if c.at < from {
			break
		}
		if c.at <= until && slices.Contains(kinds, c.Kind) {
			found = append(found, c)
		}
	}
	return found
}
