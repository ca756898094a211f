package admin

import (
	"net"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
)

// Authorizer applies the cluster's ACLs using the rules of Kafka's standard authorizer
// (StandardAuthorizerData.authorize), so that no client sees more here than on a broker:
//
//   - a super user may do anything;
//   - a DENY entry overrides all ALLOW entries;
//   - an entry applies to a literal resource name, a name prefix, or the wildcard *;
//   - READ, WRITE, DELETE and ALTER imply DESCRIBE, and ALTER_CONFIGS implies DESCRIBE_CONFIGS;
//   - an entry's host is *, an IP address or a CIDR range (KIP-1276);
//   - access to a resource without entries is denied, unless AllowIfNoACL is set.
//
// An entry that cannot be interpreted never grants access. If it denies, each unknown field matches everything.
type Authorizer struct {
	// SuperUsers are principals, such as User:admin.
	SuperUsers []string
	// AllowIfNoACL corresponds to allow.everyone.if.no.acl.found.
	AllowIfNoACL bool
}

// newAuthorizer returns the ACL evaluator, which logs each ACL that it cannot interpret.
func (s *Server) newAuthorizer() *acl.Authorizer {
	return acl.NewAuthorizer(acl.Policy(s.o.Authorizer), func(a image.Acl) {
		s.warnLimited("cannot interpret an ACL; it grants no access, and in a DENY rule each unknown field is treated as a wildcard",
			"id", a.ID, "principal", a.Principal, "host", a.Host, "resource", a.ResourceName,
			"pattern.type", a.PatternType, "operation", a.Operation, "permission.type", a.PermissionType)
	})
}

// accessFor returns the permissions of a client for one request. If authentication is disabled, everything is allowed.
func (s *Server) accessFor(m *image.MetadataImage, principal string, remote net.Addr) acl.Access {
	if !s.auth.Required() {
		return acl.Unrestricted()
	}
	return s.authorizer.Access(m, principal, remote)
}
