// Package acl evaluates a cluster's ACLs using the rules of Kafka's standard authorizer. The documentation of
// admin.Authorizer lists the rules.
package acl

import (
	"iter"
	"net"
	"slices"
	"sync/atomic"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/aclset"
)

// These are the ACL resource types (org.apache.kafka.common.resource.ResourceType).
const (
	Topic           int8 = 2
	Group           int8 = 3
	Cluster         int8 = 4
	TransactionalID int8 = 5
	DelegationToken int8 = 6
	User            int8 = 7
)

// ClusterName is the fixed resource name that ACLs use for the cluster.
const ClusterName = "kafka-cluster"

// These are the ACL operation codes (org.apache.kafka.common.acl.AclOperation).
const (
	OpAll             int8 = 2
	OpRead            int8 = 3
	OpWrite           int8 = 4
	OpCreate          int8 = 5
	OpDelete          int8 = 6
	OpAlter           int8 = 7
	OpDescribe        int8 = 8
	OpClusterAction   int8 = 9
	OpDescribeConfigs int8 = 10
	OpAlterConfigs    int8 = 11
	OpIdempotentWrite int8 = 12
	OpDescribeTokens  int8 = 14
	OpTwoPhaseCommit  int8 = 15
)

// supported lists the valid operations for each resource type (AclEntry.supportedOperations).
var supported = map[int8][]int8{
	Topic:   {OpRead, OpWrite, OpCreate, OpDescribe, OpDelete, OpAlter, OpDescribeConfigs, OpAlterConfigs},
	Group:   {OpRead, OpDescribe, OpDelete, OpDescribeConfigs, OpAlterConfigs},
	Cluster: {OpCreate, OpClusterAction, OpDescribeConfigs, OpAlterConfigs, OpIdempotentWrite, OpAlter, OpDescribe},
}

// NotRequested is the value of a response's authorized operations field when the client did not request that field.
const NotRequested int32 = -1 << 31

// Policy holds the authorizer settings that are not in the cluster metadata.
type Policy struct {
	// SuperUsers are principals that may do anything.
	SuperUsers []string
	// AllowIfNoACL corresponds to allow.everyone.if.no.acl.found.
	AllowIfNoACL bool
}

// Authorizer evaluates the cluster's ACLs, and caches an index of the ACL set that it used most recently. It is safe
// for concurrent use.
type Authorizer struct {
	policy            Policy
	onUninterpretable func(image.Acl)
	cached            atomic.Pointer[indexedACLs]
}

// NewAuthorizer returns an Authorizer. Whenever it indexes a set of ACLs, it calls onUninterpretable for each ACL that
// it cannot interpret.
func NewAuthorizer(policy Policy, onUninterpretable func(image.Acl)) *Authorizer {
	return &Authorizer{policy: policy, onUninterpretable: onUninterpretable}
}

// Access returns the permissions that the ACLs in an image give to a principal that connects from remote.
func (a *Authorizer) Access(m *image.MetadataImage, principal string, remote net.Addr) Access {
	return Access{authorizer: a, image: m, remote: remote, who: requester{principal: principal}}
}

// Access holds one client's permissions for one request. It is not safe for concurrent use.
type Access struct {
	unrestricted bool
	authorizer   *Authorizer
	image        *image.MetadataImage
	remote       net.Addr
	who          requester
	entries      *aclset.Set // set on first use, together with who.host
}

// Unrestricted returns an Access that allows everything.
func Unrestricted() Access { return Access{unrestricted: true} }

// May reports whether the client may perform an operation on a resource.
func (a *Access) May(op, kind int8, name string) bool {
	if a.unrestricted {
		return true
	}
	if a.entries == nil {
		a.entries, a.who.host = a.authorizer.entriesOf(a.image.Acls()), aclset.HostOf(a.remote)
	}
	return a.authorizer.policy.allows(a.entries, a.who, op, kind, name)
}

// Operations returns the operations that the client may perform on a resource, as a bit set indexed by operation code.
// It returns NotRequested if requested is false.
func (a *Access) Operations(requested bool, kind int8, name string) (bits int32) {
	if !requested {
		return NotRequested
	}
	for _, op := range supported[kind] {
		if a.May(op, kind, name) {
			bits |= 1 << op
		}
	}
	return bits
}

// ClusterOperations returns the client's authorized operations on the cluster. Seeing them requires DESCRIBE on the
// cluster.
func (a *Access) ClusterOperations(requested bool) int32 {
	if requested && !a.May(OpDescribe, Cluster, ClusterName) {
		return 0
	}
	return a.Operations(requested, Cluster, ClusterName)
}

// requester is the principal that made a request and the host it came from.
type requester struct {
	principal string
	host      aclset.Host
}

func (p *Policy) allows(entries *aclset.Set, who requester, op, kind int8, name string) bool {
	if slices.Contains(p.SuperUsers, who.principal) {
		return true
	}
	d := entries.Decide(who.principal, who.host, op, kind, name)
	return d == aclset.Allowed || d == aclset.NoACL && p.AllowIfNoACL
}

// indexACLs builds an index of acls, and also returns the ACLs that it could not interpret.
func indexACLs(acls iter.Seq[image.Acl]) (*aclset.Set, []aclset.ACL) {
	return aclset.New(func(yield func(aclset.ACL) bool) {
		acls(func(a image.Acl) bool { return yield(aclset.ACL(a)) })
	})
}

// entriesOf returns the index for an image's ACLs, and rebuilds the index if the ACLs have changed.
func (a *Authorizer) entriesOf(acls *image.AclsImage) *aclset.Set {
	if have := a.cached.Load(); have != nil && have.of == acls {
		return have.index
	}
	index, uninterpretable := indexACLs(acls.All())
	a.cached.Store(&indexedACLs{of: acls, index: index})
	for _, entry := range uninterpretable {
		a.onUninterpretable(image.Acl(entry))
	}
	return index
}

type indexedACLs struct {
	of    *image.AclsImage
	index *aclset.Set
}
