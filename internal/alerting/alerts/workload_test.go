package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// step is the resolution of simulateWorkloads, and the interval at which its sidecar samples lag and evaluates alerts.
	step    = 20 * time.Second
	forever = time.Duration(math.MaxInt64 / 2)
)

// workload is a group that consumes a topic of its own. The zero value is a service that commits at every step.
type workload struct {
	name string
	// produces and capacity return messages per second. The defaults are 1 and 50.
	produces, capacity func(time.Duration) float64
	interval           time.Duration // between commits
	// starts says when a job starts. The job exits once it has caught up or, with stopsToo, when starts returns false.
	starts   func(time.Duration) bool
	stopsToo bool
	// onDemand starts the consumer a step after messages arrive, and stops it after five idle minutes.
	onDemand   bool
	neverJoins bool
	// During an outage, the consumer does not run. With hangs, it runs without progress, and a job gives up after a minute.
	outages    []fault
	hangs      bool
	pagesDaily bool // the outage is a lag that recedes every night, so it may page again on each day
	// slows makes an outage a client bug instead, with which the consumer commits every 80 s, and half of the traffic.
	slows bool
	// hasQuietPartition adds a second partition with a message per step, in which the group always keeps up.
	hasQuietPartition bool
	// From newHabit on, the consumer commits every newInterval.
	newHabit, newInterval time.Duration

	topicID                int
	end, position          float64
	committed, quietEnd    int64
	isRunning              bool
	startedAt, lastBacklog time.Duration
	caughtUp               []time.Duration // the times at which a backlog ended
	warned                 time.Duration   // time with an open incident after day 8, for a healthy workload
	messages               []message
	// habit is the baseline before the latest outage, and changedHabit the first that differed from it. usual is the last baseline.
	habit, changedHabit, usual string
	learnedAt                  time.Duration // when usual last changed
}

// fault is an outage that must page within the deadline.
type fault struct{ from, until, deadline time.Duration }

type message struct {
	at         time.Duration
	ID, Status string
	Group      string
}

func (w *workload) isBroken(t time.Duration) bool {
	return slices.ContainsFunc(w.outages, func(f fault) bool { return f.from <= t && t < f.until })
}

func (w *workload) caughtUpAfter(t time.Duration) time.Duration {
	if i, _ := slices.BinarySearch(w.caughtUp, t); i < len(w.caughtUp) {
		return w.caughtUp[i]
	}
	return forever
}

// advance simulates one step that ends at t, and returns its records.
func (w *workload) advance(t time.Duration) (records []string) {
	rate := func(f func(time.Duration) float64, fallback float64) float64 {
		if f == nil {
			return fallback * step.Seconds()
		}
		return f(t) * step.Seconds()
	}
	hadBacklog, isBroken := int64(w.end) > w.committed, w.isBroken(t) && w.capacity == nil
	w.end += rate(w.produces, 1)
	if w.hasQuietPartition {
		w.quietEnd++
		records = append(records, w.commitIn(1, w.quietEnd))
	}
	runs := true
	interval, capacity := cmp.Or(w.interval, step), rate(w.capacity, 50)
	switch {
	case isBroken && w.slows:
		interval, capacity, isBroken = 4*step, rate(w.produces, 1)/2, false
	case w.newHabit > 0 && t > w.newHabit:
		interval = w.newInterval
	}
	if w.isRunning && !isBroken {
		if w.position = min(w.end, w.position+capacity); t%interval == 0 && int64(w.position) > w.committed {
			records = append(records, w.commit())
		}
		if w.committed == int64(w.end) && hadBacklog {
			w.caughtUp = append(w.caughtUp, t)
		}
	}
	switch {
	case w.onDemand:
		if hadBacklog {
			w.lastBacklog = t
		}
		runs = hadBacklog || w.isRunning && t-w.lastBacklog < 5*time.Minute
	case w.stopsToo:
		runs = w.starts(t)
	case w.starts != nil:
		runs = w.starts(t) || w.isRunning && w.position < w.end && (!isBroken || t-w.startedAt < time.Minute)
	}
	if runs = runs && (w.hangs || !isBroken); runs != w.isRunning {
		if w.isRunning, w.startedAt = runs, t; !w.neverJoins {
			records = append(records, w.membership()...)
		}
	}
	return records
}

// watchBaseline checks whether an outage, or the hour after it, changes the group's baseline.
func (w *workload) watchBaseline(b *api.Baseline, t time.Duration) {
	usual := "unknown"
	if b != nil {
		usual = fmt.Sprint(b.Pattern, " ", b.Members, " ", b.PeriodMs, " ", b.Topics)
		if b.TimeLagMs != nil && *b.TimeLagMs > step.Milliseconds() {
			usual += fmt.Sprint(" behind ", *b.TimeLagMs)
		}
	}
	isAffected := slices.ContainsFunc(w.outages, func(f fault) bool { return f.from <= t && t-hour < f.until })
	switch {
	case !isAffected:
		w.habit = usual
	case usual != w.habit && w.changedHabit == "":
		w.changedHabit = fmt.Sprintf("day %d: from %s to %s", t/day+1, w.habit, usual)
	}
	if usual != w.usual {
		w.usual, w.learnedAt = usual, t
	}
}

