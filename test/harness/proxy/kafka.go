package proxy

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka starts forwarding to a Kafka server and returns the proxy's address for it. Broker addresses in responses are
// replaced with the proxy's, so that clients do not bypass it. If observe is not nil, it is called for each request.
func (p *Proxy) Kafka(server string, observe func(kmsg.Request)) string {
	address := p.listen("127.0.0.1:0", server, func(client, server net.Conn) {
		// A server responds to a connection's requests in order.
		open := make(chan kmsg.Request, 1000)
		go func() {
			defer client.Close()
			p.relay(client, server, func(message []byte) ([]byte, error) { return p.rewrite(<-open, message) })
		}()
		p.relay(server, client, func(message []byte) ([]byte, error) {
			req, err := decodeRequest(message)
			if err == nil && observe != nil {
				observe(req)
			}
			open <- req
			return message, err
		})
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ports[port(server)] = port(address)
	return address
}

func port(address string) int32 { return int32(netip.MustParseAddrPort(address).Port()) }

// relay passes each message through edit, until a connection or edit fails.
func (p *Proxy) relay(to io.Writer, from io.Reader, edit func([]byte) ([]byte, error)) {
	for {
		message, err := readMessage(from)
		if err != nil {
			return
		}
		if message, err = edit(message); err != nil {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.errs = append(p.errs, err)
			return
		}
		if writeMessage(to, message) != nil {
			return
		}
	}
}

func readMessage(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}
	message := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err := io.ReadFull(r, message)
	return message, err
}

func writeMessage(w io.Writer, message []byte) error {
	_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...))
	return err
}

func decodeRequest(message []byte) (kmsg.Request, error) {
	b := kbin.Reader{Src: message}
	key, version := b.Int16(), b.Int16()
	b.Int32() // correlation id
	b.NullableString()
	req := kmsg.RequestForKey(key)
	if req == nil {
		return nil, fmt.Errorf("request with key %d", key)
	}
	req.SetVersion(version)
	if req.IsFlexible() {
		kmsg.SkipTags(&b)
	}
	if err := errors.Join(b.Complete(), req.ReadFrom(b.Src)); err != nil {
		return nil, fmt.Errorf("read %s version %d: %w", kmsg.NameForKey(key), version, err)
	}
	return req, nil
}

// decodeResponse splits a message into its header and the response to req.
func decodeResponse(req kmsg.Request, message []byte) (head []byte, resp kmsg.Response, err error) {
	resp = req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	b := kbin.Reader{Src: message}
	b.Int32() // correlation id
	// The header of an ApiVersions response never has tags.
	if resp.IsFlexible() && kmsg.Key(req.Key()) != kmsg.ApiVersions {
		kmsg.SkipTags(&b)
	}
	if err := resp.ReadFrom(b.Src); err != nil {
		return nil, nil, fmt.Errorf("read the response to %s: %w", kmsg.NameForKey(req.Key()), err)
	}
	return slices.Clip(message[:len(message)-len(b.Src)]), resp, nil
}

// rewrite changes the broker ports in a response to the proxy's ports.
func (p *Proxy) rewrite(req kmsg.Request, message []byte) ([]byte, error) {
	switch req.(type) {
	case *kmsg.MetadataRequest, *kmsg.DescribeClusterRequest:
	default:
		return message, nil
	}
	head, resp, err := decodeResponse(req, message)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch r := resp.(type) {
	case *kmsg.MetadataResponse:
		for i := range r.Brokers {
			r.Brokers[i].Port = p.ports[r.Brokers[i].Port]
		}
	case *kmsg.DescribeClusterResponse:
		if p.HidesControllers {
			r.ClusterAuthorizedOperations &^= 1 << kmsg.ACLOperationClusterAction
		}
		for i := range r.Brokers {
			r.Brokers[i].Port = p.ports[r.Brokers[i].Port]
		}
	}
	return resp.AppendTo(head), nil
}
