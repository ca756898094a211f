package admin

import (
	"context"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
)

// ports tracks the Admin API endpoint's dedicated ports, each of which represents one broker.
type ports struct {
	mu   sync.Mutex
	open map[kafka.NodeID]int32
}

// of returns the port to advertise for a broker: its dedicated port, or the main port if the broker has none. If
// dedicated ports are disabled, it returns local, the port that the client connected to.
func (p *ports) of(id kafka.NodeID, local, main int32) int32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil {
		return local
	}
	if port, ok := p.open[id]; ok {
		return port
	}
	return main
}

func (p *ports) set(id kafka.NodeID, port int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open[id] = port
}

// has reports whether the broker has its own port.
func (p *ports) has(id kafka.NodeID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, ok := p.open[id]
	return ok
}

// brokerScanInterval is how often the server checks for brokers that have no dedicated port yet.
const brokerScanInterval = time.Second

// listenForBrokers opens a port for each registered broker, on the same host as the main listener. It keeps retrying
// ports that are in use.
func (s *Server) listenForBrokers(ctx context.Context, near net.Addr) {
	host, _, err := net.SplitHostPort(near.String())
	if err != nil {
		return // not a TCP listener, so there is no port that a client could use
	}
	s.ports.mu.Lock()
	s.ports.open = map[kafka.NodeID]int32{}
	s.ports.mu.Unlock()
	warned := map[kafka.NodeID]bool{}
	for {
		for b := range s.o.View().Image.Cluster().Brokers() {
			if s.ports.has(b.ID) {
				continue
			}
			if err := s.listenFor(ctx, host, b.ID); err != nil && !warned[b.ID] {
				warned[b.ID] = true
				s.o.Log.Warn("Admin API endpoint: cannot open a dedicated port for a broker",
					"broker", b.ID, "error", err, "again.in", brokerScanInterval)
			}
		}
		if pause.For(ctx, brokerScanInterval) != nil {
			return
		}
	}
}

func (s *Server) listenFor(ctx context.Context, host string, id kafka.NodeID) error {
	port := s.o.FirstPort + int(id)
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	s.ports.set(id, int32(port))
	s.running.Go(func() {
		if err := s.accept(ctx, l, id); err != nil {
			s.o.Log.Warn("Admin API endpoint: cannot accept connections", "broker", id, "error", err)
		}
	})
	return nil
}
