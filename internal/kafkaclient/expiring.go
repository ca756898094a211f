package kafkaclient

import (
	"context"
	"sync"
	"time"
)

const (
	// credentialRetry is how long a failed request for credentials is remembered. Every connection needs credentials,
	// so without it an outage of their issuer would multiply the requests to that issuer.
	credentialRetry = 5 * time.Second
	// defaultCredentialLife is how long credentials without an expiry time are reused.
	defaultCredentialLife = time.Minute
)

// expiring caches credentials from an issuer, such as an OAuth token endpoint. It is safe for concurrent use.
type expiring[T any] struct {
	mu      sync.Mutex
	value   T
	err     error
	until   time.Time // when to request new credentials
	expires time.Time // when value becomes invalid; zero if that is unknown
}

// get returns the cached credentials, or calls request, which returns new credentials and their expiry time, if any.
// Credentials are reused for 80% of their lifetime, as in Java, because a broker ends the session when they expire
// (KIP-368). If the request fails, the previous credentials are used until they expire.
func (c *expiring[T]) get(ctx context.Context, request func(context.Context) (T, time.Time, error)) (T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().Before(c.until) {
		return c.value, c.err
	}
	// Other connections wait for this request, so it must not end with the first caller.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dialTimeout)
	defer cancel()
	value, expires, err := request(ctx)
	now := time.Now()
	switch retry := now.Add(credentialRetry); {
	case err != nil && retry.Before(c.expires):
		c.until = retry
	case err != nil:
		c.value, c.err, c.until, c.expires = *new(T), err, retry, time.Time{}
	case expires.IsZero():
		c.value, c.err, c.until, c.expires = value, nil, now.Add(defaultCredentialLife), expires
	default:
		c.value, c.err, c.until, c.expires = value, nil, now.Add(expires.Sub(now)/5*4), expires
	}
	return c.value, c.err
}
