package notify

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

// Only Linux has several loopback addresses by default.
func TestEveryAddressReceivesThePost(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	second, err := net.Listen("tcp4", "127.0.0.2:"+port)
	require.NoError(t, err)
	posts := make(chan string, 10)
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		posts <- fmt.Sprint(r.Context().Value(http.LocalAddrContextKey), " ", r.Host)
	})}
	defer server.Close()
	go func() { _ = server.Serve(listener) }() // both end with Close
	go func() { _ = server.Serve(second) }()

	const refused = "cannot reach the receiver: connection refused"
	for addresses, want := range map[string]struct {
		reached []string
		failure string
	}{
		"127.0.0.2 127.0.0.1 127.0.0.2": {reached: []string{"127.0.0.1", "127.0.0.2"}},
		"::1 127.0.0.1":                 {reached: []string{"127.0.0.1"}},
		"127.0.0.1 ::1":                 {reached: []string{"127.0.0.1"}},
		"127.0.0.3 127.0.0.1":           {[]string{"127.0.0.1"}, "1 of the host name's 2 addresses failed: " + refused},
		"127.0.0.3":                     {failure: refused},
	} {
		r := receiver{URL: config.Secret("http://localhost:" + port), alertmanager: true}
		r.resolve = func(context.Context, string, string) (all []netip.Addr, err error) {
			for address := range strings.FieldsSeq(addresses) {
				all = append(all, netip.MustParseAddr(address))
			}
			return all, nil
		}
		result := r.post(t.Context(), nil)[0]
		require.Equal(t, cmp.Or(want.failure, "<nil>"), fmt.Sprint(result), addresses)
		require.Equal(t, want.reached != nil, accepted(result), addresses)
		var got, expected []string
		for len(posts) > 0 {
			got = append(got, <-posts)
		}
		for _, address := range want.reached {
			expected = append(expected, address+":"+port+" localhost:"+port)
		}
		require.ElementsMatch(t, expected, got, addresses)
	}
}
