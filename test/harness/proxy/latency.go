package proxy

import (
	"io"
	"net"
	"time"
)

// delayed is a connection whose incoming data arrives late, as over a long link. Data in transit does not hold up what follows.
type delayed struct {
	net.Conn
	arrived *io.PipeReader
}

// Delay adds to the latency until heal is called. Latency must be above zero.
func (p *Proxy) Delay(extra time.Duration) (heal func()) {
	p.extraLatency.Add(int64(extra))
	return func() { p.extraLatency.Add(-int64(extra)) }
}

func (p *Proxy) latency() time.Duration { return p.Latency + time.Duration(p.extraLatency.Load()) }

func withLatency(conn net.Conn, latency func() time.Duration) net.Conn {
	type packet struct {
		data []byte
		due  time.Time
	}
	inTransit := make(chan packet, 1000)
	go func() {
		defer close(inTransit)
		<-time.After(latency()) // the TCP handshake
		for {
			data := make([]byte, 32<<10)
			n, err := conn.Read(data)
			if inTransit <- (packet{data[:n], time.Now().Add(latency())}); err != nil {
				return
			}
		}
	}()
	arrived, deliver := io.Pipe()
	go func() {
		defer deliver.Close()
		for p := range inTransit {
			<-time.After(time.Until(p.due))
			_, _ = deliver.Write(p.data) // it fails once the connection is closed
		}
	}()
	return delayed{conn, arrived}
}

func (c delayed) Read(b []byte) (int, error) { return c.arrived.Read(b) }

func (c delayed) Close() error {
	c.arrived.Close()
	return c.Conn.Close()
}
