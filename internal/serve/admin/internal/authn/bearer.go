package authn

import (
	"bytes"
	"strings"
	"time"
)

// bearerExchange is the OAUTHBEARER exchange: one message that carries a token. If the token is rejected, the client
// sends a second message to acknowledge the error (OAuthBearerSaslServer, RFC 7628).
type bearerExchange struct {
	check   func(token string) (name string, expires time.Time, err error)
	expires time.Time
	failed  error
}

// refusal is the server's response to an invalid OAUTHBEARER token.
const refusal = `{"status":"invalid_token"}`

func (x *bearerExchange) next(message []byte) ([]byte, string, error) {
	if x.failed != nil {
		return nil, "", x.failed
	}
	token, authzid, ok := bearerToken(message)
	if !ok {
		return nil, "", errCredentials
	}
	name, expires, err := x.check(token)
	if err == nil && authzid != "" && authzid != name {
		err = errCredentials
	}
	if err != nil {
		x.failed = errCredentials
		return []byte(refusal), "", nil
	}
	x.expires = expires
	return nil, name, nil
}

// bearerToken extracts the token and the authorization ID from a client's first OAUTHBEARER message, which has the form
// n,a=AUTHZID,^Aauth=Bearer TOKEN^A…^A^A.
func bearerToken(message []byte) (token, authzid string, ok bool) {
	head, rest, ok := bytes.Cut(message, []byte{1})
	if !ok || !bytes.HasPrefix(head, []byte("n,")) {
		return "", "", false
	}
	authzid = strings.TrimPrefix(strings.TrimSuffix(strings.TrimPrefix(string(head), "n,"), ","), "a=")
	for pair := range bytes.SplitSeq(rest, []byte{1}) {
		if key, value, found := strings.Cut(string(pair), "="); found && key == "auth" {
			scheme, text, _ := strings.Cut(value, " ")
			return strings.TrimSpace(text), authzid, strings.EqualFold(scheme, "bearer")
		}
	}
	return "", "", false
}
