package admin

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/loopback"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
	"github.com/kraftside/kraftside/kafka"
)

// conn is a client connection. As on a broker, its requests are handled sequentially. It is not safe for concurrent
// use.
type conn struct {
	*Server
	net.Conn
	broker  kafka.NodeID
	session authn.Session
	in      []byte
	out     *[]byte // the encoded response, between encode and send
}

// serveConn handles requests until the client disconnects or does something for which a broker would close the
// connection. The caller must close nc.
func (s *Server) serveConn(ctx context.Context, nc net.Conn, broker kafka.NodeID) {
	c := &conn{Server: s, Conn: nc, broker: broker}
	var err error
	// A panic only ends this connection. The Guard reports it.
	_ = s.o.Guard.Run(fault.Subject{Component: fault.Request, Name: "an Admin API request"}, func() {
		err = c.handshake(ctx)
		for err == nil && ctx.Err() == nil {
			err = c.serveOne(ctx)
		}
	})
	if err != nil && ctx.Err() == nil && !isNormalClose(err) {
		s.warnLimited("connection closed", "remote", nc.RemoteAddr().String(), "error", err)
	}
}

var errNotTrusted = errors.New("without authentication, only local clients that run as root or as kraftside's user are served; " +
	"use sudo, or set admin.sasl.mechanisms, admin.tls.client-ca-file or admin.allow-anonymous")

// handshake prepares the connection for its first request. It performs the TLS handshake and takes the principal from
// the client certificate.
func (c *conn) handshake(ctx context.Context) error {
	if !c.auth.Required() {
		if c.o.LocalOnly {
			if err := loopback.CheckClient(c.RemoteAddr().String(), c.LocalAddr().String()); err != nil {
				return fmt.Errorf("%w; %w", err, errNotTrusted)
			}
		}
		c.session = *authn.SessionOf(authn.Anonymous)
	}
	config := c.auth.TLSConfig()
	if config == nil {
		return nil
	}
	encrypted := tls.Server(c.Conn, config)
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if err := encrypted.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("TLS handshake: %w", err)
	}
	c.Conn = encrypted
	c.auth.UseCertificate(&c.session, encrypted.ConnectionState())
	return nil
}

// isNormalClose reports whether err is a routine way for a connection to end.
func isNormalClose(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, errIdle)
}

func (c *conn) serveOne(ctx context.Context) error {
	frame, err := c.readFrame()
	if err != nil {
		return err
	}
	h, body, err := parseHeader(frame)
	if err == nil {
		err = c.dispatch(ctx, h, body)
	}
	switch api := kmsg.NameForKey(h.key); {
	case err == nil:
		c.o.OnRequest(api, Answered)
	case errors.Is(err, errRefused):
		c.o.OnRequest(api, Refused)
		c.warnLimited("rejected an unsupported request", "request", h.String(), "remote", c.RemoteAddr().String())
		return nil
	default:
		c.o.OnRequest(api, Ended)
	}
	return err
}

// dispatch handles a request if it is allowed in the connection's current state. An unsupported request gets an error
// response if its response has an error field. Otherwise the connection is closed, as a broker would close it, because
// the client would misparse a response in a version that it did not request.
func (c *conn) dispatch(ctx context.Context, h header, body []byte) error {
	a, known := c.served[h.key]
	switch {
	case h.key == apiVersionsKey && (h.version < a.min || h.version > a.max):
		// The one exception: clients try their newest version first and learn ours from the error (KIP-511).
		c.encode(h, unsupportedApiVersions(a))
		return c.send()
	case !known && !h.refusable(), known && (h.version < a.min || h.version > a.max):
		return fmt.Errorf("%w: %v", errNotServed, h)
	case !precedesLogin(h.key) && !c.session.Valid(c.o.Now()): // a session may expire mid-connection (KIP-368)
		return fmt.Errorf("%w: %v", errNotLoggedIn, h)
	case !known:
		if err := c.process(ctx, h, api{handle: (*call).refuse}, body); err != nil {
			return err
		}
		return errRefused
	}
	if err := c.process(ctx, h, a, body); err != nil {
		return err
	}
	if c.session.Failed() {
		_ = pause.For(ctx, failurePause) // the connection is closed either way
		return fmt.Errorf("%w: %v", errLoginFailed, h)
	}
	return nil
}

// failurePause is the delay before a connection is closed after failed authentication
// (connection.failed.authentication.delay.ms).
const failurePause = 100 * time.Millisecond

