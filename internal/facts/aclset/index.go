// Package aclset matches requests against a set of ACLs, using the rules of Kafka's standard authorizer.
package aclset

import (
	"iter"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// ACL has the fields of image.Acl, which converts to it.
type ACL struct {
	ID             kafka.UUID
	ResourceType   int8
	ResourceName   string
	PatternType    int8
	Principal      string
	Host           string
	Operation      int8
	PermissionType int8
}

// These are the codes of Kafka's ResourceType that consumers, producers and brokers need.
const (
	Topic           int8 = 2
	Group           int8 = 3
	Cluster         int8 = 4
	TransactionalID int8 = 5
)

// These are the codes of Kafka's AclOperation that imply others, or are implied, and the highest known code.
const (
	opAll             = 2
	opRead            = 3
	opWrite           = 4
	opDelete          = 6
	opAlter           = 7
	opDescribe        = 8
	opDescribeConfigs = 10
	opAlterConfigs    = 11
	opTwoPhaseCommit  = 15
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
	// allow.everyone.if.no.acl.found does not open the resource.
	ignored bool
}

func (e *aclEntry) matches(principal string, host Host, op int8) bool {
	return !e.ignored && (e.principal == wildcardPrincipal || e.principal == principal) && governs(e.operation, e.deny, op) &&
		e.host.matches(host)
}

// Governs reports whether an ACL allows or denies an operation.
func (a ACL) Governs(op int8) bool { return governs(a.Operation, a.PermissionType == Deny, op) }

// As in Kafka, only entries that allow an operation imply others.
func governs(named int8, isDeny bool, op int8) bool {
	return named == opAll || named == op || !isDeny && implies(named, op)
}

// implies reports whether permission for the allowed operation also permits op.
func implies(allowed, op int8) bool {
	switch op {
	case opDescribe:
		return allowed == opRead || allowed == opWrite || allowed == opDelete || allowed == opAlter
	case opDescribeConfigs:
		return allowed == opAlterConfigs
	}
	return false
}

// Set indexes ACL entries by literal resource name and by name prefix.
type Set struct {
	literal, prefixed map[aclResource][]aclEntry
	groupReaders      map[string]bool // the principals that may read some group
}

type aclResource struct {
	kind int8
	name string
}

// New builds an index of acls, and also returns the ACLs that it could not interpret.
func New(acls iter.Seq[ACL]) (x *Set, uninterpretable []ACL) {
	x = &Set{literal: map[aclResource][]aclEntry{}, prefixed: map[aclResource][]aclEntry{}, groupReaders: map[string]bool{}}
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
func (x *Set) add(a ACL) (understood bool) {
	// As in Kafka, every permission type other than ALLOW denies.
	e := aclEntry{principal: a.Principal, operation: a.Operation, deny: a.PermissionType != allowPermission}
	e.host, understood = parseHostPattern(a.Host)
	if e.deny && a.PermissionType != denyPermission {
		understood = false
	}
	if !strings.Contains(a.Principal, ":") {
		e.principal, understood = wildcardPrincipal, false
	}
	if a.Operation < opAll || a.Operation > opTwoPhaseCommit {
		e.operation, understood = opAll, false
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
	if a.ResourceType == Group && e.allows(opRead) {
		x.groupReaders[e.principal] = true
	}
	return understood
}

// applying yields the lists of ACL entries that apply to a resource.
func (x *Set) applying(kind int8, name string) func(yield func([]aclEntry) bool) {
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

// Decision is what a set of ACLs says about a request.
type Decision uint8

// These are the decisions.
const (
	NoACL     Decision = iota // the resource has no ACL, so allow.everyone.if.no.acl.found decides
	NotListed                 // the resource has ACLs, but none for this request
	Allowed
	Denied
)

// Decide returns the decision on a request for an operation on a resource. It does not consider super users.
func (x *Set) Decide(principal string, host Host, op, kind int8, name string) (d Decision) {
	for list := range x.applying(kind, name) {
		for i := range list {
			switch matches := list[i].matches(principal, host, op); {
			case matches && list[i].deny:
				return Denied
			case matches:
				d = Allowed
			default:
				d = max(d, NotListed)
			}
		}
	}
	return d
}
