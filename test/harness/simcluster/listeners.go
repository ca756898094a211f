package simcluster

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"slices"
	"time"
)

// This file replays what each advertised address does with a connection.

// serverAt returns the broker or the controller that has an address.
func (r *Recording) serverAt(address string) (id int32, exists bool) {
	if address == Controller {
		return controllerID, true
	}
	if id, exists = r.brokers[address]; !exists {
		id, exists = r.listeners[address]
	}
	return id, exists
}

// listener returns the state of one of the server's addresses. Without readings, a running broker always responds.
func (b *broker) listener(address string) Listener {
	l, isRecorded := get[Listener](b, Listeners, address)
	if !isRecorded {
		l.Reaction = Responds
	}
	if l.Reaction == Responds && !b.isUp() { // the polls and the probes notice a restart up to a second apart
		l.Reaction = Refuses
	}
	return l
}

// address returns the address that the recorder polled.
func (b *broker) address() string {
	if b.isController() && b.HasReadings() {
		return b.names[Subject{API: Listeners, Broker: b.id}][0]
	}
	for address, id := range b.brokers {
		if id == b.id {
			return address
		}
	}
	return Controller
}

// ExpiresBy reports whether the listener has a certificate that is no longer valid at the given time.
func (l Listener) ExpiresBy(at time.Time) bool { return !l.NotAfter.IsZero() && l.NotAfter.Before(at) }

// secure puts TLS on the server's end of a pipe. The certificate is self-signed, and has the recorded validity.
func (n *Network) secure(id int32, address string, server net.Conn) net.Conn {
	certificate := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		l := n.awaitReaction(id, address)
		if l.Reaction != Responds {
			server.Close()
			return nil, net.ErrClosed
		}
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: l.NotBefore, NotAfter: l.NotAfter}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
	}
	config := &tls.Config{GetCertificate: certificate, SessionTicketsDisabled: true, CurvePreferences: []tls.CurveID{tls.X25519}}
	return tls.Server(n.withReceiveBuffer(server), config)
}

// withReceiveBuffer reads ahead from a pipe, as a socket does. Both ends of a TLS handshake write at the same time, so they would
// deadlock on a bare pipe.
func (n *Network) withReceiveBuffer(conn net.Conn) net.Conn {
	segments := make(chan []byte, 64)
	n.serving.Go(func() {
		defer close(segments)
		segment := make([]byte, 4096)
		for size, err := conn.Read(segment); err == nil; size, err = conn.Read(segment) {
			segments <- slices.Clone(segment[:size])
		}
	})
	return &bufferedConn{Conn: conn, segments: segments}
}

type bufferedConn struct {
	net.Conn
	segments <-chan []byte
	unread   []byte
}

func (c *bufferedConn) Read(b []byte) (int, error) {
	for len(c.unread) == 0 {
		segment, isOpen := <-c.segments
		if !isOpen {
			return 0, io.EOF
		}
		c.unread = segment
	}
	size := copy(b, c.unread)
	c.unread = c.unread[size:]
	return size, nil
}
