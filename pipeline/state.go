package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// state holds everything that the pipeline's single writer modifies. Each of its components is defined in a separate
// file.
type state struct {
	Options
	now             time.Time // time of the last tick
	started         time.Time // time of the first tick
	expired         time.Time // when tallies were last expired
	metadata        metadataTail
	followed        followed
	verdicts        *verdicts
	checks          checks
	explainer       *rebalance.Explainer
	notifier        *notifier
	outbox          *outbox
	learner         *learner
	incidents       *incident.Log
	lagArchive      *lagarchive.Archive
	connectors      *connect.Statuses
	begun           map[string]*Begun
	viewBuilder     *viewBuilder // builds the next view
	load            load
	storeWait       time.Duration  // delay until the store next needs to be called
	setAside        *store.Warning // store warning not yet reported, or nil
	brokerConfigErr error          // why a broker's configuration could not be fetched, or nil
	unread          bool           // the store may hold state that could not be read
	storedHorizons  *horizons      // nil until they are first stored
	startedEmpty    bool           // nothing was restored from the store
	exportedBefore  int64          // see skipExported
	stats           Stats

	quarantine *quarantine // owned by the Pipeline

	ends map[string][]byte // restored rows, held until TakeEnds
}

// emptyState returns the state for a cluster about which nothing is known.
func emptyState(o Options) *state { return newState(o, image.Empty()) }

func newState(o Options, base *image.MetadataImage) *state {
	s := &state{
		Options:      o,
		followed:     followed{logs: make(map[int32]*groupLog)},
		viewBuilder:  newViewBuilder(),
		learner:      newLearner(),
		incidents:    new(incident.Log),
		lagArchive:   newLagArchive(o.Store),
		connectors:   new(connect.Statuses),
		startedEmpty: base.Provenance().Offset == kafka.UnknownOffset,
	}
	past := history.DefaultPast
	past.Stored = o.Store != nil
	s.verdicts = newVerdicts(history.NewPast(base, past), s.viewBuilder)
	s.checks = checks{verdicts: s.verdicts, onCheck: o.OnCheck}
	if o.ClusterID == "" && o.Store != nil {
		o.ClusterID = o.Store.ClusterID()
	}
	s.explainer = rebalance.New(base, rebalance.Options{
		ClusterID: o.ClusterID, Stored: o.Store != nil,
		Hashes: s.verdicts.cache, OnBegin: s.onBegin, OnTally: s.onTally,
		OnChange: func(r *rebalance.Rebalance) { s.notifier.slice.states = append(s.notifier.slice.states, r) },
	})
	s.notifier = newNotifier(&s.Options, s.explainer, s.viewBuilder)
	s.outbox = &outbox{notifier: s.notifier}
	s.metadata = metadataTail{
		loader: loader.New(base, loader.Options{
			Unknown: o.Unknown, OnSkip: s.skipped, Publishers: []loader.Publisher{s},
		}),
		progress: metadatalog.Progress{Leader: kafka.NoNode, HighWatermark: kafka.UnknownOffset},
		isrJoins: isrJoins{}.after(base, s.now), stalls: replicationLog{since: base.Provenance().AppendTime},
	}
	return s
}

// seenInterval is how often the store records that an idle partition is still caught up. Sources report nothing for
// idle partitions, so after a restart the partition's state is treated as unknown from the last recorded time onward.
const seenInterval = time.Minute

func (s *state) tick(now time.Time) {
	if s.now = now; s.started.IsZero() {
		s.started = now
	}
	fault.Point("tick", "")
	s.expire()
	s.expireTallies()
	s.remember(false)
	if s.metadata.progress.Lag() == 0 {
		s.explainer.Overtake(now)
	}
	for _, l := range s.followed.logs {
		if l.isCaughtUp() && now.Sub(l.seen) >= seenInterval {
			s.markCaughtUp(l)
		}
	}
	s.verdicts.markWaiting()
	s.viewBuilder.showMoved()
}

// expire drops the rebalances and metadata changes that are older than MaxAge.
func (s *state) expire() {
	if s.MaxAge <= 0 {
		return
	}
	before := s.now.Add(-s.MaxAge).UnixMilli()
	s.explainer.Expire(before)
	s.notifier.history.Expire(before)
}

// showAll adds the restored state to the first view.
func (s *state) showAll() {
	for _, l := range s.followed.logs {
		s.verdicts.markLog(l)
	}
	s.verdicts.assess(s.followed.logs, s.now)
	s.verdicts.topicsOutdated = true
	s.verdicts.showTopics(nil, s.followed.loading)
}
