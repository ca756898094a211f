package kafkaclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/config"
)

// fileError reports an unusable file and the settings that name it.
type fileError struct {
	settings string
	err      error
}

func (e *fileError) Error() string { return e.settings + ": " + e.err.Error() }

func (e *fileError) Unwrap() error { return e.err }

// LacksCredential marks the errors that are kraftside's own problem, for package ownproblem.
func (*fileError) LacksCredential()     {}
func (*tokenError) LacksCredential()    {}
func (*awsError) LacksCredential()      {}
func (*kerberosError) LacksCredential() {}

func (a *Access) fileError(err error, settings ...string) error {
	for i := range settings {
		settings[i] = a.set(settings[i])
	}
	return &fileError{strings.Join(settings, " and "), err}
}

// handshakeError reports a failed TLS handshake.
type handshakeError struct{ err error }

func (e *handshakeError) Error() string { return "TLS handshake: " + e.err.Error() }

func (e *handshakeError) Unwrap() error { return e.err }

const adviceNotKafka = "this is not a Kafka listener: check the host and the port"

// Advice explains a connection or authentication error and how to fix it, in one sentence without a final period. It
// returns "" for other errors, for example if the server is down or rejects a request.
func (a *Access) Advice(err error) string {
	var file *fileError
	var handshake *handshakeError
	var token *tokenError
	var credentials *awsError
	var ticket *kerberosError
	var protocol *protocolError
	switch {
	case err == nil:
		return ""
	case errors.As(err, &file):
		return "check " + file.settings + "; kraftside reads the file again for the next connection"
	case errors.As(err, &token):
		return "check " + a.set("sasl.token-url") + ", and the OAuth client ID, secret and scope"
	case errors.As(err, &credentials):
		return a.adviseAWS()
	case errors.Is(err, errNoRegion):
		return "set the environment variable AWS_REGION to the cluster's region"
	case errors.As(err, &ticket):
		return a.adviseKerberos(ticket)
	case errors.As(err, &handshake):
		return a.adviseHandshake(handshake.err)
	case errors.As(err, &protocol) && protocol.isTLS:
		return a.adviseTLS()
	case protocol != nil:
		return adviceNotKafka
	}
	if advice := cmp.Or(a.adviseController(err), a.adviseLogin(err)); advice != "" {
		return advice
	}
	return a.adviseClosed(err)
}

// adviseHandshake returns advice for an error from the TLS handshake.
func (a *Access) adviseHandshake(err error) string {
	var authority x509.UnknownAuthorityError
	var name x509.HostnameError
	var invalid x509.CertificateInvalidError
	var record tls.RecordHeaderError
	switch {
	case errors.As(err, &authority):
		return "the server certificate is signed by an " +
			"unknown CA: set " + a.set("tls.ca-file") + " to that CA's certificate"
	case errors.As(err, &name):
		return "the server certificate does not match the host name: " +
			"connect using a name in the certificate, or set " + a.set("tls.server-name") + " to such a name"
	case errors.As(err, &invalid):
		return "the server certificate is expired, not yet valid or not valid for this purpose: renew it, " +
			"or correct this host's clock"
	case errors.As(err, &record) && string(record.RecordHeader[:4]) == "HTTP":
		return adviceNotKafka
	case errors.As(err, &record), errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET),
		errors.Is(err, context.DeadlineExceeded):
		return "the listener does not appear to use TLS: " +
			"use the address of a TLS listener, or set " + a.tlsSetting(false)
	}
	return a.adviseAlert(err)
}

// adviseAlert returns advice for a TLS alert from the server. With TLS 1.3, the alert may arrive after the client has
// completed its side of the handshake.
func (a *Access) adviseAlert(err error) string {
	var op *net.OpError
	if !errors.As(err, &op) || op.Op != "remote error" {
		return ""
	}
	if strings.Contains(op.Err.Error(), "certificate") {
		if !a.security.TLS.HasCertificate() {
			settings := a.set("tls.cert-file") + " and " + a.set("tls.key-file")
			if a.security.IsProperty("tls.keystore-file") {
				settings = a.set("tls.keystore-file")
			}
			return "the listener requires a client certificate (mTLS): set " + settings
		}
		setting := "tls.cert-file"
		if a.security.TLS.KeystoreFile != "" {
			setting = "tls.keystore-file"
		}
		return "the server rejected the client certificate in " + a.set(setting) + ": use an unexpired " +
			"certificate signed by a CA in the server's truststore"
	}
	return "the server rejected the TLS handshake: check which TLS versions and cipher suites it allows, " +
		"and check its log"
}

