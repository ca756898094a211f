package aclset

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file answers questions about clients, whose principal is unknown.

// Of returns the set of the given ACLs. Like New, it lets an ACL that it cannot interpret only deny.
func Of(acls ...ACL) *Set {
	s, _ := New(slices.Values(acls))
	return s
}

// These are the codes of the operations that consumers need, and of the permission type DENY.
const (
	Read, Write, Describe int8 = opRead, opWrite, opDescribe
	Deny                  int8 = denyPermission
)

// Permits returns the decision on a request. host is a client's address, with or without the slash that a group's record has.
// If it is empty, only the ACLs for all hosts apply.
func (x *Set) Permits(principal, host string, op, kind int8, name string) Decision {
	var from Host
	if addr, err := netip.ParseAddr(strings.TrimPrefix(host, "/")); err == nil {
		from = HostOf(net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0)))
	}
	return x.Decide(principal, from, op, kind, name)
}

// Read is Permits for a READ request.
func (x *Set) Read(principal, host string, kind int8, name string) Decision {
	return x.Permits(principal, host, opRead, kind, name)
}

func (e *aclEntry) allows(op int8) bool {
	return !e.deny && !e.ignored && (e.operation == op || e.operation == opAll)
}

// Readers returns the sorted principals that an ACL allows to read a resource from some host. It may include "User:*".
func (x *Set) Readers(kind int8, name string) []string { return x.allowed(opRead, kind, name) }

// Writers is like Readers, for writing a topic.
func (x *Set) Writers(topic string) []string { return x.allowed(opWrite, Topic, topic) }

func (x *Set) allowed(op, kind int8, name string) (principals []string) {
	for list := range x.applying(kind, name) {
		for _, e := range list {
			if e.allows(op) {
				principals = append(principals, e.principal)
			}
		}
	}
	slices.Sort(principals)
	return slices.Compact(principals)
}

// Owners returns the readers of a group without those that may read every group, as administrators and monitoring tools do. If
// that leaves none, it returns all readers.
func (x *Set) Owners(group string) []string {
	ofAll := x.Readers(Group, wildcard)
	owners := slices.DeleteFunc(x.Readers(Group, group), func(principal string) bool { return slices.Contains(ofAll, principal) })
	if len(owners) == 0 {
		return x.Readers(Group, group)
	}
	return owners
}

// OwnsGroups reports whether an ACL allows a principal to read any group.
func (x *Set) OwnsGroups(principal string) bool { return x.groupReaders[principal] }

// OperationName returns the name of Read, Write or Describe.
func OperationName(op int8) string {
	return map[int8]string{opAll: "ALL", opRead: "READ", opWrite: "WRITE", opDescribe: "DESCRIBE"}[op]
}

var resourceNames = map[int8]string{Topic: "topic", Group: "group", 4: "cluster", TransactionalID: "transactional-id"}

// ResourceName returns the name of a resource type that a consumer or its producer uses.
func ResourceName(kind int8) string {
	return resourceNames[kind]
}

// Covers reports whether the set has any ACL for a resource.
func (x *Set) Covers(kind int8, name string) bool { return x.Read("", "", kind, name) != NoACL }

// Everyone is the principal of an ACL that applies to all users.
const Everyone = wildcardPrincipal

// Flags returns the kafka-acls.sh flags that select an ACL on a topic or a group, quoted for a shell.
func (a ACL) Flags() string {
	permission, resource := "--deny", "--"+ResourceName(a.ResourceType)
	if a.PermissionType == allowPermission {
		permission = "--allow"
	}
	operation := map[int8]string{
		opAll: "All", opRead: "Read", opWrite: "Write", opDelete: "Delete", opAlter: "Alter", opDescribe: "Describe",
	}[a.Operation]
	words := []string{permission + "-principal", humanize.ShellWord(a.Principal), "--operation", operation, resource, humanize.ShellWord(a.ResourceName)}
	if a.Host != wildcard {
		words = append(words, permission+"-host", humanize.ShellWord(a.Host))
	}
	if a.PatternType == prefixedPattern {
		words = append(words, "--resource-pattern-type", "prefixed")
	}
	return strings.Join(words, " ")
}
