package web

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/kraftside/kraftside/internal/serve/tokentls"
	"github.com/kraftside/kraftside/web/api"
)

// tokens holds what is derived from the tokens in a file, in the same order. It does not hold the tokens themselves, so
// nothing can send them.
type tokens struct {
	// digests are compared in constant time, so that timing reveals nothing about a token.
	digests [][sha256.Size]byte
	keys    tokentls.Keys
}

var errNoToken = errors.New("the file contains no tokens; put one token on each line")

// parseTokens parses one token per line.
func parseTokens(contents ...[]byte) (all tokens, err error) {
	for line := range strings.Lines(string(contents[0])) {
		if t := strings.TrimSpace(line); t != "" {
			all.digests = append(all.digests, sha256.Sum256([]byte(t)))
			all.keys = append(all.keys, tokentls.NewKey(t))
		}
	}
	if len(all.keys) == 0 {
		return all, errNoToken
	}
	return all, nil
}

// accept reports whether the client of r has one of the tokens.
func (t tokens) accept(r *http.Request) bool {
	if t.keys.Accept(r.TLS) {
		return true
	}
	scheme, sent, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") {
		return false
	}
	digest, same := sha256.Sum256([]byte(strings.TrimSpace(sent))), 0
	for _, valid := range t.digests {
		same |= subtle.ConstantTimeCompare(digest[:], valid[:])
	}
	return same == 1
}

// currentTokens returns the tokens in the file, which are none if no file is configured or it does not exist yet.
func (g *guard) currentTokens() tokens {
	if g.tokens == nil {
		return tokens{}
	}
	return g.tokens.Get()
}

func (g *guard) keys() tokentls.Keys { return g.currentTokens().keys }

// awaitsToken reports whether a token file is configured, but has never been read.
func (g *guard) awaitsToken() bool { return g.tokens != nil && len(g.keys()) == 0 }

// warnings reports a token file that has not appeared yet.
func (g *guard) warnings() []api.Reason {
	if !g.awaitsToken() {
		return nil
	}
	return []api.Reason{{
		What: fmt.Sprintf("the token file %s is missing, empty or unreadable, so this instance accepts no token and queries no peer",
			g.tokenFile),
		Do: "create the file, or the Secret that provides it, with the same token for all sidecars; no restart is needed",
	}}
}
