package acl

import (
	"iter"
	"strings"

	"github.com/kraftside/kraftside/image"
)

const (
	wildcard          = "*"
	wildcardPrincipal = "User:*"
)

// These are the codes of Kafka's PatternType and AclPermissionType.
const (
	literalPattern  = 3
	prefixedPattern = 4
	denyPermission  = 2
	allowPermission = 3
)

// aclEntry is an ACL without its resource pattern.
type aclEntry struct {
	principal string
	host      hostPattern
	operation int8
	deny      bool
	// ignored marks an ALLOW that cannot be interpreted. It matches no request, but its resource still has an ACL, so
	// AllowIfNoACL does not open the resource.
	ignored bool
}

func (e *aclEntry) matches(who requester, op int8) bool {
	// As in Kafka, only entries that allow an operation imply others.
	return !e.ignored && (e.principal == wildcardPrincipal || e.principal == who.principal) &&
		(e.operation == OpAll || e.operation == op || !e.deny && implies(e.operation, op)) &&
		e.host.matches(who.host)
}

// implies reports whether permission for the allowed operation also permits op.
func implies(allowed, op int8) bool {
	switch op {
	case OpDescribe:
		return allowed == OpRead || allowed == OpWrite || allowed == OpDelete || allowed == OpAlter
	case OpDescribeConfigs:
		return allowed == OpAlterConfigs
	}
	return false
}

// aclIndex indexes ACL entries by literal resource name and by name prefix.
type aclIndex struct{ literal, prefixed map[aclResource][]aclEntry }

type aclResource struct {
	kind int8
	name string
}

// indexACLs builds an index of acls, and also returns the ACLs that it could not interpret.
func indexACLs(acls iter.Seq[image.Acl]) (x *aclIndex, uninterpretable []image.Acl) {
	x = &aclIndex{literal: map[aclResource][]aclEntry{}, prefixed: map[aclResource][]aclEntry{}}
	for a := range acls {
		if !x.add(a) {
			uninterpretable = append(uninterpretable, a)
		}
	}
	return x, uninterpretable
}

// add indexes an ACL and reports whether it understood every field. A newer Kafka version may define a value that is
// unknown here, so an unknown field is widened to match everything, and the ACL then takes effect only if it is a DENY
// entry.
func (x *aclIndex) add(a image.Acl) (understood bool) {
	// As in Kafka, every permission type other than ALLOW denies.
	e := aclEntry{principal: a.Principal, operation: a.Operation, deny: a.PermissionType != allowPermission}
	e.host, understood = parseHostPattern(a.Host)
	if e.deny && a.PermissionType != denyPermission {
		understood = false
	}
	if !strings.Contains(a.Principal, ":") {
		e.principal, understood = wildcardPrincipal, false
	}
	if a.Operation < OpAll || a.Operation > OpTwoPhaseCommit {
		e.operation, understood = OpAll, false
	}
	in, at := x.literal, aclResource{a.ResourceType, a.ResourceName}
	switch a.PatternType {
	case literalPattern:
	case prefixedPattern:
		in = x.prefixed
	default:
		in, at.name, understood = x.prefixed, "", false
	}
	e.ignored = !understood && !e.deny
	in[at] = append(in[at], e)
	return understood
}

// applying yields the lists of ACL entries that apply to a resource.
func (x *aclIndex) applying(kind int8, name string) func(yield func([]aclEntry) bool) {
	return func(yield func([]aclEntry) bool) {
		if !yield(x.literal[aclResource{kind, name}]) {
			return
		}
		// Kafka skips wildcard ACLs for a name that starts with "*", such as the group "*a": its scan takes them for
		// literal ACLs of a shorter name (StandardAuthorizerData.checkSection).
		if !strings.HasPrefix(name, wildcard) && !yield(x.literal[aclResource{kind, wildcard}]) {
			return
		}
		if len(x.prefixed) == 0 {
			return
		}
		// Looking up every prefix of the name is cheaper than trying thousands of
		// entries.
		for n := range len(name) + 1 {
			if list := x.prefixed[aclResource{kind, name[:n]}]; list != nil && !yield(list) {
				return
			}
		}
	}
}

// entriesOf returns the index for an image's ACLs, and rebuilds the index if the ACLs have changed.
func (a *Authorizer) entriesOf(acls *image.AclsImage) *aclIndex {
	if have := a.cached.Load(); have != nil && have.of == acls {
		return have.index
	}
	index, uninterpretable := indexACLs(acls.All())
	a.cached.Store(&indexedACLs{of: acls, index: index})
	for _, entry := range uninterpretable {
		a.onUninterpretable(entry)
	}
	return index
}

type indexedACLs struct {
	of    *image.AclsImage
	index *aclIndex
}
