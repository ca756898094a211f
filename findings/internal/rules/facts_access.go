package rules

import (
	"slices"

	"github.com/kraftside/kraftside/internal/aclset"
)

// access is what a set of ACLs shows about a group's members.
type access struct {
	acls  *aclset.Set
	group string
}

// access returns the group's access under the current ACLs.
func (q *inquiry) access() access { return access{q.surroundings.acls(), q.ID} }

// principals returns the principals that an ACL allows to read the group. The members use one of them, unless they are super users.
func (a access) principals() []string { return a.acls.Readers(aclset.Group, a.group) }

// mayUse reports whether the group's members may have a principal.
func (a access) mayUse(principal string) bool {
	known := a.principals()
	return len(known) == 0 || principal == aclset.Everyone || slices.Contains(known, principal) || slices.Contains(known, aclset.Everyone)
}

// othersMayRead reports whether a deleted ACL for everyone was replaced by ACLs for all of the group's principals.
func (a access) othersMayRead(deleted, host string, r resource) bool {
	return deleted == aclset.Everyone && r.kind == aclset.Topic && a.allMayRead(host, r)
}

// allMayRead reports whether the group has known principals, and all of them may read a resource.
func (a access) allMayRead(host string, r resource) bool {
	known := a.principals()
	return len(known) > 0 && !slices.ContainsFunc(known, func(principal string) bool {
		return a.acls.Read(principal, host, r.kind, r.name) != aclset.Allowed
	})
}
