package whatif

import (
	"fmt"
	"math"
	"slices"

	"github.com/kraftside/kraftside/delta"
)

// watcher is the leader of a classic group. It compares topics with what it knew when it last
// assigned, and it knew no rack of a broker that was down then.
type watcher struct {
	racks bool     // it has a client.rack
	seen  []nodeID // the brokers that were surely up then, sorted
	key   string   // the same for all that see the same
}

// metadataMaxAge is the default of metadata.max.age.ms. So old may be what a leader assigns by.
const metadataMaxAge = 300_000

func (w *walk) watcher() *watcher {
	if !w.g.WatchesRacks() {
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

// uptime is a time in which a broker was not fenced, in milliseconds since 1970.
type uptime struct {
	broker      nodeID
	from, until int64
}

// uptimes goes back through the history, as far as it has no gap.
func (c Cluster) uptimes() (list []uptime) {
	if c.History == nil {
		return nil
	}
	at, up := int64(math.MaxInt64), make(map[nodeID]int64) // who is up at that time, and until when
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
