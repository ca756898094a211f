package signals

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxTopics limits the topics that have series. A further one replaces a topic that has not been measured for topicIdle.
	maxTopics = 100
	topicIdle = 15 * minute
)

// Board holds the series of all brokers, and of the busiest topics. The zero value is empty. It is not safe for concurrent use.
type Board struct {
	brokers map[kafka.NodeID]*subjectSeries
	topics  map[string]*subjectSeries
	deleted []string // the rows that Save must delete
}

// subjectSeries holds one series per Definition.
type subjectSeries struct {
	series      []series
	savedMinute int64
	// lastReadings holds Reading.At of a broker's last readings.
	lastReadings [numOrigins]int64
	// parts holds a topic's last value of each signal on each broker.
	parts []part
}

type part struct {
	broker kafka.NodeID
	index  int // in Definitions
	at     int64
	value  float64
}

func (of *subjectSeries) lastMinute() (last int64) {
	for i := range of.series {
		last = max(last, of.series[i].lastMinute())
	}
	return last
}

// current returns the series with the given index, or nil unless it has a current measurement. of may be nil.
func (of *subjectSeries) current(index int, now int64) *series {
	if of != nil && of.series[index].recent != nil && now-of.series[index].at <= MaxAge {
		return &of.series[index]
	}
	return nil
}

func indexOf(kind Kind) int {
	return slices.IndexFunc(Definitions, func(d Definition) bool { return d.Kind == kind })
}

func (b *Board) broker(id kafka.NodeID) *subjectSeries {
	if b.brokers == nil {
		b.brokers = make(map[kafka.NodeID]*subjectSeries)
	}
	if b.brokers[id] == nil {
		b.brokers[id] = &subjectSeries{series: make([]series, len(Definitions))}
	}
	return b.brokers[id]
}

// topic returns nil if there is no room for another topic.
func (b *Board) topic(name string, now int64) *subjectSeries {
	if of := b.topics[name]; of != nil {
		return of
	}
	for other, of := range b.topics {
		if len(b.topics) == maxTopics && now-of.lastMinute() > topicIdle {
			delete(b.topics, other)
			b.deleted = append(b.deleted, topicRow+other)
		}
	}
	if len(b.topics) == maxTopics {
		return nil
	}
	if b.topics == nil {
		b.topics = make(map[string]*subjectSeries)
	}
	of := &subjectSeries{series: make([]series, len(Definitions))}
	b.topics[strings.Clone(name)] = of
	return of
}

// Retain drops the brokers that no longer exist.
func (b *Board) Retain(exists func(kafka.NodeID) bool) {
	for id := range b.brokers {
		if !exists(id) {
			delete(b.brokers, id)
			b.deleted = append(b.deleted, brokerRow+strconv.Itoa(int(id)))
		}
	}
}

// Add takes the readings that a broker's observer has published, oldest first. at is the time of the last one on this process's clock.
// It ignores repeated readings, and unknown or invalid values.
func (b *Board) Add(id kafka.NodeID, readings []Reading, at int64) {
	for i := range readings {
		r, of := &readings[i], b.broker(id)
		if r.Origin >= numOrigins {
			continue
		}
		// An older reading is new only if the observer's clock was set back.
		if last := of.lastReadings[r.Origin]; r.At > last || r.At < last-MaxAge {
			of.lastReadings[r.Origin] = r.At
			b.add(id, r, at-max(0, readings[len(readings)-1].At-r.At))
		}
	}
}

func (b *Board) add(id kafka.NodeID, r *Reading, at int64) {
	for i := range Definitions {
		d, s := &Definitions[i], &b.brokers[id].series[i]
		if d.Origin != r.Origin {
			continue
		}
		n := slices.IndexFunc(r.Values, func(v Value) bool { return v.Kind == d.Kind && v.Topic == "" && v.isValid() })
		switch {
		case d.Kind == FollowerLag:
			b.addFollowerLag(id, at)
		case n >= 0:
			s.add(d, at, r.Values[n])
		case d.Origin == Host: // the others are measured only if something was written
			s.interrupt()
		}
	}
	for _, v := range r.Values {
		if index := indexOf(v.Kind); v.Topic != "" && index >= 0 && v.isValid() {
			b.topic(v.Topic, at).addPart(part{id, index, at, v.Value})
		}
	}
}

// addFollowerLag derives a broker's lag as a follower from the leaders' delays. It is 0 while no leader is known to wait for the broker.
func (b *Board) addFollowerLag(id kafka.NodeID, at int64) {
	lag, isMeasured := Value{Kind: FollowerLag}, false
	delays := indexOf(ReplicationDelay)
	for leader, of := range b.brokers {
		s := of.current(delays, at)
		if s == nil || leader == id {
			continue
		}
		isMeasured = true
		if f := s.followers(); f != nil && slices.Contains(f.Awaited, id) {
			lag.Value = max(lag.Value, s.recent[len(s.recent)-1].Value.Value)
		}
	}
	if index := indexOf(FollowerLag); isMeasured {
		b.brokers[id].series[index].add(&Definitions[index], at, lag)
	}
}

// addPart combines a topic's value on one broker with its current values on the others. of may be nil.
func (of *subjectSeries) addPart(p part) {
	if of == nil {
		return
	}
	of.parts = slices.DeleteFunc(of.parts, func(old part) bool {
		return old.index == p.index && old.broker == p.broker || p.at-old.at > window
	})
	of.parts = append(of.parts, p)
	d := &Definitions[p.index]
	whole := Value{Kind: d.Kind}
	for _, one := range of.parts {
		switch {
		case one.index != p.index:
		case d.IsAdditive():
			whole.Value += one.value
		default:
			whole.Value = max(whole.Value, one.value)
		}
	}
	of.series[p.index].add(d, p.at, whole)
}
