package admin

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

func TestACLHostsOnConnection(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	require.NoError(t, os.WriteFile(users, []byte("alice:a\nbob:a\ncarol:a\n"), 0o600))
	e, logged := newSecured(t, Login{Mechanisms: []string{Plain}, UsersFile: users},
		`AccessControlEntryRecord {"id":"$21","resourceType":2,"resourceName":"orders","patternType":3,"principal":"User:alice","host":"127.0.0.0/8","operation":8,"permissionType":2}`,
		`AccessControlEntryRecord {"id":"$22","resourceType":2,"resourceName":"orders","patternType":3,"principal":"User:bob","host":"127.0.0.0/8","operation":8,"permissionType":3}`,
		`AccessControlEntryRecord {"id":"$23","resourceType":2,"resourceName":"orders","patternType":3,"principal":"User:carol","host":"localhost","operation":8,"permissionType":3}`,
	)
	for user, want := range map[string][]string{"alice": nil, "bob": {"orders"}, "carol": nil} {
		names, err := e.topics(t, kgo.SASL(plain.Auth{User: user, Pass: "a"}.AsMechanism()))
		require.NoError(t, err)
		require.ElementsMatch(t, want, names, user)
	}
	require.Regexp(t, `cannot interpret an ACL.*principal=User:carol host=localhost`, logged.String())
}
