package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/trafficwatch"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// lookahead is how long before its recorded arrival a lookup result is available, in milliseconds. A replay's polling
// rounds are out of phase with the recorded rounds, so it may request a lookup slightly earlier.
const lookahead = 2 * roundInterval

// brokers stands in for the recorded cluster's brokers. It never invents a result: a request that was not recorded gets
// no response, which a lag.Source permits. Only answer and latest may be called concurrently.
type brokers struct {
	now int64
	// pending holds the responses that have not arrived yet. upcoming is the suffix that is beyond the lookahead.
	pending, upcoming []recording.Response

	// mu guards the writes to ends against latest, which also runs during advance.
	mu     sync.Mutex
	ends   map[lag.Partition]sample
	found  map[lookupKey]lag.Found
	shares map[string]share
}

type sample struct {
	lag.End
	at int64 // when the response arrived
}

type share struct {
	offsets []lag.ShareOffset
	problem string
}

// lookupKey holds the fields of a lag.Lookup that determine its result.
type lookupKey struct {
	lag.Partition
	offset int64
	stuck  bool
}

func keyOf(l *lag.Lookup) lookupKey { return lookupKey{l.Partition, l.Offset, l.Stuck} }

func newBrokers(responses []recording.Response) *brokers {
	return &brokers{
		pending: responses, upcoming: responses,
		ends: make(map[lag.Partition]sample), found: make(map[lookupKey]lag.Found), shares: make(map[string]share),
	}
}

// advance takes in the responses that have arrived by now, and passes those that the lag tracker does not poll for to p.
func (b *brokers) advance(now int64, p *pipeline.Pipeline) (err error) {
	b.now = now
	for ; err == nil && len(b.upcoming) > 0 && b.upcoming[0].At <= now+lookahead; b.upcoming = b.upcoming[1:] {
		if r := &b.upcoming[0]; r.Kind == recording.Lag && r.Request != nil {
			err = b.takeLookups(r)
		}
	}
	for ; err == nil && len(b.pending) > 0 && b.pending[0].At <= now; b.pending = b.pending[1:] {
		err = b.take(&b.pending[0], p)
	}
	return err
}

func (b *brokers) takeLookups(r *recording.Response) error {
	var lookups []lag.Lookup
	var a lag.Answer
	err := errors.Join(json.Unmarshal(r.Request, &lookups), json.Unmarshal(r.Body, &a))
	for _, f := range a.Found {
		for i := range lookups {
			if lookups[i].Partition == f.Partition {
				b.found[keyOf(&lookups[i])] = f
			}
		}
	}
	return err
}

func (b *brokers) take(r *recording.Response, p *pipeline.Pipeline) error {
	switch r.Kind {
	case recording.Lag:
		return decode(r, func(a lag.Answer) {
			b.mu.Lock()
			defer b.mu.Unlock()
			for _, e := range a.Ends {
				b.ends[e.Partition] = sample{e, r.At}
			}
		})
	case recording.ShareOffsets:
		return decode(r, func(offsets []lag.ShareOffset) { b.shares[r.Group] = share{offsets, r.Error} })
	case recording.Configs:
		return decode(r, func(configs []brokerconfig.Config) {
			// Other processes may now own the recorded addresses.
			hasAddress := func(c brokerconfig.Config) bool { return strings.HasSuffix(c.Name, "listeners") }
			p.BrokerTold(r.Broker, slices.DeleteFunc(configs, hasAddress))
		})
	case recording.Rebalancing:
		return decode(r, func(groups map[string]*pipeline.Rebalancing) { p.CoordinatorTold(r.Broker, groups) })
	case recording.Signals:
		return decode(r, func(reading signals.Reading) { p.View().Readings.Publish(r.Broker, reading) })
	case recording.Disks:
		return decode(r, func(disks *readings.Disks) {
			p.View().Readings.Update(r.Broker, func(n *readings.Node) { n.Disks = disks })
		})
	case recording.Traffic:
		return decode(r, func(byLeader map[kafka.NodeID]*traffic.Watermarks) { addTraffic(p.View(), byLeader, r.At) })
	}
	return fmt.Errorf("unknown kind %q", r.Kind)
}

func addTraffic(v *pipeline.View, byLeader map[kafka.NodeID]*traffic.Watermarks, at int64) {
	for leader, read := range byLeader {
		v.Traffic.Add(v.Image.Topics(), leader, read, at)
	}
	v.Traffic.EndRound(trafficwatch.RoundOf(v, nil, at, recording.TrafficInterval))
}

// decode passes the body of r to use, unless it is invalid.
func decode[T any](r *recording.Response, use func(T)) error {
	var body T
	err := json.Unmarshal(r.Body, &body)
	if err == nil {
		use(body)
	}
	return err
}

// latest returns the most recent sample of a partition's offsets.
func (b *brokers) latest(p lag.Partition) (sample, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s, ok := b.ends[p]
	return s, ok
}

// answer implements lag.Source.
func (b *brokers) answer(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	a := new(lag.Answer)
	for _, p := range q.Ends {
		if s, ok := b.ends[p]; ok {
			s.Age += b.now - s.at
			a.Ends = append(a.Ends, s.End)
		}
	}
	for i := range q.Lookups {
		if f, ok := b.found[keyOf(&q.Lookups[i])]; ok {
			a.Found = append(a.Found, f)
		}
	}
	return a, nil
}

var errNotRecorded = errors.New("the group's offsets have not been recorded yet")

// shareOffsets implements lag.Options.ShareOffsets.
func (b *brokers) shareOffsets(group string) ([]lag.ShareOffset, error) {
	switch s, ok := b.shares[group]; {
	case !ok:
		return nil, errNotRecorded
	case s.problem != "":
		return nil, errors.New(s.problem)
	default:
		return s.offsets, nil
	}
}
