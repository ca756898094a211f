package web

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"strconv"
)

const (
	defaultLimit = 100
	maxLimit     = 1000

	// maxPageBytes can end a page before its limit is reached. It bounds a request's memory regardless of the size of
	// the groups.
	maxPageBytes = 4 << 20
	minPageBytes = 64 << 10
)

// page holds the paging parameters of a list request.
type page struct {
	after    string // the page starts after this name, if hasAfter is set
	hasAfter bool
	limit    int
	bytes    int
	only     *string // if not nil, restricts a list of groups to this one
}

// parsePage parses the "limit", "after" and "bytes" query parameters. Values above the maximum are clamped, so that a
// client can request as much as possible.
func parsePage(q url.Values) (p page, err error) {
	if p.limit, err = positive(q, "limit", defaultLimit, maxLimit); err != nil {
		return p, err
	}
	if p.bytes, err = positive(q, "bytes", maxPageBytes, maxPageBytes); err != nil {
		return p, err
	}
	if token := q.Get("after"); token != "" {
		p.hasAfter = true
		p.after, err = parseToken(token)
	}
	if err != nil {
		return p, fail(http.StatusBadRequest, codeBadRequest, "after: %v", err)
	}
	return p, nil
}

// positive parses the named parameter as a positive integer and clamps it to maximum.
func positive(q url.Values, name string, fallback, maximum int) (int, error) {
	value := q.Get(name)
	if value == "" {
		return fallback, nil
	}
	n, err := strconv.ParseUint(value, 10, 64)
	if errors.Is(err, strconv.ErrRange) {
		return maximum, nil
	}
	if err != nil || n == 0 {
		return 0, fail(http.StatusBadRequest, codeBadRequest, "%s: %.40q is not a positive integer", name, value)
	}
	return int(min(n, uint64(maximum))), nil
}

// tokenForm is the format version of page tokens. A token identifies the last element of a page. It is the base64
// encoding of this byte followed by the element's name.

const tokenForm = 1

var errBadToken = errors.New("invalid page token for this list; send the value of next from the previous page")

func newToken(name string) string {
	return base64.RawURLEncoding.EncodeToString(append([]byte{tokenForm}, name...))
}

func parseToken(token string) (string, error) {
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) == 0 || b[0] != tokenForm {
		return "", errBadToken
	}
	name := string(b[1:])
	if newToken(name) != token { // the decoder ignores line breaks and trailing bits
		return "", errBadToken
	}
	return name, nil
}
