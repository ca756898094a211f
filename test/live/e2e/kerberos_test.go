//go:build e2e && unix

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// kerberized is a cluster whose secured listeners accept only GSSAPI, and end each session after 3 s. Kafka
// rejects a second re-authentication within a second, so the sessions cannot be much shorter.
type kerberized struct {
	*realkafka.Cluster
	kdc *kdc
}

const krb5LoginModule = "com.sun.security.auth.module.Krb5LoginModule required "

// TestKerberos authenticates to a real broker and controller with tickets from MIT's KDC. The gate does not run it.
func TestKerberos(t *testing.T) {
	if !hasNewest(t) {
		return // the behavior is the same on every release
	}
	parallel(t)
	k := &kerberized{kdc: startKDC(t)}
	k.kdc.admin(t, "addprinc -randkey broker/localhost") // clients look up the name of 127.0.0.1
	properties := map[string]string{
		"sasl.kerberos.service.name": "broker", "connections.max.reauth.ms": "3000",
		"super.users": "User:ANONYMOUS;User:" + sidecarUser,
	}
	keytab := k.kdc.newKeys(t, "broker/localhost", "broker.keytab", "")
	for _, listener := range []string{"listener.name.secured.", "listener.name.secured_controller."} {
		properties[listener+"sasl.enabled.mechanisms"] = "GSSAPI"
		properties[listener+"gssapi.sasl.jaas.config"] = fmt.Sprintf(
			`%suseKeyTab=true storeKey=true isInitiator=false keyTab=%q principal="broker/localhost";`, krb5LoginModule, keytab)
	}
	k.Cluster = realkafka.Start(t, realkafka.Config{
		Controllers: 1, Brokers: 1, Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT"},
		Properties: properties, JavaOptions: []string{k.javaOption()},
	})
	t.Run("client.properties", k.clientProperties)
	t.Run("ticket expiry and key rotation", k.expiry)
	t.Run("ticket cache renewal", k.cacheRenewal)
	t.Run("SHA-2 keys", k.sha2)
	t.Run("advice", k.advice)
	t.Run("KDC outage", k.outage)
}

func (k *kerberized) javaOption() string {
	return "-Djava.security.krb5.conf=" + k.kdc.path("krb5.conf")
}

// addClient creates a principal that needs pre-authentication, and returns its keytab. options are for addprinc.
func (k *kerberized) addClient(t *testing.T, name, options string) (keytab string) {
	k.kdc.admin(t, "addprinc -randkey +requires_preauth "+options+" "+name)
	return k.kdc.newKeys(t, name, name+".keytab", "")
}

// access returns the broker access for the given flags.
func (k *kerberized) access(t *testing.T, args ...string) *kafkaclient.Access {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	loader := config.NewLoader(flags)
	require.NoError(t, flags.Parse(append([]string{
		"--bootstrap-server", k.SecuredBootstrap()[0], "--bootstrap-controller", k.SecuredControllerBootstrap()[0],
		"--kafka.sasl.kerberos.config-file", k.kdc.path("krb5.conf"),
	}, args...)))
	c, err := loader.Load(nil)
	require.NoError(t, err)
	require.Empty(t, c.Kafka.IgnoredProperties)
	return kafkaclient.New("kafka", c.Kafka.Security, "e2e")
}

// withSettings returns the broker access for kraftside's own Kerberos settings, given as NAME=VALUE.
func (k *kerberized) withSettings(t *testing.T, settings ...string) *kafkaclient.Access {
	args := []string{"--kafka.sasl.mechanism=GSSAPI", "--kafka.sasl.kerberos.service-name=broker"}
	for _, s := range settings {
		args = append(args, "--kafka.sasl.kerberos."+s)
	}
	return k.access(t, args...)
}

func (k *kerberized) newClient(t *testing.T, a *kafkaclient.Access) *kgo.Client {
	client, err := a.NewClient(k.SecuredBootstrap())
	require.NoError(t, err)
	return client
}

// connect sends a request over a new connection.
func (k *kerberized) connect(t *testing.T, a *kafkaclient.Access) error {
	client := k.newClient(t, a)
	defer client.Close()
	_, err := kafkaclient.ClusterID(within(t), client)
	return err
}

