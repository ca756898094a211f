package authn

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// scramUser needs both of the escapes in a user name.
const scramUser, scramPassword = "CN=ann,O=shop", "secret"

func scramCredentials(tb testing.TB) *image.ScramImage {
	salt := []byte("salt")
	salted, err := pbkdf2.Key(sha256.New, scramPassword, salt, minIterations, sha256.Size)
	require.NoError(tb, err)
	storedKey := sha256.Sum256(sign(sha256.New, salted, "Client Key"))
	d := delta.New(image.Empty())
	require.NoError(tb, d.Replay(&record.UserScramCredentialRecord{
		Name: scramUser, Mechanism: numberOf[ScramSHA256], Salt: salt, Iterations: minIterations,
		StoredKey: storedKey[:], ServerKey: sign(sha256.New, salted, "Server Key"),
	}))
	return d.Apply(image.Provenance{}).Scram()
}

func TestScram(t *testing.T) {
	credentials := scramCredentials(t)
	// logIn lets franz-go's client authenticate, and passes its final message through alter.
	logIn := func(user, password string, alter func(string) string) string {
		server := newScramExchange(ScramSHA256, credentials)
		client, first, err := scram.Auth{User: user, Pass: password}.AsSha256Mechanism().Authenticate(t.Context(), "")
		require.NoError(t, err)
		challenge, _, err := server.next(first)
		require.NoError(t, err)
		_, final, err := client.Challenge(challenge)
		require.NoError(t, err)
		signature, name, err := server.next([]byte(alter(string(final))))
		if err == nil {
			_, _, err = client.Challenge(signature)
			require.NoError(t, err, "the client accepts the server's signature")
		}
		return name
	}
	var earlier string
	assert.Equal(t, scramUser, logIn(scramUser, scramPassword, func(final string) string { earlier = final; return final }))
	assert.Empty(t, logIn(scramUser, scramPassword, func(string) string { return earlier }), "a replayed proof")
	assert.Empty(t, logIn(scramUser, "wrong", strings.Clone))
	assert.Empty(t, logIn("nobody", scramPassword, strings.Clone))
	assert.Empty(t, logIn(scramUser, scramPassword, func(final string) string { return strings.Replace(final, "c=biws", "c=eSws", 1) }))
	assert.Empty(t, logIn(scramUser, scramPassword, func(final string) string { return final[:len(final)-4] }))
}

func FuzzScram(f *testing.F) {
	credentials := scramCredentials(f)
	f.Add("n,,n=CN=3Dann=2CO=3Dshop,r=abc", ",p=AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=")
	f.Add("y,a=ann,n=ann,r=abc,tokenauth=true", ",x=y,p=")
	f.Fuzz(func(t *testing.T, first, rest string) {
		server := newScramExchange(ScramSHA256, credentials)
		_, name, err := server.next([]byte(first))
		require.Empty(t, name)
		if err == nil {
			_, name, err = server.next([]byte(strings.TrimSuffix(server.finalPrefix, ",") + rest))
			require.Empty(t, name)
			require.Error(t, err)
		}
	})
}
