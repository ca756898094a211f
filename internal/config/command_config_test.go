package config

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func loadProperties(t *testing.T, properties string, args ...string) (*Config, error) {
	path := filepath.Join(t.TempDir(), "client.properties")
	require.NoError(t, os.WriteFile(path, []byte("bootstrap.servers=SASL_SSL://a:9092\n"+properties), 0o600))
	return load(t, "", nil, append([]string{"--command-config", path, "--bootstrap-controller", "c:9093"}, args...)...)
}

const scramProperties = `security.protocol=sasl_ssl
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=ScramLoginModule required username="u" password="secret1";
ssl.truststore.location=trust.jks
ssl.truststore.password=secret2
`

const oauthProperties = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"

func TestCommandConfig(t *testing.T) {
	scram := SASL{Mechanism: ScramSHA512, Username: "u", Password: "secret1"}
	trust, off, none := TLS{Enabled: On, CAFile: "trust.jks", CAPassword: "secret2"}, TLS{Enabled: Off}, SASL{Mechanism: NoSASL}
	oauth := SASL{
		Mechanism: OAuthBearer, Username: "id", Password: "secret1", TokenURL: "https://idp/token", Scope: "kafka",
		Extensions: []string{"identityPoolId=pool-1", "logicalCluster=lkc-1"},
	}
	kerberos := func(k Kerberos) SASL { return SASL{Mechanism: GSSAPI, Kerberos: k} }
	for name, c := range map[string]struct {
		properties string
		args       []string
		tls        TLS
		sasl       SASL
		ignored    []string
	}{
		"SCRAM": {properties: scramProperties, tls: trust, sasl: scram},
		"unused properties": {
			properties: scramProperties + "acks=all\nsecret3\nrequest.timeout.ms=1\n", tls: trust, sasl: scram,
			ignored: []string{"acks", "request.timeout.ms", "1 unrecognized line"},
		},
		"the protocol decides": {
			properties: scramProperties + "security.protocol=PLAINTEXT", tls: off, sasl: none,
			ignored: []string{"sasl.jaas.config", "sasl.mechanism", "ssl.truststore.location", "ssl.truststore.password"},
		},
		"flags take precedence": {
			properties: scramProperties, args: []string{"--kafka.sasl.password-file=p", "--kafka.tls.ca-file=ca.p12"},
			tls:  TLS{Enabled: On, CAFile: "ca.p12", CAPassword: "secret2"},
			sasl: SASL{Mechanism: ScramSHA512, Username: "u", PasswordFile: "p"}, ignored: []string{"sasl.jaas.config password"},
		},
		"explicit auto": {
			properties: "security.protocol=SSL", args: []string{"--kafka.tls.enabled=auto"}, tls: TLS{Enabled: On}, sasl: none,
		},
		"key store": {
			properties: "security.protocol=SSL\nssl.keystore.location=k.jks\nssl.keystore.type=JKS\n" +
				"ssl.keystore.password=secret1\nssl.key.password=secret2\nssl.endpoint.identification.algorithm=  \n",
			tls:  TLS{Enabled: On, KeystoreFile: "k.jks", KeystorePassword: "secret1", KeyPassword: "secret2", SkipNameCheck: true},
			sasl: none,
		},
		"inline PEM": {
			properties: "security.protocol=SSL\nssl.truststore.certificates=ca \\\n  text\nssl.keystore.key=secret1\n" +
				"ssl.keystore.certificate.chain=chain\nssl.endpoint.identification.algorithm=https",
			tls: TLS{Enabled: On, CAText: "ca text", CertText: "chain", KeyText: "secret1"}, sasl: none,
		},
		"OAuth": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.login.callback.handler.class=H\n" +
				"sasl.oauthbearer.token.endpoint.url=https://idp/token\nsasl.jaas.config=M required clientId='id' " +
				"clientSecret='secret1' scope='kafka' extension_logicalCluster='lkc-1' extension_identityPoolId='pool-1';",
			tls: off, sasl: oauth,
		},
		"OAuth with a trust store and commas": {
			properties: oauthProperties + "sasl.oauthbearer.token.endpoint.url=https://idp\nsasl.jaas.config=M required clientId=id " +
				"clientSecret=secret1 ssl.truststore.location='idp.p12' ssl.truststore.password=secret2 ssl.truststore.type=PKCS12 " +
				"extension_identityPoolId='pool-1,pool-2' extension_subject='CN=a, OU=b;c=d';",
			tls: off, sasl: SASL{
				Mechanism: OAuthBearer, Username: "id", Password: "secret1", TokenURL: "https://idp", TokenCAFile: "idp.p12",
				TokenCAPassword: "secret2", Extensions: []string{"identityPoolId=pool-1,pool-2", "subject=CN=a, OU=b;c=d"},
			},
		},
		"Strimzi": {
			properties: oauthProperties + "sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler\n" +
				"sasl.jaas.config=M required oauth.token.endpoint.uri='https://idp' oauth.client.id=id oauth.client.secret=secret1 " +
				"oauth.audience=kafka oauth.ssl.truststore.location='idp.p12' oauth.ssl.truststore.password=secret2 " +
				"oauth.ssl.truststore.type=PKCS12 oauth.sasl.extension.pool=a;",
			tls: off, sasl: SASL{
				Mechanism: OAuthBearer, Username: "id", Password: "secret1", TokenURL: "https://idp", Audience: "kafka",
				TokenCAFile: "idp.p12", TokenCAPassword: "secret2", Extensions: []string{"pool=a"},
			},
		},
		"Strimzi with inline PEM": {
			properties: oauthProperties + "sasl.jaas.config=M required oauth.token.endpoint.uri='https://idp' oauth.client.id=id " +
				"oauth.client.secret=secret1 oauth.ssl.truststore.certificates='ca text';",
			tls: off, sasl: SASL{Mechanism: OAuthBearer, Username: "id", Password: "secret1", TokenURL: "https://idp", TokenCAText: "ca text"},
		},
		"Strimzi with a token file": {
			properties: oauthProperties + "sasl.jaas.config=M required oauth.access.token.location='/run/t' oauth.audience=kafka;",
			tls:        off, sasl: SASL{Mechanism: OAuthBearer, TokenFile: "/run/t"}, ignored: []string{"sasl.jaas.config oauth.audience"},
		},
		"librdkafka with Google's local server": {
			properties: "security.protocol=SASL_SSL\nsasl.mechanisms=OAUTHBEARER\nsasl.oauthbearer.method=oidc\n" +
				"sasl.oauthbearer.token.endpoint.url=localhost:14293\nsasl.oauthbearer.client.id=unused\n" +
				"sasl.oauthbearer.client.secret=unused\nssl.ca.location=probe\nhttps.ca.location=probe",
			tls:  TLS{Enabled: On},
			sasl: SASL{Mechanism: OAuthBearer, Username: "unused", Password: "unused", TokenURL: "http://localhost:14293"},
		},
		"OAuth token file": {
			properties: "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=file:///run/t",
			tls:        TLS{Enabled: On}, sasl: SASL{Mechanism: OAuthBearer, TokenFile: "/run/t"},
		},
		"librdkafka": {
			properties: "security.protocol=SASL_SSL\nsasl.mechanisms=SCRAM-SHA-512\nsasl.username=u\nsasl.password=secret1\n" +
				"ssl.ca.location=ca.pem\nssl.certificate.location=c.pem\nssl.key.location=k.pem",
			tls: TLS{Enabled: On, CAFile: "ca.pem", CertFile: "c.pem", KeyFile: "k.pem"}, sasl: scram,
		},
		"librdkafka with OAuth": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.mechanisms=OAUTHBEARER\nsasl.oauthbearer.method=oidc\n" +
				"sasl.oauthbearer.client.id=id\nsasl.oauthbearer.client.secret=secret1\nsasl.oauthbearer.scope=kafka\n" +
				"sasl.oauthbearer.token.endpoint.url=https://idp/token\n" +
				"sasl.oauthbearer.extensions=identityPoolId=pool-1,logicalCluster=lkc-1",
			tls: off, sasl: oauth,
		},
		"Kerberos keytab": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=broker\nsasl.jaas.config=M required " +
				"useKeyTab=true storeKey=true useTicketCache=false keyTab='file:///k.keytab' principal='u@R' debug=true;",
			tls: off, sasl: kerberos(Kerberos{ServiceName: "broker", Principal: "u@R", KeytabFile: "/k.keytab"}),
			ignored: []string{"sasl.jaas.config debug"},
		},
		"Kerberos default keytab": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=M required useKeyTab=true principal=u;",
			tls:        off, sasl: kerberos(Kerberos{Principal: "u", KeytabFile: "/etc/krb5.keytab"}),
		},
		"Kerberos ticket cache": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=GSSAPI\nsasl.jaas.config=M required " +
				"useTicketCache=true ticketCache='FILE:/cache' serviceName=broker keyTab='/unused';",
			tls: off, sasl: kerberos(Kerberos{ServiceName: "broker", TicketCache: "/cache"}), ignored: []string{"sasl.jaas.config keyTab"},
		},
		"Kerberos by default": {properties: "security.protocol=SASL_PLAINTEXT", tls: off, sasl: kerberos(Kerberos{})},
		"Kerberos flags take precedence": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=M required useKeyTab=true keyTab='/k';",
			args:       []string{"--kafka.sasl.kerberos.ticket-cache=/cache"},
			tls:        off, sasl: kerberos(Kerberos{TicketCache: "/cache"}), ignored: []string{"sasl.jaas.config keyTab"},
		},
		"librdkafka with Kerberos": {
			properties: "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=broker\nsasl.kerberos.principal=u\n" +
				"sasl.kerberos.keytab=/k.keytab\nsasl.kerberos.kinit.cmd=kinit",
			tls: off, sasl: kerberos(Kerberos{ServiceName: "broker", Principal: "u", KeytabFile: "/k.keytab"}),
			ignored: []string{"sasl.kerberos.kinit.cmd"},
		},
		"IAM": {
			properties: "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\n" +
				"sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler\n" +
				"sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required awsProfileName='p' " +
				"awsRoleArn='arn:aws:iam::1:role/r' awsRoleSessionName='name' awsRoleExternalId='x' awsStsRegion='us-west-2';",
			tls: TLS{Enabled: On},
			sasl: SASL{Mechanism: AWSMSKIAM, AWS: AWS{
				Profile: "p", RoleARN: "arn:aws:iam::1:role/r", RoleSessionName: "name", ExternalID: "x", STSRegion: "us-west-2",
			}},
		},
		"IAM with OAUTHBEARER": {
			properties: "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.jaas.config=M required awsProfileName='p';\n" +
				"sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler\n" +
				"sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler\n",
			tls: TLS{Enabled: On}, sasl: SASL{Mechanism: OAuthBearer, AWS: AWS{SignToken: true, Profile: "p"}},
		},
		"IAM by flag": {args: []string{"--kafka.sasl.mechanism=aws-msk-iam"}, tls: off, sasl: SASL{Mechanism: AWSMSKIAM}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := loadProperties(t, c.properties, c.args...)
			require.NoError(t, err)
			require.Equal(t, []string{"a:9092"}, got.Kafka.Bootstrap)
			require.Equal(t, c.ignored, got.Kafka.IgnoredProperties)
			for _, s := range []Security{got.Kafka.Security, got.Controllers} {
				require.Equal(t, c.tls, s.TLS)
				require.Equal(t, c.sasl, s.SASL)
			}
			effective, err := got.Effective()
			require.NoError(t, err)
			require.NotRegexp(t, `secret\d`, effective)
		})
	}
}