// clientProperties uses the same files with Kafka's own tool and with kraftside, and runs a sidecar with one of them.
func (k *kerberized) clientProperties(t *testing.T) {
	keytab, cache := k.addClient(t, sidecarUser, ""), k.kdc.path("cache")
	k.kdc.run(t, "kinit", "-k", "-t", keytab, "-c", cache, sidecarUser)
	const common = "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=broker\n"
	const jaas = common + "sasl.jaas.config=" + krb5LoginModule
	files := map[string]string{
		"keytab":       jaas + fmt.Sprintf(`useKeyTab=true storeKey=true keyTab=%q principal="%s@%s";`, keytab, sidecarUser, realm),
		"ticket cache": jaas + fmt.Sprintf("useTicketCache=true ticketCache=%q;\nsasl.mechanism=GSSAPI", cache),
		"librdkafka":   common + "sasl.kerberos.keytab=" + keytab + "\nsasl.kerberos.principal=" + sidecarUser,
	}
	tools, err := jvm.StartProcess(t.Context(), k.Version(), "Tools", filepath.Join(t.TempDir(), "tools.log"),
		[]string{"-XX:TieredStopAtLevel=1", "-Xmx128m", k.javaOption()})
	require.NoError(t, err)
	defer func() { require.NoError(t, tools.Kill()) }()
	for name, text := range files {
		path := k.kdc.write(t, "client.properties", []byte(text))
		if name != "librdkafka" {
			output := tool{class: "ClusterTool", args: "cluster-id --command-config " + path}.run(t, tools, k.SecuredBootstrap()[0])
			require.Contains(t, output, k.ID, name)
		}
		a := k.access(t, "--command-config", path)
		require.Empty(t, a.CheckFiles(), name)
		require.NoError(t, k.connect(t, a), name)
	}

	kraftside := build(t).with("KRB5_CONFIG=" + k.kdc.path("krb5.conf"))
	sidecar := kraftside.start(t, k.SecuredControllerBootstrap(), k.SecuredBootstrap(), t.TempDir(),
		"--command-config", k.kdc.write(t, "client.properties", []byte(files["keytab"])))
	_, err = k.Admin().CreateTopic(within(t), 1, 1, nil, "orders")
	require.NoError(t, err)
	eventually(t, "the sidecar follows the controller", func() error { return kraftside.prints(sidecar, 0, "topics", "orders") })
	eventually(t, "the sidecar is healthy", func() error { return kraftside.prints(sidecar, 0, "status") })
	sidecar.stop(t)
}

// expiry keeps one connection in use while several tickets expire, and then replaces the principal's keys.
func (k *kerberized) expiry(t *testing.T) {
	a := k.withSettings(t, "keytab-file="+k.addClient(t, "brief", "-maxlife 4sec -maxrenewlife 0sec"))
	client := k.newClient(t, a)
	defer client.Close()
	for began := time.Now(); time.Since(began) < 10*time.Second; pause(t, 100*time.Millisecond) {
		_, err := kafkaclient.ClusterID(within(t), client)
		require.NoError(t, err)
	}
	require.GreaterOrEqual(t, k.kdc.requests(t, "TGS_REQ", "brief"), 2)

	k.kdc.newKeys(t, "brief", "brief.keytab", "-e aes128-cts-hmac-sha1-96:normal")
	before := k.kdc.requests(t, "AS_REQ", "brief")
	require.NoError(t, k.connect(t, a))
	require.Greater(t, k.kdc.requests(t, "AS_REQ", "brief"), before)
}

// cacheRenewal lets a ticket cache expire, and renews it with kinit.
func (k *kerberized) cacheRenewal(t *testing.T) {
	keytab, cache := k.addClient(t, "person", ""), k.kdc.path("person.cache")
	k.kdc.run(t, "kinit", "-k", "-t", keytab, "-c", cache, "-l", "2s", "person")
	t.Log("waiting for the ticket to expire")
	pause(t, 3*time.Second)
	a := k.withSettings(t, "ticket-cache=FILE:"+cache)
	require.Contains(t, a.Advice(k.connect(t, a)), "kinit")
	k.kdc.run(t, "kinit", "-k", "-t", keytab, "-c", cache, "person")
	require.NoError(t, k.connect(t, a))
}

// sha2 uses a keytab that has only the encryption type aes256-sha2 (RFC 8009).
func (k *kerberized) sha2(t *testing.T) {
	k.addClient(t, "modern", "")
	keytab := k.kdc.newKeys(t, "modern", "modern.keytab", "-e aes256-cts-hmac-sha384-192:normal")
	require.NoError(t, k.connect(t, k.withSettings(t, "keytab-file="+keytab)))
}

func (k *kerberized) advice(t *testing.T) {
	keytab, outdated := k.addClient(t, "valid", ""), k.addClient(t, "outdated", "")
	k.kdc.admin(t, "cpw -randkey outdated")
	k.kdc.admin(t, "addprinc -randkey other/localhost")
	for advice, settings := range map[string][]string{
		"the KDC has no principal typo/localhost": {"keytab-file=" + keytab, "service-name=typo"},
		"the server rejected the Kerberos ticket": {"keytab-file=" + keytab, "service-name=other"},
		"keytab-file has its current keys":        {"keytab-file=" + outdated},
	} {
		a := k.withSettings(t, settings...)
		err := k.connect(t, a)
		t.Logf("%v: %s", err, a.Advice(err))
		require.Contains(t, a.Advice(err), advice)
	}
}

// outage stops the KDC. A client that has a ticket keeps connecting, and a client without one recovers afterward.
func (k *kerberized) outage(t *testing.T) {
	keytab := "keytab-file=" + k.addClient(t, "patient", "")
	early, late := k.withSettings(t, keytab), k.withSettings(t, keytab)
	for range 3 {
		require.NoError(t, k.connect(t, early))
	}
	require.Equal(t, 1, k.kdc.requests(t, "AS_REQ", "patient"))
	require.Equal(t, 1, k.kdc.requests(t, "TGS_REQ", "patient"))
	k.kdc.stop()
	require.NoError(t, k.connect(t, early))
	require.Contains(t, late.Advice(k.connect(t, late)), "the KDC is unreachable")
	k.kdc.start(t)
	eventually(t, "the client recovers", func() error { return k.connect(t, late) })
}
