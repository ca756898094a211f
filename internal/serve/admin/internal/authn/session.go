package authn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/image"
)

// Anonymous is the principal of every client if authentication is disabled.
const Anonymous = "User:ANONYMOUS"

var (
	// ErrIllegalState means that a SASL request is not valid in the session's current state.
	ErrIllegalState = errors.New("illegal SASL state")
	// ErrUnsupportedMechanism means that a client requested a SASL mechanism that is not enabled.
	ErrUnsupportedMechanism = errors.New("the SASL mechanism is not enabled")
)

// rejection is the error for a failed SASL exchange. Its text is the message that a broker would send to the client.
type rejection string

func (r rejection) Error() string { return string(r) }

// Session is the authentication state of one connection. The zero value is unauthenticated. A Session is not safe for
// concurrent use.
type Session struct {
	principal string    // empty until authenticated
	mechanism string    // SASL mechanism of the exchange
	exchange  exchange  // SASL exchange in progress, or nil
	failed    bool      // see Failed
	expires   time.Time // when the session expires; zero means never
}

// SessionOf returns a session that is already authenticated as principal and never expires.
func SessionOf(principal string) *Session { return &Session{principal: principal} }

// Principal returns the client's principal, or "" if the client has not authenticated.
func (s *Session) Principal() string { return s.principal }

// Valid reports whether the client has authenticated and the session has not expired.
func (s *Session) Valid(now time.Time) bool {
	return s.principal != "" && (s.expires.IsZero() || now.Before(s.expires))
}

// Failed reports whether authentication failed, in which case the connection must be closed after the response.
func (s *Session) Failed() bool { return s.failed }

// UseCertificate authenticates a session with the client's verified certificate, unless SASL is enabled.
func (a *Authenticator) UseCertificate(s *Session, state tls.ConnectionState) {
	if principal, ok := certificatePrincipal(state); ok && len(a.mechanisms) == 0 {
		s.principal = principal
	}
}

// Begin starts a SASL exchange. It returns ErrIllegalState if SASL is disabled, an exchange is in progress, or the
// client is authenticated with a session that never expires. Otherwise the error is nil or ErrUnsupportedMechanism.
//
// A client that re-authenticates with another enabled mechanism gets no error, but its session fails, as on a broker
// (SaslServerAuthenticator.ReauthInfo.saslMechanismUnchanged).
func (a *Authenticator) Begin(s *Session, mechanism string, credentials *image.ScramImage, now func() time.Time) error {
	if len(a.mechanisms) == 0 || s.exchange != nil || s.principal != "" && s.expires.IsZero() {
		return ErrIllegalState
	}
	x, ok := a.newExchange(mechanism, credentials, now)
	if !ok {
		s.failed = true
		return ErrUnsupportedMechanism
	}
	if s.principal != "" && mechanism != s.mechanism {
		s.failed = true
		return nil
	}
	s.mechanism, s.exchange = mechanism, x
	return nil
}

// Step processes the client's next SASL message and returns the server's response, which may be nil. If the message
// completes an exchange with a token, expires is the token's expiry time.
//
// The error is ErrIllegalState if no exchange is in progress. The text of any other error is meant for the client.
func (s *Session) Step(message []byte) (response []byte, expires time.Time, err error) {
	if s.exchange == nil {
		s.failed = true
		return nil, expires, ErrIllegalState
	}
	response, name, err := s.exchange.next(message)
	switch {
	case err != nil:
		s.failed = true
		return nil, expires, s.invalidCredentials()
	case name == "":
		return response, expires, nil
	case s.principal != "" && s.principal != "User:"+name:
		s.failed = true
		return response, expires, rejection("Authentication failed: cannot change principals during re-authentication")
	}
	s.principal = "User:" + name
	if bearer, ok := s.exchange.(*bearerExchange); ok {
		s.expires, expires = bearer.expires, bearer.expires
	}
	s.exchange = nil
	return response, expires, nil
}

// invalidCredentials returns the error that a broker would return for a failed SASL exchange.
func (s *Session) invalidCredentials() error {
	if s.mechanism == Plain {
		return rejection("Authentication failed: Invalid username or password")
	}
	when := "authentication"
	if s.principal != "" {
		when = "re-authentication"
	}
	return rejection(fmt.Sprintf("Authentication failed during %s due to invalid credentials with SASL mechanism %s",
		when, s.mechanism))
}
