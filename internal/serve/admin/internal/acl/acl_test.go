package acl

import (
	"encoding/json"
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/aclset"
)

// aclSet is a line written by test/harness/jvm/AclDecisions.java: random ACLs and StandardAuthorizer's decisions.
type aclSet struct {
	WellFormed   bool
	AllowIfNoACL bool
	SuperUsers   []string
	ACLs         [][]any // resource type, name, pattern type, principal, host, operation, permission type
	Decisions    [][]any // principal, host, resource type, name, operation, allowed
}

func code(v any) int8 { return int8(v.(float64)) }

func hostAt(address string) aclset.Host {
	return aclset.HostOf(net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(address), 50000)))
}

// compareDecisions replays a file of aclSets and returns the number of decisions compared. With well-formed ACLs, every
// decision must equal Kafka's. With malformed ACLs, kraftside may deny more than Kafka does, but never allow more.
func compareDecisions(t *testing.T, file string) (compared int) {
	f, err := os.Open(file)
	require.NoError(t, err)
	defer f.Close()
	wellFormed, allowed, stricter := 0, 0, 0
	for in := json.NewDecoder(f); in.More(); {
		var set aclSet
		require.NoError(t, in.Decode(&set))
		var acls []image.Acl
		for _, a := range set.ACLs {
			acls = append(acls, image.Acl{
				ResourceType: code(a[0]), ResourceName: a[1].(string), PatternType: code(a[2]),
				Principal: a[3].(string), Host: a[4].(string), Operation: code(a[5]), PermissionType: code(a[6]),
			})
		}
		index, uninterpretable := indexACLs(slices.Values(acls))
		if set.WellFormed {
			require.Empty(t, uninterpretable)
			wellFormed += len(set.Decisions)
		}
		authorizer := &Policy{SuperUsers: set.SuperUsers, AllowIfNoACL: set.AllowIfNoACL}
		for _, q := range set.Decisions {
			who := requester{principal: q[0].(string), host: hostAt(q[1].(string))}
			switch got := authorizer.allows(index, who, code(q[4]), code(q[2]), q[3].(string)); {
			case got != q[5] && (got || len(uninterpretable) == 0):
				t.Fatalf("allowed is %t, but Kafka decided %v with ACLs %v, super users %v and allow.everyone %t",
					got, q, set.ACLs, set.SuperUsers, set.AllowIfNoACL)
			case got != q[5]:
				stricter++
			case got:
				allowed++
			}
			compared++
		}
	}
	t.Logf("%d decisions: %d with well-formed ACLs, %d allowed, %d denied because of an uninterpretable ACL", compared, wellFormed, allowed, stricter)
	require.Greater(t, allowed, compared/5, "too few requests are allowed for the comparison to be meaningful")
	return compared
}

func TestRecordedDecisions(t *testing.T) {
	require.Equal(t, 4800, compareDecisions(t, "../../testdata/decisions.jsonl"))
}

func TestUninterpretableACL(t *testing.T) {
	valid := image.Acl{
		ResourceType: Topic, ResourceName: "orders", PatternType: literalPattern,
		Principal: "User:alice", Host: "*", Operation: OpDescribe, PermissionType: allowPermission,
	}
	allows := func(a Policy, principal string, acls ...image.Acl) bool {
		index, _ := indexACLs(slices.Values(acls))
		return a.allows(index, requester{principal, hostAt("10.0.0.1")}, OpDescribe, Topic, "orders")
	}
	require.True(t, allows(Policy{}, "User:alice", valid))
	changes := map[string]func(*image.Acl){
		"future pattern type": func(a *image.Acl) { a.PatternType = 5 },
		"future pattern":      func(a *image.Acl) { a.PatternType, a.ResourceName = 5, "ord.*" },
		"pattern type MATCH":  func(a *image.Acl) { a.PatternType = 2 },
		"future operation":    func(a *image.Acl) { a.Operation = 16 },
		"operation ANY":       func(a *image.Acl) { a.Operation = 1 },
		"untyped principal":   func(a *image.Acl) { a.Principal = "alice" },
	}
	for _, host := range []string{"", "app.example", "10.0.*", "10.0.0.0/33", "10.0.0.0/008", "10.0.0.256/8", "::ffff:10.0.0.0/104", "fe80::%eth0/10"} {
		changes["host "+host] = func(a *image.Acl) { a.Host = host }
	}
	for name, change := range changes {
		acl := valid
		change(&acl)
		assert.False(t, allows(Policy{}, "User:alice", acl), "ALLOW with %s", name)
		assert.False(t, allows(Policy{AllowIfNoACL: true}, "User:alice", acl), "ALLOW with %s and allow.everyone", name)
		assert.True(t, allows(Policy{}, "User:alice", acl, valid), "ALLOW with %s next to a valid one", name)
		acl.PermissionType = denyPermission
		assert.False(t, allows(Policy{}, "User:alice", valid, acl), "DENY with %s", name)
		assert.True(t, allows(Policy{SuperUsers: []string{"User:alice"}}, "User:alice", acl), "DENY with %s for a super user", name)
	}

	unknownPermission := valid
	unknownPermission.PermissionType = 4
	assert.False(t, allows(Policy{}, "User:alice", valid, unknownPermission))

	denyBob := valid
	denyBob.Principal, denyBob.Host, denyBob.PermissionType = "User:bob", "app.example", denyPermission
	assert.True(t, allows(Policy{}, "User:alice", valid, denyBob), "the known fields of a DENY still limit it")
}

// An IPv4-mapped client address is treated as an IPv4 address. Dual-stack listeners report IPv4 clients in that form.
func TestMappedClientIsIPv4(t *testing.T) {
	require.Equal(t, hostAt("10.0.0.1"), hostAt("::ffff:10.0.0.1"))
}

// These are the codes of Kafka's PatternType and AclPermissionType.
const (
	literalPattern  = 3
	denyPermission  = 2
	allowPermission = 3
)
