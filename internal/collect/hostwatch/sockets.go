package hostwatch

import (
	"net/netip"
	"time"

	"github.com/kraftside/kraftside/internal/facts/signals"
)

// maxSockets limits the memory to about 3 MB. Further connections are counted, but have no address and no packets.
const maxSockets = 50_000

// socket is a TCP socket of the network namespace.
type socket struct {
	local       netip.AddrPort
	remote      netip.Addr
	isListening bool
	cookie      uint32
	// packets counts the received segments that had data. Each request takes at least one, unless the client pipelines small ones.
	packets uint32
}

// sockets measures the connections to a broker's listeners.
type sockets struct {
	packets   map[uint32]uint32 // by cookie, as of scannedAt
	scannedAt time.Time
	scans     paced
}

// tally sums a signal, in total and by client address.
type tally struct {
	total     float64
	byAddress map[netip.Addr]float64
}

func (t *tally) add(address netip.Addr, value float64) {
	t.total += value
	t.byAddress[address] += value
}

func (t *tally) value(kind signals.Kind, scale float64) signals.Value {
	var top netip.Addr
	for address, value := range t.byAddress {
		if highest := t.byAddress[top]; value > highest || value == highest && value > 0 && address.Less(top) {
			top = address
		}
	}
	v := signals.Value{Kind: kind, Value: t.total * scale}
	if top.IsValid() {
		v.Source, v.SourceValue = top.String(), t.byAddress[top]*scale
	}
	return v
}

func (s *sockets) read(of listeners, now time.Time) []signals.Value {
	if len(of.bound) == 0 {
		return nil
	}
	return s.scans.read(now, func() []signals.Value { return s.scan(of, now) })
}

// scan returns nothing unless the broker listens in this network namespace. The packets are a lower bound, because a connection that
// has been closed since the last scan no longer counts.
func (s *sockets) scan(of listeners, now time.Time) []signals.Value {
	connections, packets := tally{byAddress: make(map[netip.Addr]float64)}, tally{byAddress: make(map[netip.Addr]float64)}
	before, elapsed, isListening := s.packets, now.Sub(s.scannedAt), false
	s.packets, s.scannedAt = make(map[uint32]uint32, len(before)), now
	err := eachSocket(func(one socket) {
		switch {
		case !of.has(one.local):
		case one.isListening:
			isListening = true
		case len(s.packets) >= maxSockets:
			connections.total++
		default:
			connections.add(one.remote, 1)
			s.packets[one.cookie] = one.packets
			if old, isKnown := before[one.cookie]; isKnown || len(before) < maxSockets { // otherwise it may not be new
				packets.add(one.remote, float64(one.packets-old))
			}
		}
	})
	if err != nil || !isListening {
		s.packets = nil
		return nil
	}
	values := []signals.Value{connections.value(signals.Connections, 1)}
	values[0].Limit = of.maxConnections
	if before != nil && elapsed > 0 {
		values = append(values, packets.value(signals.InboundPackets, 1/elapsed.Seconds()))
	}
	return values
}
