package command

import (
	"crypto/rand"
	"crypto/subtle"
	"net/http"
)

// uiToken is the secret of one run of kraftside ui. Other users of the machine can reach the port, and must not act with
// this user's credentials, so every route except the web UI's static files requires it.
type uiToken string

func newUIToken() uiToken { return uiToken(rand.Text()) }

// require restricts h to the requests that present the token.
func (t uiToken) require(h http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if presents(r, string(t)) {
			h(w, r)
		} else {
			demandUIToken(w)
		}
	})
}

func presents(r *http.Request, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+secret)) == 1
}

// demandUIToken refuses a request. internal/serve/ui/src/server.ts recognizes the realm.
func demandUIToken(w http.ResponseWriter) {
	w.Header().Set("WWW-Authenticate", `Bearer realm="kraftside ui"`)
	refuse(w, http.StatusUnauthorized, "unauthorized",
		"open the URL that kraftside ui has printed, or send its token in the header Authorization: Bearer")
}