func TestCommandConfigErrors(t *testing.T) {
	for properties, want := range map[string]string{
		"security.protocol=secret1":         "security.protocol must be PLAINTEXT",
		scramProperties + "sasl.mechanism=": "sasl.mechanism is missing",
		"security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=M required awsRoleAccessKeyId=secret1;": "awsRoleAccessKeyId",
		"security.protocol=SASL_SSL\nsasl.mechanism=secret1":                                                              "sasl.mechanism is invalid",
		"config.providers=file": "config.providers is not supported",
		scramProperties + `sasl.jaas.config=M required password="secret1"`: "sasl.jaas.config: the final semicolon is missing",

		oauthProperties + "sasl.oauthbearer.token.endpoint.url=localhost.example:80":                                     "expected URL",
		oauthProperties + "sasl.login.callback.handler.class=com.example.secret1":                                        "cannot run the class in sasl.login.callback.handler.class",
		oauthProperties + "sasl.login.callback.handler.class=com.google.cloud.hosted.kafka.auth.GcpLoginCallbackHandler": "kafka_gcp_credentials_server.py",
	} {
		_, err := loadProperties(t, properties)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret1")
	}
	_, err := loadProperties(t, scramProperties, "--controllers.sasl.mechanism=OAUTHBEARER", "--controllers.sasl.token-url=https://idp")
	require.ErrorContains(t, err, "controllers.sasl.username is not set", "the SCRAM password must not go to the token endpoint")
	_, err = load(t, "kafka: {security.protocol: SSL}", nil)
	require.ErrorContains(t, err, "kafka.command-config")
}