var (
	errNotServed = errors.New("unsupported request")
	errMalformed = errors.New("malformed request")
	// errUnanswerable means that the response has no error field, or that the request contains unknown values.
	errUnanswerable  = errors.New("cannot build a response to this request")
	errTooLarge      = errors.New("request too large")
	errIdle          = errors.New("idle timeout")
	errNotLoggedIn   = errors.New("request from an unauthenticated client")
	errAccessUnknown = errors.New("cannot check authorization")
	errLoginFailed   = errors.New("authentication failed")
)

// process handles a request. Until the response is encoded, it holds the request's share of the memory budget for
// in-flight requests (see lane).
func (c *conn) process(ctx context.Context, h header, a api, body []byte) error {
	release, err := c.laneOf(h.key).take(ctx, len(body))
	if err != nil {
		return err
	}
	defer release()
	q := newRequest(h.key)
	q.SetVersion(h.version)
	if body, err = h.skipTags(body, q); err != nil {
		return err
	}
	if err := q.ReadFrom(body); err != nil { // kmsg's error would call the request a response
		return fmt.Errorf("%w: %v: a length field points past the end of the %d-byte body", errMalformed, h, len(body))
	}
	call := c.newCall(ctx, h.version, c.broker, c.LocalAddr(), c.RemoteAddr(), &c.session)
	// A missing record may have revoked a permission or a credential. The connection is closed because authorization
	// errors would make a topic listing look empty.
	if c.auth.Required() && !precedesLogin(h.key) {
		switch {
		case len(call.view.SkippedTypes) > 0:
			return fmt.Errorf("%w, because metadata records of an unknown type were skipped: %v", errAccessUnknown, h)
		case call.view.Image.Provenance().Polled():
			return fmt.Errorf("%w, because polled metadata has no ACLs: %v", errAccessUnknown, h)
		case call.fresh.partial:
			return fmt.Errorf("%w while the metadata log is being replayed: %v", errAccessUnknown, h)
		}
	}
	if err := call.checkAmplification(q); err != nil {
		return fmt.Errorf("%w: %v", err, h)
	}
	response := call.respond(a, q)
	if response == nil {
		return fmt.Errorf("%w: %v", errUnanswerable, h)
	}
	c.encode(h, response)
	// Hold the lane slot until the response fits in the budget for unsent responses. Otherwise another request would
	// take the slot and produce yet another response that has to wait for a slow reader.
	n := min(int64(len(*c.out)), maxPendingBytes)
	if err := c.pending.Acquire(ctx, n); err != nil {
		return err
	}
	defer c.pending.Release(n)
	release()
	return c.send()
}

// encode encodes a response into c.out, a pooled buffer that send releases.
func (c *conn) encode(h header, r kmsg.Response) {
	c.out = c.buffers.Get().(*[]byte)
	b := append((*c.out)[:0], 0, 0, 0, 0)
	b = binary.BigEndian.AppendUint32(b, uint32(h.correlation))
	if r.IsFlexible() && r.Key() != apiVersionsKey { // ApiVersions always uses header v0, which every client can parse
		b = append(b, 0)
	}
	b = r.AppendTo(b)
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	*c.out = b
}

func (c *conn) send() error {
	if err := c.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := c.Write(*c.out)
	c.buffers.Put(c.out)
	c.out = nil
	return err
}

// maxRetainedBytes is the size of the largest request buffer that a connection keeps for reuse.
const maxRetainedBytes = 64 << 10

// readFrame reads one request. The result is valid until the next call.
func (c *conn) readFrame() ([]byte, error) {
	if cap(c.in) > maxRetainedBytes {
		c.in = nil
	}
	var size [4]byte
	if err := c.SetReadDeadline(time.Now().Add(idleTimeout)); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(c, size[:]); err != nil {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, errIdle
		}
		return nil, err
	}
	n := int32(binary.BigEndian.Uint32(size[:]))
	if n < minHeader || n > maxRequestBytes {
		return nil, fmt.Errorf("%w: %d bytes, expected %d to %d", errTooLarge, n, minHeader, maxRequestBytes)
	}
	if err := c.SetReadDeadline(time.Now().Add(readTimeout)); err != nil {
		return nil, err
	}
	c.in = c.in[:0]
	for len(c.in) < int(n) { // allocate only as data arrives
		have := len(c.in)
		c.in = append(c.in, make([]byte, min(int(n)-have, maxRetainedBytes))...)
		if _, err := io.ReadFull(c, c.in[have:]); err != nil {
			return nil, err
		}
	}
	return c.in, nil
}
