package sidecar

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/logtail"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// brokerLog follows the local broker's application log. It is nil unless that is configured.
type brokerLog struct {
	*logtail.Tail
	config *config.BrokerLog
	// unlogged counts the checks that found a new rebalance since the last line.
	unlogged atomic.Int32
}

const (
	logCheckInterval = 30 * time.Second
	// maxUnlogged is how many checks may find a rebalance without a line, because a coordinator may have just moved here.
	maxUnlogged = 2
)

func newBrokerLog(c *config.BrokerLog) *brokerLog {
	if len(c.Files) == 0 && c.Listen == "" {
		return nil
	}
	return &brokerLog{Tail: logtail.New(), config: c}
}

func (l *brokerLog) events() *brokerlog.Log {
	if l == nil {
		return nil
	}
	return l.Log
}

func (l *brokerLog) addTasks(tasks map[string]func(context.Context)) {
	if l == nil {
		return
	}
	for _, path := range l.config.Files {
		tasks["the tail of "+path] = func(ctx context.Context) { l.FollowFile(ctx, path) }
	}
	if l.config.Listen != "" {
		tasks["the broker log listener"] = func(ctx context.Context) { l.Listen(ctx, l.config.Listen) }
	}
}

var _ = declare("the broker log check", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.brokerLog == nil {
		return nil
	}
	since := time.Now()
	take := func(context.Context) {
		s.brokerLog.check(s.View(), since)
		since = time.Now()
	}
	return &schedule.Measurement{Every: schedule.Fixed(logCheckInterval), IsDelayed: true, Take: take}
})

// logStatusInterval is how often the status from the broker's log is published. It is far below a broker's session timeout.
const logStatusInterval = time.Second

var _ = declare("the broker log status", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.brokerLog == nil {
		return nil
	}
	published := -1
	take := func(context.Context) {
		notices := s.brokerLog.Notices()
		if notices == published {
			return
		}
		published = notices
		status := s.brokerLog.Status()
		if s.node == kafka.NoNode { // the lines may be from any broker
			status = readings.Log{RefusedWrites: status.RefusedWrites}
		}
		s.readings.Update(s.node, func(n *readings.Node) { n.Log = &status })
	}
	return &schedule.Measurement{Every: schedule.Fixed(logStatusInterval), IsDelayed: true, Take: take}
})

// digestInterval is half of the time in which a line comes to recur.
const digestInterval = 5 * time.Second

var _ = declare("the broker log digest", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.brokerLog == nil {
		return nil
	}
	take := func(context.Context) {
		digest := s.brokerLog.Log.Templates.Unusual(time.Now().UnixMilli())
		s.readings.Update(s.node, func(n *readings.Node) { n.Digest = digest })
	}
	return &schedule.Measurement{Every: schedule.Fixed(digestInterval), IsDelayed: true, Take: take}
})

// check notices when the local coordinator has rebalanced a group since the given time, and the log shows nothing of it. That
// reveals a changed log level or appender, and messages that have changed beyond recognition.
func (l *brokerLog) check(v *pipeline.View, since time.Time) {
	if l.LastLine().After(since.Add(-logCheckInterval)) {
		l.unlogged.Store(0)
		return
	}
	for r := range v.NewestRebalances() {
		if r.StartedAt < since.UnixMilli() {
			continue
		}
		if g, exists := v.Group(r.Group); exists && g.Coordinator == v.NodeID {
			l.unlogged.Add(1)
			return
		}
	}
}

func (l *brokerLog) warnings() (all []api.Reason) {
	if l == nil {
		return nil
	}
	problems := l.Problems()
	if problems == nil && l.unlogged.Load() > maxUnlogged {
		problems = []string{"the broker's log has no recognizable line about the latest rebalances on this broker"}
	}
	for _, problem := range problems {
		all = append(all, api.Reason{
			What: problem + ", so explanations lack its evidence",
			Do:   "check the broker-log settings and the broker's log levels; after a Kafka upgrade, upgrade kraftside too (see kraftside help broker-log)",
		})
	}
	return all
}
