package logtail

import (
	"context"
	"net"
	"time"

	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

const (
	// maxDatagrams is how many datagrams are read per second, in bursts. The kernel drops the rest once socketBuffer bytes wait.
	maxDatagrams, burst = 50_000, 100
	socketBuffer        = 1 << 20
	retryInterval       = 5 * time.Second
)

// Listen receives one log entry per datagram until ctx ends. It retries while the address is in use.
func (t *Tail) Listen(ctx context.Context, address string) {
	in := t.newInput("the datagrams to " + address)
	in.isLive = true
	for {
		if err := in.receive(ctx, address); ctx.Err() == nil {
			in.report(err)
		}
		if pause.For(ctx, retryInterval) != nil {
			return
		}
	}
}

func (in *input) receive(ctx context.Context, address string) error {
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	conn := socket.(*net.UDPConn)
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // it ends the read
	_ = conn.SetReadBuffer(socketBuffer)                        // a smaller buffer only drops more
	limiter, buffer := rate.NewLimiter(maxDatagrams, burst), make([]byte, 64<<10)
	for limiter.WaitN(ctx, burst) == nil {
		for range burst {
			in.report(nil)
			n, err := conn.Read(buffer)
			if err != nil {
				return err
			}
			in.ParseDatagram(buffer[:n])
		}
	}
	return nil
}
