package kafkaclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	krbclient "github.com/jcmturner/gokrb5/v8/client"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"

	"github.com/kraftside/kraftside/internal/config"
)

// kerberosLogin holds the Kerberos client, and with it the tickets that all connections share.
type kerberosLogin struct {
	mu     sync.Mutex
	client *krbclient.Client // nil before the first authentication
	files  kerberosFiles     // what client was created from
	// failures holds recent errors by service principal, so that one broker without a principal does not affect the
	// others. The key of a failed login is "".
	failures map[string]kerberosFailure
}

type kerberosFailure struct {
	err   error
	until time.Time
}

// kerberosMechanism is the GSSAPI mechanism.
type kerberosMechanism struct{ *Access }

func (kerberosMechanism) Name() string { return string(config.GSSAPI) }

func (m kerberosMechanism) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	host, err := serviceHost(ctx, address)
	if err != nil {
		return nil, nil, err
	}
	type result struct {
		session sasl.Session
		token   []byte
		err     error
	}
	// gokrb5 takes no context. It waits up to 5 s for each KDC and transport.
	done := make(chan result, 1)
	go func() {
		var r result
		r.session, r.token, r.err = m.begin(ctx, host)
		if e, ok := errors.AsType[*kerberosError](r.err); ok && e.tryQualified {
			dns := net.DefaultResolver
			if name := qualifiedName(ctx, host, dns.LookupHost, dns.LookupAddr); name != "" {
				r.session, r.token, r.err = m.begin(ctx, name)
			}
		}
		done <- r
	}()
	select {
	case r := <-done:
		return r.session, r.token, r.err
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
}

// serviceHost returns the host in a server's service principal. Like Java, it looks up the name of an IP address.
func serviceHost(ctx context.Context, address string) (string, error) {
	host, _, err := net.SplitHostPort(address)
	if net.ParseIP(host) != nil {
		if names, _ := net.DefaultResolver.LookupAddr(ctx, host); len(names) > 0 { // otherwise use the address
			host = names[0]
		}
	}
	return strings.ToLower(strings.TrimSuffix(host, ".")), err
}

// qualifiedName returns the fully qualified form of a short host name, or "". Like Java's PrincipalName, it accepts
// only a name that extends host, so that a forged DNS response cannot select an unrelated service.
func qualifiedName(
	ctx context.Context, host string, forward, reverse func(context.Context, string) ([]string, error),
) string {
	addresses, _ := forward(ctx, host) // after a failed lookup, the caller reports its original error
	for _, address := range addresses {
		names, _ := reverse(ctx, address)
		for _, name := range names {
			if name = strings.ToLower(strings.TrimSuffix(name, ".")); strings.HasPrefix(name, host+".") {
				return name
			}
		}
	}
	return ""
}

// begin returns the first GSSAPI token for a server, requesting tickets from the KDC if necessary.
func (m kerberosMechanism) begin(ctx context.Context, host string) (session sasl.Session, token []byte, err error) {
	k, service := m.kerberos, cmp.Or(m.security.SASL.Kerberos.ServiceName, "kafka")
	principal := service + "/" + host
	k.mu.Lock()
	defer k.mu.Unlock()
	defer func() {
		if recover() != nil { // gokrb5 indexes into the KDC's responses without checking their length
			k.discard()
			err = k.fail("", errors.New("the KDC's response is malformed"))
		}
	}()
	if err := ctx.Err(); err != nil {
		return nil, nil, err // the caller stopped waiting
	}
	files, err := m.readKerberosFiles()
	if err != nil {
		return nil, nil, err
	}
	if files != k.files {
		k.discard()
		k.files, k.failures = files, make(map[string]kerberosFailure)
	}
	for _, key := range []string{"", principal} {
		if f := k.failures[key]; time.Now().Before(f.until) {
			return nil, nil, f.err
		}
		delete(k.failures, key)
	}
	if k.client == nil {
		if k.client, err = m.newKerberosClient(files); err != nil {
			return nil, nil, err
		}
	}
	if err := k.client.AffirmLogin(); err != nil {
		return nil, nil, k.fail("", err)
	}
	_, _, err = k.client.GetServiceTicket(principal)
	if err != nil && k.client.Credentials.HasKeytab() && strings.Contains(err.Error(), "error response from KDC") &&
		!strings.Contains(err.Error(), unknownService) {
		// The KDC no longer accepts or renews the ticket-granting ticket, and gokrb5 would keep it until it expires.
		if err = k.client.Login(); err == nil {
			_, _, err = k.client.GetServiceTicket(principal)
		}
	}
	if err == nil {
		auth := kerberos.Auth{Client: k.client, Service: service}
		session, token, err = auth.AsMechanism().Authenticate(ctx, net.JoinHostPort(host, "0"))
	}
	if err != nil {
		return nil, nil, k.fail(principal, err)
	}
	return session, token, nil
}

// fail remembers and returns the error of a request for a service ticket or, if principal is "", of the login.
func (k *kerberosLogin) fail(principal string, cause error) error {
	err := &kerberosError{principal: principal, cause: cause.Error()}
	err.tryQualified = strings.Contains(err.cause, unknownService) && k.client != nil &&
		k.client.Config.LibDefaults.DNSCanonicalizeHostname
	if _, fromKDC, found := strings.Cut(err.cause, "KRB Error: "); found {
		err.cause = fromKDC
	}
	k.failures[principal] = kerberosFailure{err, time.Now().Add(credentialRetry)}
	return err
}

// discard destroys the client, which stops its ticket renewal goroutines. The caller must hold k.mu.
func (k *kerberosLogin) discard() {
	if k.client != nil {
		k.client.Destroy()
		k.client = nil
	}
}

// release discards the client in the background, because a request to the KDC may be in progress.
func (k *kerberosLogin) release() {
	go func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.discard()
	}()
}

// kerberosError reports that no ticket is available. gokrb5 flattens its errors to text.
type kerberosError struct {
	principal string // the service principal, or "" if the login failed
	cause     string
	// tryQualified is set if the KDC does not know the principal, and krb5.conf allows a DNS lookup of its host.
	tryQualified bool
}

func (e *kerberosError) Error() string {
	if e.principal == "" {
		return "get a Kerberos ticket-granting ticket: " + e.cause
	}
	return fmt.Sprintf("get a Kerberos ticket for %s: %s", e.principal, e.cause)
}

const unknownService = "KDC_ERR_S_PRINCIPAL_UNKNOWN"

func (a *Access) adviseKerberos(e *kerberosError) string {
	switch {
	case strings.Contains(e.cause, unknownService):
		return "the KDC has no principal " + e.principal + ": connect using the host name in the server's principal, " +
			"and check " + a.set("sasl.kerberos.service-name")
	case strings.Contains(e.cause, "Networking_Error"):
		return "the KDC is unreachable: check the realm's kdc entries in " + a.kerberosConfigFile()
	case strings.Contains(e.cause, "SKEW") || strings.Contains(e.cause, "clock skew"):
		return "this host's clock differs from the KDC's clock: synchronize the clocks"
	case a.security.SASL.Kerberos.KeytabFile == "":
		return "renew the ticket cache with kinit, or set " + a.set("sasl.kerberos.keytab-file")
	}
	return "check that the KDC knows the principal, and that " + a.set("sasl.kerberos.keytab-file") +
		" has its current keys"
}
