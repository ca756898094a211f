package aclset

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSet(t *testing.T) {
	entry := func(permission int8, principal, host string, op, pattern int8, name string) ACL {
		return ACL{
			ResourceType: Topic, ResourceName: name, PatternType: pattern, Principal: principal, Host: host, Operation: op,
			PermissionType: permission,
		}
	}
	s := Of(
		entry(allowPermission, "User:a", "*", opRead, literalPattern, "orders"),
		entry(allowPermission, "User:b", "10.0.0.2", opAll, prefixedPattern, "ord"),
		entry(allowPermission, "User:c", "*", opWrite, literalPattern, "orders"),
		entry(denyPermission, "User:a", "10.0.0.9", opRead, literalPattern, "orders"),
	)
	assert.Equal(t, []string{"User:a", "User:b"}, s.Readers(Topic, "orders"))
	assert.Equal(t, Allowed, s.Read("User:a", "/10.0.0.2", Topic, "orders"))
	assert.Equal(t, Denied, s.Read("User:a", "/10.0.0.9", Topic, "orders"))
	assert.Equal(t, Allowed, s.Read("User:b", "/10.0.0.2", Topic, "orders"))
	assert.Equal(t, NotListed, s.Read("User:b", "", Topic, "orders"))
	assert.Equal(t, NotListed, s.Read("User:c", "/10.0.0.2", Topic, "orders"))
	assert.True(t, s.Covers(Topic, "ordinals"))
	assert.False(t, s.Covers(Group, "orders"))
}

func TestOwners(t *testing.T) {
	reader := func(principal, group string) ACL {
		return ACL{
			ResourceType: Group, ResourceName: group, PatternType: literalPattern, Principal: principal, Host: "*", Operation: opRead,
			PermissionType: allowPermission,
		}
	}
	s := Of(reader("User:admin", "*"), reader("User:app", "billing"))
	assert.Equal(t, []string{"User:app"}, s.Owners("billing"))
	assert.Equal(t, []string{"User:admin"}, s.Owners("other"))
	assert.Nil(t, Of().Owners("other"))
	assert.True(t, s.OwnsGroups("User:app"))
	assert.False(t, s.OwnsGroups("User:producer"))
}

func TestFlags(t *testing.T) {
	a := &ACL{
		ResourceType: Group, ResourceName: "$(id) ", PatternType: prefixedPattern, Principal: "User:a", Host: "10.0.0.2", Operation: opAll,
		PermissionType: denyPermission,
	}
	assert.Equal(t, "--deny-principal User:a --operation All --group '$(id) ' --deny-host 10.0.0.2 --resource-pattern-type prefixed", a.Flags())
}
