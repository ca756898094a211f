package tokentls

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// serve starts a server that reports whether it accepts the client.
func serve(t *testing.T, keys Keys) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, keys.Accept(r.TLS)) })}
	go func() { _ = Serve(server, l, func() Keys { return keys }) }() // the error only reports that the server was closed
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	return l.Addr().String()
}

// get returns the response body, or the error. secure may be nil.
func get(url string, secure func(context.Context, net.Conn) (net.Conn, error)) (string, error) {
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := net.Dial(network, address)
		if err != nil || secure == nil {
			return conn, err
		}
		return secure(ctx, conn)
	}}
	response, err := (&http.Client{Transport: transport}).Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func TestSamePort(t *testing.T) {
	address := serve(t, Keys{NewKey("first"), NewKey("second")})
	silent, err := net.Dial("tcp", address)
	require.NoError(t, err)
	defer silent.Close()

	for _, token := range []string{"first", "second"} {
		accepted, err := get("http://"+address, NewKey(token).Client)
		require.NoError(t, err)
		require.Equal(t, "true", accepted)
	}
	accepted, err := get("http://"+address, nil)
	require.NoError(t, err)
	require.Equal(t, "false", accepted)
	_, err = get("http://"+address, NewKey("third").Client)
	require.ErrorIs(t, err, ErrOtherToken)
	_, err = get("https://"+address, nil)
	require.ErrorIs(t, err, http.ErrSchemeMismatch)
}

// The server name is visible on the network, and the certificate is not secret either.
func TestPublicPartsDoNotSuffice(t *testing.T) {
	genuine, err := derive("secret")
	require.NoError(t, err)
	guess, err := derive("guess")
	require.NoError(t, err)
	copied := tls.Certificate{Certificate: genuine.certificate.Certificate, PrivateKey: guess.certificate.PrivateKey}
	for name, certificate := range map[string]tls.Certificate{"another certificate": guess.certificate, "another private key": copied} {
		forged := &identity{name: genuine.name, public: genuine.public, certificate: certificate}
		impostor := &Key{identity: func() (*identity, error) { return forged, nil }}
		_, err := get("http://"+serve(t, Keys{NewKey("secret")}), impostor.Client)
		require.Error(t, err, "a client with %s", name)

		conn, err := net.Dial("tcp", serve(t, Keys{impostor}))
		require.NoError(t, err)
		_, err = NewKey("secret").Client(t.Context(), conn)
		require.Error(t, err, "a server with %s", name)
	}
}
