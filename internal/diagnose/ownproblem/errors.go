package ownproblem

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"net"
	"strings"
)

// credentialError is implemented by kafkaclient's errors for a credential that is unavailable, such as an unreadable file.
type credentialError interface {
	error
	LacksCredential()
}

// isOwnCredential reports whether err means that kraftside has no credential, or that the server has rejected its client certificate.
func isOwnCredential(err error) bool {
	if _, isMissing := errors.AsType[credentialError](err); isMissing {
		return true
	}
	alert, isNet := errors.AsType[*net.OpError](err)
	return isNet && alert.Op == "remote error" && strings.Contains(alert.Err.Error(), "certificate")
}

// isTLSMismatch reports whether err means that the TLS settings do not fit the server. If they used to, the server may be at fault.
func isTLSMismatch(err error) bool {
	return errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(x509.HostnameError)) ||
		errors.As(err, new(tls.RecordHeaderError))
}

// isObstructed reports whether err means that kraftside's address, route, TLS settings or file permissions do not let it reach the log.
// A slow server cannot cause that.
func isObstructed(err error) bool {
	failure, isNet := errors.AsType[*net.OpError](err)
	cannotConnect := isNet && failure.Op == "dial" && !failure.Timeout()
	return cannotConnect || isTLSMismatch(err) || errors.Is(err, fs.ErrPermission)
}
