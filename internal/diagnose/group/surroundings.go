package group

import (
	"iter"
	"sync"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// surroundings holds the facts beyond a group that only groups need, such as those about other groups. Each is gathered when the first inquiry needs it, and
// serves all groups of one Checker.
type surroundings struct {
	settingsCache map[int]settings           // by the number of later changes
	aclCache      map[int]func() *aclset.Set // by the number of later ACL changes
	neighbors     func() *neighbors
	written       func(p lag.Partition, from, until int64) (int64, bool)
	lagHistory    func(group string) []lag.Sample
	lagFlows      func(group string) iter.Seq[lagarchive.Flow]
	lagSpans      func(group string) []lagarchive.Span // the next call overwrites the result
	pastLag       func(group string) []lagarchive.Span // like lagSpans, but with the archive's spans

	rebalances     func(group string) []*rebalance.Rebalance
	wasDeleted     func(*groups.OffsetEvent) bool
	hasGroup       func(id string) bool
	seesGroup      func(id string) bool // whether hasGroup would know of the group
	changelogSize  func(group string, partitions []int32) int64
	connectors     *connect.Statuses
	brokerLog      *brokerlog.Log
	distrustsLogs  bool // see probeCause
	client         *clientfacts.Facts
	pods           *podfacts.Facts
	loggedSubjects func() []string
	deployments    func() map[string]*deployment
}

func newSurroundings(v *pipeline.View, tracker *lag.Tracker) *surroundings {
	s := &surroundings{
		written: tracker.Written, lagHistory: tracker.History,
		settingsCache: make(map[int]settings), aclCache: make(map[int]func() *aclset.Set),
		neighbors:  sync.OnceValue(func() *neighbors { return findNeighbors(v, tracker) }),
		rebalances: v.Rebalances, changelogSize: tracker.ChangelogSize, connectors: v.Connectors, brokerLog: v.BrokerLog,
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
	s.loggedSubjects = sync.OnceValue(func() []string { return s.brokerLog.Topics() })
	return s
}

// seesGroup reports whether the __consumer_offsets partition of a group, which need not exist, has been loaded.
func seesGroup(v *pipeline.View, id string) bool {
	number, isKnown := v.PartitionOf(id)
	p, isFollowed := v.Partition(number)
	return isKnown && isFollowed && !p.Hidden && !v.Assignment.Polled // ACLs may hide a group from polls
}
