package kafkaclient

import (
	"context"
	"fmt"
	"net"
	"time"
)

// attemptDelay is the head start that one address of a host gets over the next (RFC 8305).
const attemptDelay = 250 * time.Millisecond

// dialHost connects to the first address of a host that accepts the connection. net.Dialer tries addresses one after
// another, for at least 2 s each, so a few that drop packets use up the timeout. A headless Service has such addresses
// if a NetworkPolicy closes the port on some of its pods.
func dialHost(ctx context.Context, network, address string) (net.Conn, error) {
	return hostDialer{net.DefaultResolver.LookupHost, new(net.Dialer).DialContext}.dial(ctx, network, address)
}

type hostDialer struct {
	lookup  func(ctx context.Context, host string) ([]string, error)
	connect Dialer
}

// dial starts an attempt for each address in turn, without ending the earlier attempts. ctx must have a deadline.
func (d hostDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return d.connect(ctx, network, address)
	}
	ips, err := d.lookup(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Every address gets at least half of the time.
	deadline, _ := ctx.Deadline()
	delay := min(attemptDelay, time.Until(deadline)/time.Duration(2*len(ips)))
	type result struct {
		conn net.Conn
		err  error
	}
	results, next := make(chan result), time.NewTimer(0)
	defer next.Stop()
	var winner net.Conn
	var failures []error
	for started, pending := 0, 0; pending > 0 || winner == nil && started < len(ips); {
		select {
		case <-next.C:
			if winner != nil || started == len(ips) {
				continue
			}
			target := net.JoinHostPort(ips[started], port)
			go func() {
				conn, err := d.connect(ctx, network, target)
				results <- result{conn, err}
			}()
			started, pending = started+1, pending+1
			next.Reset(delay)
		case r := <-results:
			pending--
			switch {
			case r.err != nil:
				failures = append(failures, r.err)
				next.Reset(0)
			case winner == nil:
				winner = r.conn
				cancel()
			default:
				_ = r.conn.Close() // nothing was sent
			}
		}
	}
	switch {
	case winner != nil:
		return winner, nil
	case len(failures) == 1 || host == "localhost":
		return nil, failures[0]
	}
	// The first failure says most: a host that refuses the connection does so before the others time out.
	return nil, fmt.Errorf("none of the %d addresses of %s accepted a connection; the first to fail: %w", len(ips),
		address, failures[0])
}
