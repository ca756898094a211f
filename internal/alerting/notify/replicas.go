package notify

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
)

// maxReplicas limits the addresses of one host name that receive each post.
const maxReplicas = 16

// replicaID identifies the server at one address of a URL's host, or the URL itself if the address is zero. It is a hash, because
// it is stored, and the URL is a secret.
func replicaID(u *url.URL, address netip.Addr) string {
	sum := sha256.Sum256(fmt.Append(nil, u.Host, u.Path, address))
	return hex.EncodeToString(sum[:8])
}

// partialError means that some of the replicas behind one URL accepted a post, and others did not.
type partialError struct {
	failed, total int
	cause         error
}

func (e *partialError) Error() string {
	return fmt.Sprintf("%d of the host name's %d addresses failed: %v", e.failed, e.total, e.cause)
}

// accepted reports whether the result of a post means that at least one server accepted it.
func accepted(result error) bool { return result == nil || errors.As(result, new(*partialError)) }

// postToReplicas calls post concurrently for every address of the URL's host, with a transport that connects to that
// address. Alertmanager replicas do not share alerts, so a replica that misses a resolution notifies again, and a
// headless Kubernetes Service has one address per replica.
func (r *receiver) postToReplicas(
	ctx context.Context, u *url.URL, transport *http.Transport, post func(http.RoundTripper, netip.Addr) error,
) error {
	if proxy, _ := transport.Proxy(&http.Request{URL: u}); proxy != nil { // the proxy resolves the name
		return post(transport, netip.Addr{})
	}
	lookup, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	addresses, err := r.resolve(lookup, "ip", u.Hostname())
	if err != nil {
		return withoutAddress(err)
	}
	// A dual-stack name lists each replica twice, so the second family is only a fallback.
	var failure error
	for _, family := range byFamily(addresses) {
		results := make([]error, min(len(family), maxReplicas))
		var posts sync.WaitGroup
		for i := range results {
			posts.Go(func() { results[i] = post(pinned(transport, family[i]), family[i]) })
		}
		posts.Wait()
		total := len(results)
		switch failures := slices.DeleteFunc(results, accepted); len(failures) {
		case 0:
			return nil
		case total:
			failure = cmp.Or(failure, failures[0])
		default:
			return &partialError{len(failures), total, failures[0]}
		}
	}
	return failure
}

// byFamily splits addresses by IP version, starting with the version that the resolver prefers. Each list is sorted, so
// that the same replicas are used for every post.
func byFamily(addresses []netip.Addr) (families [][]netip.Addr) {
	for _, a := range addresses {
		a = a.Unmap()
		i := slices.IndexFunc(families, func(f []netip.Addr) bool { return f[0].Is4() == a.Is4() })
		if i < 0 {
			i, families = len(families), append(families, nil)
		}
		if at, listed := slices.BinarySearchFunc(families[i], a, netip.Addr.Compare); !listed {
			families[i] = slices.Insert(families[i], at, a)
		}
	}
	return families
}

// pinned returns a copy of transport that connects to the given address. The Host header and the name in the TLS
// handshake still come from the URL.
func pinned(transport *http.Transport, address netip.Addr) *http.Transport {
	t := transport.Clone()
	t.DialContext = func(ctx context.Context, network, hostPort string) (net.Conn, error) {
		_, port, err := net.SplitHostPort(hostPort)
		if err != nil {
			return nil, err
		}
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(address.String(), port))
	}
	return t
}
