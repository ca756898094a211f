package traffic

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// This file stores the baselines, and copies them to a peer that has lost its store.

const (
	rowPrefix = "traffic/"
	// saveInterval is how often the row of a topic is stored. A crash loses that much of what was learned.
	saveInterval = hour
	// pageTopics limits a Page to about 1 MiB.
	pageTopics = 2000
)

// Save calls put for each row that is due, or for all of them. A nil value deletes the row. r may be nil.
func (r *Registry) Save(all bool, now int64, put func(key string, value []byte)) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range r.deleted {
		put(rowPrefix+name, nil)
	}
	r.deleted = nil
	for name, t := range r.topics {
		if t.saveAt == 0 { // topic IDs are random, which spreads the rows over the interval
			t.saveAt = now + int64(binary.BigEndian.Uint32(t.ID[12:]))%saveInterval
		}
		if (all || t.saveAt <= now) && t.Baseline.WatchedSince != 0 {
			put(rowPrefix+name, rowvalue.Encode(&t.row))
			t.saveAt = now + saveInterval
		}
	}
}

// Restore adds the topic of a store row, and ignores other rows. It reports false for a row of its own that it cannot read. r may
// be nil.
func (r *Registry) Restore(key string, value []byte) bool {
	name, isOwn := strings.CutPrefix(key, rowPrefix)
	return r == nil || !isOwn || r.adopt(name, value)
}

// adopt replaces a topic's baseline with one that has been learned for longer.
func (r *Registry) adopt(name string, value []byte) (isValid bool) {
	var decoded row
	if rowvalue.Decode(value, &decoded) != nil || !decoded.Baseline.IsValid() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch own := r.topics[name]; {
	case own == nil && len(r.topics) < maxTopics:
		r.topics[name] = &topic{row: decoded}
	case own != nil && (own.Baseline.WatchedSince == 0 || decoded.Baseline.WatchedSince < own.Baseline.WatchedSince):
		r.partitions -= len(own.ends)
		*own = topic{row: decoded}
	}
	return true
}

// WatchedSince returns the time of the oldest reading of any topic, or now if there is none.
func (r *Registry) WatchedSince(now int64) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.topics {
		if t.Baseline.WatchedSince != 0 {
			now = min(now, t.Baseline.WatchedSince)
		}
	}
	return now
}

// Page holds the rows of some topics, by name. Next is the last name if more follow. Sidecars exchange it as CBOR.
type Page struct {
	Rows map[string][]byte `cbor:"1,keyasint,omitempty"`
	Next string            `cbor:"2,keyasint,omitempty"`
}

// Page returns the first topics after a name that have been watched since before a time.
func (r *Registry) Page(after string, before int64) Page {
	r.mu.Lock()
	defer r.mu.Unlock()
	var names []string
	for name, t := range r.topics {
		if since := t.Baseline.WatchedSince; name > after && since != 0 && since < before {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	p := Page{Rows: make(map[string][]byte)}
	if len(names) > pageTopics {
		names = names[:pageTopics]
		p.Next = names[pageTopics-1]
	}
	for _, name := range names {
		p.Rows[name] = rowvalue.Encode(&r.topics[name].row)
	}
	return p
}

// Adopt takes a peer's baselines where they have been learned for longer.
func (r *Registry) Adopt(p Page) {
	for name, value := range p.Rows {
		r.adopt(name, value) // a row that is not valid is learned again
	}
}
