package signals

import (
	"maps"
	"sort"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
)

// keptFor is the length of the history.
const keptFor = 6 * hour

// past is the part of a series that is stored.
type past struct {
	// Minutes ends with the current minute.
	Minutes []minuteMean `cbor:"1,keyasint,omitempty"`
	// Normal holds the means of the last minutes without an abnormal measurement, so a fault does not move the usual value.
	Normal []float64 `cbor:"2,keyasint,omitempty"`
}

// minuteMean is the mean of a signal in one minute, which is counted from 1970.
type minuteMean struct {
	_      struct{} `cbor:",toarray"`
	Number uint32
	Mean   float32
}

func (m minuteMean) start() int64 { return int64(m.Number) * minute }

// lastMinute returns the start of the latest minute, or 0.
func (p *past) lastMinute() int64 {
	if len(p.Minutes) == 0 {
		return 0
	}
	return p.Minutes[len(p.Minutes)-1].start()
}

func (p *past) beginMinute(start int64) {
	p.Minutes = append(p.between(start-keptFor+1, start), minuteMean{Number: uint32(start / minute)})
}

// between returns the minutes that start in a period, inclusive.
func (p *past) between(from, until int64) []minuteMean {
	search := func(at int64) int {
		return sort.Search(len(p.Minutes), func(i int) bool { return p.Minutes[i].start() >= at })
	}
	first := search(from)
	return p.Minutes[first:max(first, search(until+1))]
}

func (p *past) isValid() bool {
	for i, m := range p.Minutes {
		if v := (Value{Value: float64(m.Mean)}); !v.isValid() || i > 0 && m.Number <= p.Minutes[i-1].Number {
			return false
		}
	}
	for _, mean := range p.Normal {
		if v := (Value{Value: mean}); !v.isValid() {
			return false
		}
	}
	return len(p.Minutes) <= keptFor/minute && len(p.Normal) <= normalMinutes
}

// These are the prefixes of the store's rows, of which each subject has one.
const (
	brokerRow = "signals/broker/"
	topicRow  = "signals/topic/"
	// saveInterval is how much of the history a crash can lose.
	saveInterval = 10 * minute
)

// Save calls put for each row that is due, or for all of them. A nil value deletes the row.
func (b *Board) Save(all bool, now int64, put func(key string, value []byte)) {
	maps.DeleteFunc(b.topics, func(name string, of *subjectSeries) bool {
		isExpired := now-of.lastMinute() > keptFor
		if isExpired {
			b.deleted = append(b.deleted, topicRow+name)
		}
		return isExpired
	})
	for _, key := range b.deleted {
		put(key, nil)
	}
	b.deleted = nil
	save := func(key string, of *subjectSeries) {
		if !all && of.lastMinute()-of.savedMinute < saveInterval {
			return
		}
		row := make(map[Kind]past)
		for i := range of.series {
			if p := of.series[i].past; len(p.Minutes) > 0 {
				row[Definitions[i].Kind] = p
			}
		}
		put(key, rowvalue.Encode(row))
		of.savedMinute = of.lastMinute()
	}
	for id, of := range b.brokers {
		save(brokerRow+strconv.Itoa(int(id)), of)
	}
	for name, of := range b.topics {
		save(topicRow+name, of)
	}
}

// Restore adds the subject of a store row, unless that has been measured already, and ignores other rows. It reports false for a row of
// its own that it cannot use.
func (b *Board) Restore(key string, value []byte) bool {
	var of *subjectSeries
	if name, isTopic := strings.CutPrefix(key, topicRow); isTopic {
		of = b.topic(name, 0)
	} else if text, isBroker := strings.CutPrefix(key, brokerRow); !isBroker {
		return true
	} else if id, err := strconv.ParseUint(text, 10, 31); err == nil {
		of = b.broker(kafka.NodeID(id))
	}
	var row map[Kind]past
	if of == nil || rowvalue.Decode(value, &row) != nil {
		return false
	}
	for i := range of.series {
		if p := row[Definitions[i].Kind]; p.isValid() && len(of.series[i].Minutes) == 0 {
			of.series[i].past = p
		}
	}
	of.savedMinute = of.lastMinute()
	return true
}