// Each error appears once, and names properties instead of settings.
func TestErrorsNameClientProperties(t *testing.T) {
	const ssl, plain = "security.protocol=SSL\n", "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n"
	for properties, want := range map[string]string{
		plain:                                  "sasl.mechanism in FILE is PLAIN but the JAAS option username in FILE is not set",
		plain + "sasl.username=u":              "sasl.mechanism in FILE is PLAIN but sasl.password in FILE is not set",
		ssl + "ssl.keystore.key=k":             "ssl.keystore.certificate.chain in FILE and ssl.keystore.key in FILE must be set together",
		ssl + "ssl.key.location=k":             "ssl.certificate.location in FILE and ssl.key.location in FILE must be set together",
		ssl + "ssl.truststore.location=absent": "ssl.truststore.location in FILE: open absent: no such file or directory",
	} {
		c, err := loadProperties(t, properties)
		if err == nil {
			err = c.Readable()
		}
		require.Error(t, err, properties)
		require.Equal(t, want, regexp.MustCompile(`\S+client\.properties`).ReplaceAllString(err.Error(), "FILE"))
	}
}

func TestKerberosAndAWSConflicts(t *testing.T) {
	for args, want := range map[string]string{
		"kerberos.principal=u":        "kafka.sasl.kerberos settings apply only",
		"aws.profile=p":               "kafka.sasl.aws settings apply only",
		"mechanism=GSSAPI username=u": "selects Kerberos",
		"mechanism=GSSAPI kerberos.keytab-file=k kerberos.ticket-cache=c": "use only one",
		"mechanism=OAUTHBEARER aws.sign-token token-file=t":               "selects AWS IAM",
		"mechanism=AWS_MSK_IAM aws.external-id=x":                         "kafka.sasl.aws.role-arn is not",
		"mechanism=AWS_MSK_IAM aws.role-arn=kafka":                        "expected an ARN",
	} {
		_, err := loadProperties(t, "", strings.Fields(strings.ReplaceAll(" "+args, " ", " --kafka.sasl."))...)
		require.ErrorContains(t, err, want, args)
	}
}

