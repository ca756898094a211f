//go:build e2e && unix

package e2e

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

const (
	tokenOwner     = "alice"
	plainPassword  = "plain-password-of-alice"
	tokenSecretKey = "secret-key-of-all-tokens"
	configPassword = "password-in-a-configuration"
)

// secretsStay stores secrets of every kind in the cluster, and checks that none appears in a sidecar's output or in the
// output of `dump`.
func (c *fixture) secretsStay(t *testing.T) {
	salted := sha256.Sum256([]byte("salted password"))
	altered, err := c.admin.AlterUserSCRAMs(within(t), nil, []kadm.UpsertSCRAM{
		{User: "bob", Mechanism: kadm.ScramSha256, Iterations: 4096, Salt: []byte("salt of bob's password"), SaltedPassword: salted[:]},
	})
	require.NoError(t, err)
	require.NoError(t, altered.Error())
	c.alterConfig(t, kmsg.ConfigResourceTypeBroker, "2", map[string]string{"some.plugin.password": configPassword})
	token := c.delegationToken(t)
	c.all.awaitMetadata(t, c.metadataEnd(t))

	client := sum(salted[:], "Client Key")
	stored := sha256.Sum256(client)
	secrets := map[string][]byte{
		"the salted password":           salted[:],
		"the SCRAM client key":          client,
		"the SCRAM stored key":          stored[:],
		"the SCRAM server key":          sum(salted[:], "Server Key"),
		"the salt":                      []byte("salt of bob's password"),
		"the password in a file":        []byte(plainPassword),
		"the password in a record":      []byte(configPassword),
		"the secret key of tokens":      []byte(tokenSecretKey),
		"the HMAC of a token":           token.HMAC,
		"the HMAC of a token, as ASCII": []byte(base64.StdEncoding.EncodeToString(token.HMAC)),
	}
	// Only the active controller is certain to have an acknowledged record. Brokers fetch it asynchronously.
	metadata := copyDir(t, c.MetadataDir(c.active(t)))
	segments, err := filepath.Glob(filepath.Join(metadata, "*.log"))
	require.NoError(t, err)
	shown := dumped(t, "json", true, segments...)
	require.True(t, holds(shown, stored[:]), "the SCRAM stored key is in the log")
	require.True(t, holds(shown, []byte(configPassword)), "the password from a config is in the log")
	require.Contains(t, shown, token.TokenID, "the token is in the log")

	outputs := c.outputs(t)
	for _, format := range []string{"text", "json", "yaml"} {
		outputs["dump of the metadata as "+format] = dumped(t, format, false, metadata)
	}
	for what, secret := range secrets {
		for where, text := range outputs {
			require.False(t, holds(text, secret), "%s is in %s", what, where)
		}
	}
}

// outputs returns the log, HTTP responses and formatted image of the sidecar with scope "all", keyed by source.
func (c *fixture) outputs(t *testing.T) map[string]string {
	outputs := map[string]string{"its log": c.all.output.String()}
	paths := []string{"/healthz", "/readyz", "/metrics", "/v1/status", "/v1/groups", "/v1/topics", "/v1/verify", "/v1/nothing", "/"}
	for _, g := range c.groups() {
		paths = append(paths, "/v1/groups/"+g.id)
		for _, topic := range g.topics {
			paths = append(paths, "/v1/topics/"+topic)
		}
	}
	for _, path := range paths {
		outputs[path] = string(get(t, c.all.Address(), path))
	}
	outputs["the text of the image"] = string(c.all.View().Image.AppendText(nil, wire.HideSecrets))
	return outputs
}

// delegationToken creates a delegation token, which requires an authenticated connection.
func (c *fixture) delegationToken(t *testing.T) kadm.DelegationToken {
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.SecuredBootstrap()...), kgo.SASL(plain.Auth{User: tokenOwner, Pass: plainPassword}.AsMechanism()))
	require.NoError(t, err)
	defer cl.Close()
	token, err := kadm.NewClient(cl).CreateDelegationToken(within(t), kadm.CreateDelegationToken{})
	require.NoError(t, err)
	return token
}

func sum(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// holds reports whether text contains secret in any common encoding.
func holds(text string, secret []byte) bool {
	for _, form := range []string{
		string(secret), hex.EncodeToString(secret), fmt.Sprintf("%X", secret),
		base64.RawStdEncoding.EncodeToString(secret), base64.RawURLEncoding.EncodeToString(secret),
		fmt.Sprint(secret),
	} {
		if bytes.Contains([]byte(text), []byte(form)) {
			return true
		}
	}
	return false
}
