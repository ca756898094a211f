package authn

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/kraftside/kraftside/internal/platform/reload"
)

// TokenConfig configures OAUTHBEARER token validation. admin.Tokens documents the fields.
type TokenConfig struct {
	Keys             string
	Issuer, Audience string
	Claim            string
}

const (
	maxKeysBytes = 1 << 20
	keysTimeout  = 5 * time.Second
	// keysPause is the minimum time between two fetches of the key set.
	keysPause = time.Minute
	// keysRefresh is how long a fetched key set is used (sasl.oauthbearer.jwks.endpoint.refresh.ms).
	keysRefresh = time.Hour
	// leeway is the allowed clock skew (sasl.oauthbearer.clock.skew.seconds).
	leeway = 30 * time.Second
)

// algorithms lists the accepted signature algorithms. All are asymmetric, because with a shared secret anyone who can
// verify a token could also forge one.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512,
	jose.EdDSA,
}

// tokens validates OAUTHBEARER tokens. It is safe for concurrent use.
type tokens struct {
	TokenConfig
	file *reload.File[*jose.JSONWebKeySet] // nil if the keys are at a URL
	http *http.Client

	mu          sync.Mutex
	keys        *jose.JSONWebKeySet // fetched from the URL
	fetchedAt   time.Time           // time of the last successful fetch
	attemptedAt time.Time           // time of the last fetch, successful or not
}

func newTokens(o TokenConfig) (t *tokens, err error) {
	t = &tokens{TokenConfig: o, http: &http.Client{Timeout: keysTimeout}}
	if t.Claim == "" {
		t.Claim = "sub"
	}
	if !strings.HasPrefix(o.Keys, "https://") && !strings.HasPrefix(o.Keys, "http://") {
		if t.file, err = reload.Open(parseKeys, o.Keys); err == nil && len(t.file.Get().Keys) == 0 {
			err = fmt.Errorf("%s: %w", o.Keys, errNoKeys)
		}
	}
	return t, err
}

var errNoKeys = errors.New("the key set contains no keys")

// parseKeys parses a JWKS. An empty list of keys is valid, because that is how an issuer revokes its last key.
func parseKeys(contents ...[]byte) (*jose.JSONWebKeySet, error) {
	set := &jose.JSONWebKeySet{}
	if err := json.Unmarshal(contents[0], set); err != nil {
		return nil, err
	}
	if set.Keys == nil {
		return nil, errNoKeys
	}
	return set, nil
}

// check validates a token and returns its user name and expiry time.
func (t *tokens) check(text string, now time.Time) (name string, expires time.Time, err error) {
	token, err := jwt.ParseSigned(text, algorithms)
	if err != nil {
		return "", expires, err
	}
	key, err := t.key(token.Headers[0].KeyID, now)
	if err != nil {
		return "", expires, err
	}
	claims, all := jwt.Claims{}, map[string]any{}
	if err := token.Claims(key, &claims, &all); err != nil {
		return "", expires, err
	}
	expected := jwt.Expected{Issuer: t.Issuer, Time: now}
	if t.Audience != "" {
		expected.AnyAudience = jwt.Audience{t.Audience}
	}
	if err := claims.ValidateWithLeeway(expected, leeway); err != nil {
		return "", expires, err
	}
	name, _ = all[t.Claim].(string)
	if name == "" || claims.Expiry == nil {
		return "", expires, fmt.Errorf("the token has no %s claim or no expiration time", t.Claim)
	}
	return name, claims.Expiry.Time(), nil
}

var errUnknownKey = errors.New("the token is signed with an unknown key")

// key returns the verification key with the given ID. A token without a key ID is accepted if the key set has only one
// key. As on a broker, the previous keys stay in use while the URL cannot be fetched (RefreshingHttpsJwks).
func (t *tokens) key(id string, now time.Time) (any, error) {
	if t.file != nil {
		return keyOf(t.file.Get(), id)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	key, unknown := keyOf(t.keys, id)
	if unknown == nil && now.Sub(t.fetchedAt) < keysRefresh || now.Sub(t.attemptedAt) < keysPause {
		return key, unknown
	}
	t.attemptedAt = now // even if the fetch fails, so that bad tokens cannot trigger a fetch each time
	set, err := t.fetch()
	switch {
	case err != nil && unknown == nil:
		return key, nil
	case err != nil:
		return nil, err
	}
	t.keys, t.fetchedAt = set, now
	return keyOf(set, id)
}

func keyOf(set *jose.JSONWebKeySet, id string) (any, error) {
	if set == nil {
		return nil, errUnknownKey
	}
	if id == "" && len(set.Keys) == 1 {
		return set.Keys[0].Key, nil
	}
	if found := set.Key(id); len(found) > 0 {
		return found[0].Key, nil
	}
	return nil, errUnknownKey
}

func (t *tokens) fetch() (*jose.JSONWebKeySet, error) {
	r, err := t.http.Get(t.Keys)
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(io.LimitReader(r.Body, maxKeysBytes))
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s returned %s", t.Keys, r.Status)
	}
	if err != nil {
		return nil, err
	}
	return parseKeys(body)
}
