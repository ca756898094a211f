//go:build e2e && unix

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/kafkaclient/certfile"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// clientProperties connects to the broker with several client.properties files, first with Kafka's own tool and then
// with kraftside's client.
func (s *securedCluster) clientProperties(t *testing.T, protocol string) {
	s.writeJavaStores(t)
	trust := "ssl.truststore.location=" + s.files.path("trust.jks") + "\n"
	oneLine := func(name string) string {
		return strings.ReplaceAll(string(s.files.read(t, name)), "\n", " \\\n") + "\n"
	}
	files := map[string]string{
		"JKS": trust + "ssl.keystore.location=" + s.files.path("key.jks") +
			"\nssl.keystore.password=storepass\nssl.key.password=keypass\nssl.endpoint.identification.algorithm=\n",
		"PKCS12": trust + "ssl.keystore.type=PKCS12\nssl.keystore.location=" + s.files.path("key.p12") +
			"\nssl.keystore.password=storepass\n",
		"inline PEM": "ssl.truststore.type=PEM\nssl.keystore.type=PEM\nssl.truststore.certificates=" + oneLine("ca.pem") +
			"ssl.keystore.certificate.chain=" + oneLine("ours.cert") + "ssl.keystore.key=" + oneLine("ours.key"),
	}
	if protocol == "SASL_SSL" {
		const jaas = "sasl.jaas.config : org.apache.kafka.common.security."
		files = map[string]string{
			"SCRAM, saved on Windows": trust + "sasl.mechanism : SCRAM-SHA-512  \r\n" + jaas +
				"scram.ScramLoginModule required \\\r\n  username=\"sidecar\" \\\r\n  password=\"secret 512\"; \r\n",
			"OAuth": trust + "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=" + tokenEndpoint(t) +
				"\nsasl.login.callback.handler.class=" +
				"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler\n" + jaas +
				"oauthbearer.OAuthBearerLoginModule required clientId='id' clientSecret='secret' extension_logicalCluster='lkc-1';",
		}
	}
	tools, err := jvm.StartProcess(t.Context(), s.Version(), "Tools", filepath.Join(t.TempDir(), "tools.log"),
		[]string{"-XX:TieredStopAtLevel=1", "-Xmx128m"})
	require.NoError(t, err)
	defer func() { require.NoError(t, tools.Kill()) }()
	for name, text := range files {
		path, address := s.files.write(t, "client.properties", []byte("security.protocol="+protocol+"\n"+text)), s.SecuredBootstrap()[0]
		if name != "OAuth" { // Java's client rejects the unsigned tokens that this listener requires
			output := tool{class: "ClusterTool", args: "cluster-id --command-config " + path}.run(t, tools, address)
			require.Contains(t, output, s.ID, name)
		}

		flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
		loader := config.NewLoader(flags)
		require.NoError(t, flags.Parse([]string{
			"--bootstrap-server", address, "--command-config", path, "--bootstrap-controller", s.SecuredControllerBootstrap()[0],
		}))
		c, err := loader.Load(nil)
		require.NoError(t, err, name)
		require.Empty(t, c.Kafka.IgnoredProperties, name)
		client, err := kafkaclient.New("kafka", c.Kafka.Security, "e2e").NewClient(c.Kafka.Bootstrap)
		require.NoError(t, err)
		id, err := kafkaclient.ClusterID(s.ctx, client)
		client.Close()
		require.NoError(t, err, name)
		require.Equal(t, s.ID, id, name)
	}
}

// writeJavaStores converts the CA and the client certificate to trust.jks, key.jks and key.p12.
func (s *securedCluster) writeJavaStores(t *testing.T) {
	pair, err := certfile.KeyPair(append(s.files.read(t, "ours.cert"), s.files.read(t, "ours.key")...), "", "")
	require.NoError(t, err)
	store, err := pkcs12.Modern.Encode(pair.PrivateKey, pair.Leaf, nil, "storepass")
	require.NoError(t, err)
	s.files.write(t, "key.p12", store)
	for _, args := range []string{
		"-importcert -noprompt -file ca.pem -keystore trust.jks -storetype JKS -storepass storepass",
		"-importkeystore -srckeystore key.p12 -srcstorepass storepass -srcalias 1 " +
			"-destkeystore key.jks -deststoretype JKS -deststorepass storepass -destkeypass keypass",
	} {
		keytool := exec.CommandContext(t.Context(), "keytool", strings.Fields(args)...)
		keytool.Dir = s.files.dir
		out, err := keytool.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
}

// tokenEndpoint returns the URL of an OAuth token endpoint that issues unsigned tokens to the client id:secret.
func tokenEndpoint(t *testing.T) string {
	token, err := realkafka.UnsecuredToken(sidecarUser)
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id != "id" || secret != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":3600}`, token)
	}))
	t.Cleanup(server.Close)
	return server.URL
}