// adviseLogin returns advice for SASL error codes.
func (a *Access) adviseLogin(err error) string {
	s := &a.security.SASL
	switch {
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return fmt.Sprintf("the listener does not support %s: set %s to one of its sasl.enabled.mechanisms",
			s.Mechanism, a.set("sasl.mechanism"))
	case errors.Is(err, kerr.IllegalSaslState):
		change := a.set("sasl.mechanism") + " to none"
		if a.security.IsProperty("sasl.mechanism") {
			change = a.protocolProperty(a.security.TLS.Enabled == config.On, false)
		}
		return "the listener does not use SASL: use the address of a SASL listener, or set " + change
	case !errors.Is(err, kerr.SaslAuthenticationFailed):
		return ""
	case s.UsesIAM():
		return "IAM authentication failed: check that the AWS identity is allowed kafka-cluster:Connect on this " +
			"cluster, and that this host's clock is correct"
	case s.Mechanism == config.GSSAPI:
		return "the server rejected the Kerberos ticket: check " + a.set("sasl.kerberos.service-name") +
			", that the host name is the one in the server's principal, and that the clocks are synchronized"
	case s.TokenURL != "":
		return "the server rejected the token from " + a.set("sasl.token-url") + ": check that the listener accepts " +
			"its issuer, audience and scope, and check the SASL extensions"
	case s.Mechanism == config.OAuthBearer:
		return "authentication failed: check that the token in " + a.set("sasl.token-file") + " has not expired and " +
			"was issued for this cluster"
	}
	credentials := "the username and password"
	if a.security.IsProperty("sasl.password") {
		credentials = "the username and " + a.set("sasl.password")
	}
	return fmt.Sprintf("authentication as %q failed: check %s, and that the user has %s credentials",
		s.Username, credentials, s.Mechanism)
}

// adviseClosed returns advice for a connection that was closed before any response. Kafka closes the connection if a
// client does not use the listener's security protocol.
func (a *Access) adviseClosed(err error) string {
	var first *kgo.ErrFirstReadEOF
	alert := a.adviseAlert(err)
	switch {
	case alert != "":
		return alert
	case !errors.As(err, &first):
		return ""
	case strings.Contains(first.Error(), "api versions") && a.responses.hasAny.Load():
		return "the server closed the connection, although these settings have worked before: check whether it is stopping or " +
			"overloaded, and that its listener has the same security protocol"
	case strings.Contains(first.Error(), "api versions") && a.security.TLS.Enabled == config.Off:
		return a.adviseTLS()
	case a.security.SASL.Mechanism == config.NoSASL:
		change := a.set("sasl.mechanism")
		if a.security.IsProperty("sasl.mechanism") {
			change = a.protocolProperty(a.security.TLS.Enabled == config.On, true) + ", and add the SASL properties"
		}
		return "the server closed the connection on the first request: " +
			"if the listener requires authentication, set " + change
	}
	return ""
}

func (a *Access) adviseTLS() string {
	return "the listener appears to require TLS: set " + a.tlsSetting(true) + ", or use the address of a listener " +
		"without TLS"
}

// tlsSetting returns the setting and value that enable or disable TLS, to follow the word "set".
func (a *Access) tlsSetting(enable bool) string {
	switch {
	case a.security.IsProperty("tls.enabled"):
		return a.protocolProperty(enable, a.security.SASL.Mechanism != config.NoSASL)
	case enable:
		return a.set("tls.enabled") + " to true"
	}
	return a.set("tls.enabled") + " to false"
}

// protocolProperty returns the client property and value that select a security protocol, to follow the word "set".
func (a *Access) protocolProperty(useTLS, useSASL bool) string {
	protocol := "PLAINTEXT"
	if useTLS {
		protocol = "SSL"
	}
	if useSASL {
		protocol = "SASL_" + protocol
	}
	return "security.protocol in " + a.security.PropertiesFile + " to " + protocol
}

func (a *Access) set(setting string) string { return a.security.NameOf(a.prefix, setting) }
