package admin

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
)

// saslAuthenticate handles SaslAuthenticate v0-2 (SaslServerAuthenticator):
//
//   - If authentication fails, the client gets no details and the connection is closed.
//   - From v1, the response includes the session lifetime. A token-based session lasts until the token expires, and the
//     client must then re-authenticate (KIP-368).
func (c *call) saslAuthenticate(q *kmsg.SASLAuthenticateRequest) *kmsg.SASLAuthenticateResponse {
	r := reply[*kmsg.SASLAuthenticateResponse](q)
	r.SASLAuthBytes = []byte{}
	response, expires, err := c.session.Step(q.SASLAuthBytes)
	if response != nil {
		r.SASLAuthBytes = response
	}
	switch {
	case errors.Is(err, authn.ErrIllegalState):
		r.ErrorCode, r.ErrorMessage = codeIllegalSaslState, errorMessage(codeIllegalSaslState)
	case err != nil:
		r.ErrorCode, r.ErrorMessage = codeSaslAuthenticationFailed, new(err.Error())
	case !expires.IsZero():
		r.SessionLifetimeMillis = max(1, expires.Sub(c.o.Now()).Milliseconds())
	}
	return r
}