func (w *workload) commit() string {
	w.committed = int64(w.position)
	return w.commitIn(0, w.committed)
}

func (w *workload) commitIn(partition int, offset int64) string {
	return fmt.Sprintf(`1 {"group":%q,"topic":%[1]q,"partition":%d} {"offset":%d,"commitTimestamp":%d}`, w.name, partition, offset, time.Now().UnixMilli())
}

// ends returns the log end offset of each partition.
func (w *workload) ends() []int64 {
	if w.hasQuietPartition {
		return []int64{int64(w.end), w.quietEnd}
	}
	return []int64{int64(w.end)}
}

func (w *workload) membership() []string {
	key := fmt.Sprintf(`{"groupId":%q,"memberId":"m"}`, w.name)
	if !w.isRunning {
		return []string{"8 " + key + " null", "5 " + key + " null"}
	}
	partitions := "0"
	if w.hasQuietPartition {
		partitions = "0,1"
	}
	return []string{
		fmt.Sprintf(`5 %s {"clientId":"app","clientHost":"/10.0.0.7","subscribedTopicNames":[%q]}`, key, w.name),
		fmt.Sprintf(`8 %s {"assignedPartitions":[{"topicId":"$%d","partitions":[%s]}]}`, key, w.topicID, partitions),
	}
}

// webhook collects the messages of each workload.
type webhook struct {
	byName map[string]*workload
	start  time.Time
}

func (h webhook) RoundTrip(r *http.Request) (*http.Response, error) {
	m := message{at: time.Since(h.start)}
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
		return nil, err
	}
	h.byName[m.Group].messages = append(h.byName[m.Group].messages, m)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// simulateWorkloads runs the workloads against a real pipeline, lag tracker and notifier with default settings.
func simulateWorkloads(t *testing.T, all []*workload, duration time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		monday := time.Date(2023, time.November, 20, 0, 0, 0, 0, time.UTC)
		<-time.After(time.Until(monday))
		c, byName := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode}), make(map[string]*workload)
		c.Wait(time.Since(c.Now()))
		c.Metadata(
			`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
			`TopicRecord {"name":"__consumer_offsets","topicId":"$1"}`,
			`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		)
		for i, w := range all {
			w.topicID, byName[w.name] = i+2, w
			c.Metadata(fmt.Sprintf(`TopicRecord {"name":%q,"topicId":"$%d"}`, w.name, w.topicID))
			for partition := range w.ends() {
				c.Metadata(fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":[1],"isr":[1],"leader":1}`, w.topicID, partition))
			}
			c.Groups(0, w.commit())
		}
		tracker := lag.New(lag.Options{Pipeline: c.Pipeline, Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			a := new(lag.Answer)
			for _, p := range q.Ends {
				a.Ends = append(a.Ends, lag.End{Partition: p, End: byName[p.Topic].ends()[p.Number]})
			}
			return a, nil
		}})
		settings := &config.Default().Notify
		settings.Webhook.URL, settings.Webhook.MaxPerHour = "http://webhook.test", 6000 // the workloads are independent
		n := notify.New(notify.Options{
			Config: settings, Log: slog.New(slog.DiscardHandler), Count: func(string, string, int) {}, Transport: webhook{byName, monday},
		})
		ctx, cancel := context.WithCancel(t.Context())
		var sending sync.WaitGroup
		defer sending.Wait()
		defer cancel()
		for _, send := range n.Senders() {
			sending.Go(func() { send(ctx) })
		}
		rules := &Rules{
			Config: settings, Started: monday, Sender: n, GroupRules: func() *grouprules.List { return nil },
			Checker: func(v *pipeline.View, now time.Time) *diagnose.Checker {
				return diagnose.NewChecker(v, now, c.AppendOffsets, tracker).WithReuse()
			},
		}
		for now := step; now <= duration; now += step {
			<-time.After(step)
			c.Wait(time.Since(c.Now()))
			var records []string
			for _, w := range all {
				records = append(records, w.advance(now)...)
			}
			c.Groups(0, records...)
			tracker.Round(ctx)
			v := c.View()
			o := rules.Observe(ctx, v, "prod", time.Now())
			n.Update(o.Active, func(a *notify.Alert) notify.Status { return o.Status(ctx, a) })
			for i := 0; now%time.Minute == 0 && i < len(all); i++ {
				all[i].watchBaseline(convert.Baseline(v, all[i].name, time.Now().UnixMilli()), now)
			}
			for _, i := range v.Incidents.AllOpen() {
				if w := byName[i.Group]; now > 8*day && len(w.outages) == 0 {
					w.warned += step
				}
			}
		}
		require.Less(t, time.Since(monday), duration+time.Second)
	})
}
