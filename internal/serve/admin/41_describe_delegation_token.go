package admin

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
)

// describeDelegationToken handles DescribeDelegationToken v1-3 (DelegationTokenManager.getTokens):
//
//   - As on a broker, a token is visible to its owner, its renewers, and principals that may describe it. An
//     unauthenticated client sees no tokens.
//   - The HMAC is returned empty, because it is the secret that clients authenticate with.
func (c *call) describeDelegationToken(q *kmsg.DescribeDelegationTokenRequest) *kmsg.DescribeDelegationTokenResponse {
	r := reply[*kmsg.DescribeDelegationTokenResponse](q)
	switch {
	case c.session.Principal() == authn.Anonymous:
		r.ErrorCode = codeDelegationTokenRequestNotAllowed
		return r
	case !c.fresh.metadata:
		r.ErrorCode = codeRequestTimedOut
		return r
	}
	var owners []string
	for _, o := range q.Owners {
		owners = append(owners, o.PrincipalType+":"+o.PrincipalName)
	}
	for t := range c.view.Image.DelegationTokens().All() {
		if (q.Owners == nil || slices.Contains(owners, t.Owner)) && c.access.MayDescribeToken(&t) {
			r.TokenDetails = append(r.TokenDetails, describedToken(&t))
		}
	}
	return r
}

func describedToken(t *image.DelegationToken) kmsg.DescribeDelegationTokenResponseTokenDetail {
	r := kmsg.DescribeDelegationTokenResponseTokenDetail{
		IssueTimestamp: t.IssuedAt, ExpiryTimestamp: t.ExpiresAt, MaxTimestamp: t.MaxAt, TokenID: t.ID, HMAC: []byte{},
	}
	r.PrincipalType, r.PrincipalName, _ = strings.Cut(t.Owner, ":")
	r.TokenRequesterPrincipalType, r.TokenRequesterPrincipalName, _ = strings.Cut(t.Requester, ":")
	for _, renewer := range t.Renewers {
		kind, name, _ := strings.Cut(renewer, ":")
		r.Renewers = append(r.Renewers, kmsg.DescribeDelegationTokenResponseTokenDetailRenewer{
			PrincipalType: kind, PrincipalName: name,
		})
	}
	return r
}