// Controllers with their own keytab inherit the realm's settings, but not the principal.
func TestControllersInheritKerberos(t *testing.T) {
	c, err := loadProperties(t, "security.protocol=SASL_SSL\nsasl.kerberos.service.name=broker\nsasl.kerberos.principal=u",
		"--controllers.sasl.kerberos.keytab-file=k")
	require.NoError(t, err)
	require.Equal(t, SASL{Mechanism: GSSAPI, Kerberos: Kerberos{ServiceName: "broker", KeytabFile: "k"}}, c.Controllers.SASL)
}

func TestFingerprintCoversSecrets(t *testing.T) {
	c, err := loadProperties(t, scramProperties)
	require.NoError(t, err)
	secrets := []*Secret{&c.Kafka.TLS.CAText, &c.Kafka.TLS.CertText, &c.Kafka.TLS.KeyText, &c.Kafka.SASL.TokenCAText}
	for _, s := range c.settings() {
		if s.isSecret() {
			secrets = append(secrets, s.value.(*scalar[Secret]).target)
		}
	}
	for _, secret := range secrets {
		*secret = "original"
		before, err := c.Fingerprint()
		require.NoError(t, err)
		*secret = "rotated"
		after, err := c.Fingerprint()
		require.NoError(t, err)
		require.NotEqual(t, before, after)
		require.NotContains(t, after, "rotated")
	}
}

func TestExtensionSeparators(t *testing.T) {
	for text, want := range map[string][]string{
		"a=1,b=2; c=3 d=4,":  {"a=1", "b=2", "c=3", "d=4"},
		"pool=p-1,p-2, b=2":  {"pool=p-1,p-2", "b=2"},
		`pool=p-1\,p-2`:      {"pool=p-1,p-2"},
		`dn=CN=a\, OU=b,c=3`: {"dn=CN=a, OU=b", "c=3"},
	} {
		args := []string{"--kafka.sasl.mechanism=OAUTHBEARER", "--kafka.sasl.token-file=t", "--kafka.sasl.extensions", text}
		c, err := load(t, "kafka: {bootstrap: [a:9092]}", nil, args...)
		require.NoError(t, err, text)
		require.Equal(t, want, c.Kafka.SASL.Extensions)
		effective, err := c.Effective()
		require.NoError(t, err)
		c, err = load(t, effective, nil)
		require.NoError(t, err, text)
		require.Equal(t, want, c.Kafka.SASL.Extensions, "the effective configuration loads with the same values")
	}
}
