package whatif

import (
	"fmt"
	"math"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

// watcher models the leader of a classic group. The leader detects topic changes by comparing its current metadata with
// the metadata that it used for the last assignment. In that older metadata, brokers that were down at the time have no
// rack.
type watcher struct {
	racks bool     // the leader has a client.rack
	seen  []nodeID // brokers known to be up at the last assignment, sorted
	key   string   // cache key, equal for equivalent watchers
}

// metadataMaxAge is the default metadata.max.age.ms, in milliseconds. It bounds the age of the metadata that a classic
// group's leader uses for an assignment.
const metadataMaxAge = 300_000

func (w *walk) watcher() *watcher {
	if !w.g.WatchesRacks() || !w.libraries().Any(clients.RejoinsOnRacks) {
		return &watcher{}
	}
	var seen []nodeID
	assigned := w.g.Classic.StateTimestamp
	for _, u := range w.p.uptimes() {
		if u.from <= assigned-metadataMaxAge && assigned < u.until {
			seen = append(seen, u.broker)
		}
	}
	slices.Sort(seen)
	return &watcher{racks: true, seen: seen, key: fmt.Sprint(seen)}
}

func (w *watcher) saw(broker nodeID) bool {
	_, found := slices.BinarySearch(w.seen, broker)
	return found
}

// uptime is an interval during which a broker was unfenced, in Unix milliseconds.
type uptime struct {
	broker      nodeID
	from, until int64
}

// uptimes returns the intervals during which brokers were unfenced. It scans the metadata history backward, and stops
// at the first gap in that history.
func (c Cluster) uptimes() (list []uptime) {
	if c.History == nil {
		return nil
	}
	at, up := int64(math.MaxInt64), make(map[nodeID]int64) // brokers that are up at that time, and until when
	for b := range c.Image.Cluster().Brokers() {
		if !b.Fenced {
			up[b.ID] = at
		}
	}
	for e := range c.History {
		if at = e.Time; e.Snapshot {
			break
		}
		for i := range e.Changes {
			switch id := e.Changes[i].Broker; e.Changes[i].Kind {
			case delta.BrokerUnfenced, delta.BrokerRegistered:
				list = append(list, uptime{id, at, up[id]})
				delete(up, id)
			case delta.BrokerFenced:
				up[id] = at
			}
		}
	}
	for id, until := range up {
		list = append(list, uptime{id, at, until})
	}
	return list
}
