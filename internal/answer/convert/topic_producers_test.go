package convert

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

func TestPrincipalsThatMayWrite(t *testing.T) {
	type acl struct {
		user, host, topic              string
		pattern, operation, permission int
	}
	const literal, prefixed, all, read, write, deny, allow = 3, 4, 2, 3, 4, 2, 3
	for name, test := range map[string]struct {
		acls []acl
		want api.TopicProducers
	}{
		"only for another topic": {[]acl{{"a", "*", "payments", literal, write, allow}}, api.TopicProducers{ACLs: "none", Principals: []string{}}},
		"only a reader":          {[]acl{{"a", "*", "orders", literal, read, allow}}, api.TopicProducers{ACLs: "some", Principals: []string{}}},
		"by name, prefix and wildcard": {
			[]acl{{"c", "10.0.0.1", "orders", literal, write, allow}, {"b", "*", "ord", prefixed, write, allow}, {"a", "*", "*", literal, all, allow}},
			api.TopicProducers{ACLs: "some", Principals: []string{"User:a", "User:b", "User:c"}},
		},
		"denied from all hosts, or from one": {
			[]acl{
				{"a", "*", "orders", literal, write, allow}, {"a", "*", "*", literal, all, deny},
				{"b", "*", "orders", literal, write, allow}, {"b", "10.0.0.1", "orders", literal, write, deny},
			},
			api.TopicProducers{ACLs: "some", Principals: []string{"User:b"}},
		},
		"all users but one": {
			[]acl{{"*", "*", "orders", literal, write, allow}, {"a", "*", "orders", literal, write, deny}},
			api.TopicProducers{ACLs: "some", Principals: []string{"User:*"}, DeniedPrincipals: []string{"User:a"}},
		},
	} {
		c := webtest.New(t, pipeline.Options{Scope: pipeline.All})
		for i, a := range test.acls {
			c.Metadata(fmt.Sprintf(`AccessControlEntryRecord {"id":"$%d","resourceType":2,"resourceName":%q,"patternType":%d,"principal":"User:%s",`+
				`"host":%q,"operation":%d,"permissionType":%d}`, i+1, a.topic, a.pattern, a.user, a.host, a.operation, a.permission))
		}
		require.Equal(t, &test.want, TopicProducers(c.View().Image, "orders"), name)
	}
}
