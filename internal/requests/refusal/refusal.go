// Package refusal classifies and formats the errors of requests to brokers and controllers. The metadata log and
// __consumer_offsets sources see the same errors, and use this package to report them consistently.
package refusal

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// These constants hold the advice for a server that does not respond and for failed authentication.
const (
	CheckConnection = "check that the server is running and reachable, " +
		"and that the TLS and SASL settings match its listener"
	CheckLogin = "check the SASL mechanism, username and password"
)

// Also joins err to the error others, which may be nil, so that both messages appear on a single line. errors.Join
// would insert a newline, which the status output would show as a literal character.
func Also(others, err error) error {
	if others == nil {
		return err
	}
	return fmt.Errorf("%w; %w", others, err)
}

// IsLogin reports whether err is a SASL authentication failure.
func IsLogin(err error) bool {
	return errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.UnsupportedSaslMechanism) ||
		errors.Is(err, kerr.IllegalSaslState)
}

// IsDenied reports whether err means that the principal lacks an ACL.
func IsDenied(err error) bool {
	return errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) ||
		errors.Is(err, kerr.GroupAuthorizationFailed)
}

// IsPermanent reports whether err means that the cluster denies a request or does not offer it, so that retrying is
// pointless until an operator changes something.
func IsPermanent(err error) bool {
	// franz-go does not export its error for a request that is missing from ApiVersions.
	return IsDenied(err) || errors.Is(err, kerr.UnsupportedVersion) || errors.Is(err, kerr.InvalidRequest) ||
		err != nil && strings.Contains(err.Error(), "broker is too old")
}

// codeError is a Kafka error code whose message is only the code's name. Kafka's descriptions are written for producers
// and consumers, and would be misleading next to kraftside's advice.
type codeError struct{ code *kerr.Error }

func (e codeError) Error() string { return e.code.Message }

func (e codeError) Unwrap() error { return e.code }

// ForCode returns the error for a response's error code, or nil for 0.
func ForCode(code int16) error { return Short(kerr.ErrorForCode(code)) }

// Short drops Kafka's description if err is a bare error code. Other errors are returned unchanged.
func Short(err error) error {
	if code, ok := err.(*kerr.Error); ok {
		return codeError{code}
	}
	return err
}
