package aclset

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/kafka"
)

func TestTopicHistory(t *testing.T) {
	grant := func(id byte, principal string, pattern int8, name string) ACL {
		return ACL{
			ID: kafka.UUID{id}, ResourceType: Topic, ResourceName: name, PatternType: pattern, Principal: principal, Host: wildcard,
			Operation: opWrite, PermissionType: allowPermission,
		}
	}
	var h TopicHistory
	assert.Empty(t, h.At("orders", 0).Writers("orders"))
	h.Add(grant(1, "User:all", literalPattern, wildcard), math.MaxInt64)
	h.Add(grant(2, "User:new", prefixedPattern, "ord"), math.MaxInt64)
	h.Add(grant(3, "User:other", literalPattern, "ord"), math.MaxInt64)
	h.SetCreated(kafka.UUID{2}, 20)
	h.Add(grant(4, "User:old", literalPattern, "orders"), 10)
	for at, want := range map[int64][]string{9: {"User:all", "User:old"}, 10: {"User:all"}, 19: {"User:all"}, 20: {"User:all", "User:new"}} {
		assert.Equal(t, want, h.At("orders", at).Writers("orders"), at)
	}
}
