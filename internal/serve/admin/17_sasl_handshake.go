package admin

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
)

// saslHandshake handles SaslHandshake v1 (SaslServerAuthenticator):
//
//   - v0, after which SASL messages are sent without a Kafka header, is not supported.
//   - If SASL is disabled or the client has already authenticated, the result is ILLEGAL_SASL_STATE. A client whose
//     session expires may re-authenticate (KIP-368). If it changes the mechanism, the connection is closed.
func (c *call) saslHandshake(q *kmsg.SASLHandshakeRequest) *kmsg.SASLHandshakeResponse {
	r := reply[*kmsg.SASLHandshakeResponse](q)
	err := c.auth.Begin(c.session, q.Mechanism, c.view.Image.Scram(), c.o.Now)
	if errors.Is(err, authn.ErrIllegalState) {
		r.ErrorCode = codeIllegalSaslState
		return r
	}
	r.SupportedMechanisms = c.auth.Mechanisms()
	if err != nil {
		r.ErrorCode = codeUnsupportedSaslMechanism
	}
	return r
}
