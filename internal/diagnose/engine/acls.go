package engine

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// This file answers whether the members may authenticate, and do what they need. No record holds a group's principal.

const (
	// MetadataMaxAge is the default metadata.max.age.ms. A consumer notices that it has lost DESCRIBE only with its next refresh.
	MetadataMaxAge = 5 * minute
	// DormantChange is how long a change that affects only new connections is considered. Clients may stay connected for days,
	// and the history is kept for a week.
	DormantChange = 7 * 24 * hour
)

// Permission is an operation on a resource.
type Permission struct {
	Operation, Kind int8
	Name            string
}

func (p Permission) String() string {
	return aclset.OperationName(p.Operation) + " on " + aclset.ResourceName(p.Kind) + " " + humanize.Name(p.Name)
}

// MayBeTakenBy reports whether an ACL change can remove the permission. Kafka's tools change several ACLs together, and restoring another
// of those would not restore access.
func (p Permission) MayBeTakenBy(c Change) bool {
	return c.IsGrant() || aclset.ACL(*c.Acl).Governs(p.Operation) // the first ACL closes an open resource
}

// IsGrant reports whether the change creates an ACL that allows something.
func (c Change) IsGrant() bool {
	return c.Kind == delta.AclCreated && c.Acl.PermissionType != aclset.Deny
}

// DescribeLoss words an ACL change that took a permission away. clients is the plural noun for those that needed it.
func DescribeLoss(p Permission, c Change, principal, clients string) (clause, fix string, command kafkacmd.Command) {
	flags := aclset.ACL(*c.Acl).Flags()
	undo := func(verb string) string {
		return "If that was unintended, " + verb + " the ACL, and restart the " + clients + " that have stopped."
	}
	switch {
	case c.Kind == delta.AclDeleted:
		return "the ACL that allowed " + humanize.Name(c.Acl.Principal) + " " + p.String() + " was deleted", undo("restore"), kafkacmd.AddACL(flags)
	case c.Acl.PermissionType == aclset.Deny && (c.Acl.Principal == principal || c.Acl.Principal == aclset.Everyone):
		return "a new ACL denies " + humanize.Name(c.Acl.Principal) + " " + p.String(), undo("remove"), kafkacmd.RemoveACL(flags)
	}
	return aclset.ResourceName(p.Kind) + " " + humanize.Name(p.Name) + " got its first ACL, which ends the access that " +
		"allow.everyone.if.no.acl.found gave to other principals", "Add an ACL that allows the " + clients + "' principal " + p.String() + ".", command
}

func DescribeCredential(c Change) string {
	credential := "the " + c.Name + " credential of user " + humanize.Name(c.Resource)
	if c.New == "" {
		return credential + " was deleted"
	}
	return credential + " was rewritten"
}
