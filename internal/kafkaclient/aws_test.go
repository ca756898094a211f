package kafkaclient

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
)

const (
	exampleRegion = "eu-west-1"
	amzDate       = "20060102T150405Z"
	mskBroker     = "b-1.demo.abc123.c2.kafka.us-east-1.amazonaws.com:9098" // only signed for, never dialed
)

var example = aws.Credentials{
	AccessKeyID: "AKIDEXAMPLE", SecretAccessKey: "example/secret+key", SessionToken: "example/session+token==",
}

// isolateAWS hides the host's AWS configuration, keeps the SDK on loopback, and sets the given NAME=VALUE variables.
func isolateAWS(t *testing.T, variables ...string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "") // restores the variable after the test
			require.NoError(t, os.Unsetenv(name))
		}
	}
	unexpected := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("unexpected AWS request: %s %s", r.Method, r.URL)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(unexpected.Close)
	absent := filepath.Join(t.TempDir(), "absent")
	for _, v := range append([]string{
		"AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL=" + unexpected.URL,
		"AWS_CONFIG_FILE=" + absent, "AWS_SHARED_CREDENTIALS_FILE=" + absent,
	}, variables...) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
}

func iamAccess(m config.Mechanism, s config.AWS) *Access {
	s.SignToken = m == config.OAuthBearer
	return New("kafka", config.Security{TLS: config.TLS{Enabled: config.Off}, SASL: config.SASL{Mechanism: m, AWS: s}}, "v1")
}

// signedFields returns the AWS_MSK_IAM payload that a would send to an MSK broker.
func signedFields(t *testing.T, a *Access) (fields map[string]string) {
	t.Helper()
	_, payload, err := a.mechanism().Authenticate(t.Context(), mskBroker)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(payload, &fields))
	return fields
}

func TestIAMMatchesJava(t *testing.T) {
	isolateAWS(t)
	recorded, err := os.ReadFile("testdata/msk/signed.txt")
	require.NoError(t, err)
	requireSameAsJava(t, string(recorded))
}

// requireSameAsJava signs at the times in the output of testdata/msk/Sign.java, and compares the results.
func requireSameAsJava(t *testing.T, output string) {
	lines := strings.Fields(output)
	require.Len(t, lines, 6)
	want, err := url.Parse(lines[0])
	require.NoError(t, err)
	at, err := time.Parse(amzDate, want.Query().Get("X-Amz-Date"))
	require.NoError(t, err)
	token, err := iamToken(t.Context(), example, exampleRegion, "java", at)
	require.NoError(t, err)
	got, err := decodeToken(token)
	require.NoError(t, err)
	require.Equal(t, []any{want.Scheme, want.Host, want.Query()}, []any{got.Scheme, got.Host, got.Query()})

	for _, line := range lines[1:] {
		var fields map[string]string
		require.NoError(t, json.Unmarshal([]byte(line), &fields))
		at, err := time.Parse(amzDate, fields["x-amz-date"])
		require.NoError(t, err)
		host := fields["host"]
		payload, err := iamPayload(t.Context(), example, host, cmp.Or(regionOf(host), exampleRegion), "java", at)
		require.NoError(t, err)
		require.JSONEq(t, line, string(payload))
		require.NoError(t, verifyIAM(config.AWSMSKIAM, []byte(line), host, fields["x-amz-credential"]),
			"the verifier of these tests accepts Java's signatures")
	}
}

func decodeToken(token string) (*url.URL, error) {
	text, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil {
		return nil, err
	}
	return url.Parse(string(text))
}

// verifyIAM checks that a SASL message for a broker on host was signed with the example secret key, for a credential
// that matches the pattern. It implements Signature Version 4 independently of the SDK.
func verifyIAM(m config.Mechanism, message []byte, host, pattern string) error {
	query := url.Values{}
	if m == config.OAuthBearer {
		token := strings.TrimSuffix(strings.TrimPrefix(string(message), "n,,\x01auth=Bearer "), "\x01\x01")
		u, err := decodeToken(token)
		if err != nil {
			return err
		}
		query, host = u.Query(), "kafka."+exampleRegion+".amazonaws.com"
		query.Del("User-Agent")
	} else {
		var fields map[string]string
		if err := json.Unmarshal(message, &fields); err != nil {
			return err
		}
		for key, value := range fields {
			if key == "action" || strings.HasPrefix(key, "x-amz-") {
				query.Set(strings.Replace(textproto.CanonicalMIMEHeaderKey(key), "headers", "Headers", 1), value)
			}
		}
	}
	credential, signature := query.Get("X-Amz-Credential"), query.Get("X-Amz-Signature")
	query.Del("X-Amz-Signature")
	_, scope, _ := strings.Cut(credential, "/")
	request := fmt.Sprintf("GET\n/\n%s\nhost:%s\n\nhost\n%x", query.Encode(), host, sha256.Sum256(nil))
	toSign := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", query.Get("X-Amz-Date"), scope, sha256.Sum256([]byte(request)))
	key := []byte("AWS4" + example.SecretAccessKey)
	for _, part := range append(strings.Split(scope, "/"), toSign) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	if signature != hex.EncodeToString(key) || !regexp.MustCompile(pattern).MatchString(credential) {
		return fmt.Errorf("access denied for %s", credential)
	}
	return nil
}

// startIAMVerifier starts a broker that authenticates with verifyIAM.
func startIAMVerifier(t *testing.T, m config.Mechanism) *kfake.Cluster {
	c := start(t)
	c.ControlKey(kmsg.SASLHandshake.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		response := r.ResponseKind().(*kmsg.SASLHandshakeResponse)
		if r.(*kmsg.SASLHandshakeRequest).Mechanism != string(m) {
			response.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		}
		return response, nil, true
	})
	c.ControlKey(kmsg.SASLAuthenticate.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		response := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		const credential = `^AKIDEXAMPLE/\d{8}/` + exampleRegion + `/kafka-cluster/aws4_request$`
		if verifyIAM(m, r.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes, "127.0.0.1", credential) != nil {
			response.ErrorCode = kerr.SaslAuthenticationFailed.Code
		} else if m == config.AWSMSKIAM {
			response.SASLAuthBytes = []byte(`{"version":"2020_10_22","request-id":"1"}`)
		}
		return response, nil, true
	})
	return c
}

// Both mechanisms authenticate with a profile, and use its new key after the file has been replaced.
func TestIAM(t *testing.T) {
	for _, m := range []config.Mechanism{config.AWSMSKIAM, config.OAuthBearer} {
		t.Run(string(m), func(t *testing.T) {
			f := newFiles(t)
			write := func(secret string) string {
				return f.write("credentials", []byte("[kafka]\naws_access_key_id=AKIDEXAMPLE\naws_secret_access_key="+secret))
			}
			isolateAWS(t, "AWS_REGION="+exampleRegion, "AWS_SHARED_CREDENTIALS_FILE="+write("outdated"))
			c, a := startIAMVerifier(t, m), iamAccess(m, config.AWS{Profile: "kafka"})
			_, err := ask(t, a, c.ListenAddrs())
			require.ErrorIs(t, err, kerr.SaslAuthenticationFailed)
			require.Contains(t, a.Advice(err), "kafka-cluster:Connect")

			write(example.SecretAccessKey)
			a.aws.mu.Lock() // the closed client may still be dialing
			until := a.aws.until
			a.aws.until = time.Time{}
			a.aws.mu.Unlock()
			require.WithinRange(t, until, time.Time{}, time.Now().Add(time.Minute))
			requireAnswer(t, a, c)
		})
	}
}

// fakeSTS issues credentials that are valid for an hour, except for roles whose name ends in "forbidden".
type fakeSTS struct {
	mu    sync.Mutex
	calls []string // action, session name, external ID and signing region
}

func (s *fakeSTS) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	action, region := r.FormValue("Action"), regexp.MustCompile(`[^/]+/sts`).FindString(r.Header.Get("Authorization"))
	s.calls = append(s.calls, strings.Join(strings.Fields(
		action+" "+r.FormValue("RoleSessionName")+" "+r.FormValue("ExternalId")+" "+region), " "))
	if strings.HasSuffix(r.FormValue("RoleArn"), "forbidden") {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `<ErrorResponse><Error><Code>AccessDenied</Code><Message>token secret1</Message></Error></ErrorResponse>`)
		return
	}
	fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>ASIA%d</AccessKeyId>`+
		`<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>%s</Expiration>`+
		`</Credentials></%[1]sResult></%[1]sResponse>`, action, len(s.calls), time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
}

func (s *fakeSTS) received() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.calls)
}

// isolateWithSTS is like isolateAWS, with a local STS endpoint.
func isolateWithSTS(t *testing.T, variables ...string) *fakeSTS {
	s := new(fakeSTS)
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	isolateAWS(t, append([]string{"AWS_ENDPOINT_URL_STS=" + server.URL}, variables...)...)
	return s
}

const exampleRole = "arn:aws:iam::123456789012:role/kafka"

var staticKeys = []string{"AWS_ACCESS_KEY_ID=AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY=secret1"}

// However a role is assumed, its session name is the same after a refresh, which happens well before the expiry.
func TestIAMRoles(t *testing.T) {
	f := newFiles(t)
	webIdentity := []string{"AWS_ROLE_ARN=" + exampleRole, "AWS_WEB_IDENTITY_TOKEN_FILE=" + f.write("jwt", []byte("jwt"))}
	profiles := []string{"AWS_CONFIG_FILE=" + f.write("config", []byte(
		"[profile keys]\naws_access_key_id=AKIDEXAMPLE\naws_secret_access_key=secret1\n"+
			"[profile role]\nsource_profile=keys\nregion=eu-north-1\nrole_arn="+exampleRole+"\n"))}
	for name, c := range map[string]struct {
		environment []string
		settings    config.AWS
		calls       []string
	}{
		"role": {staticKeys, config.AWS{RoleARN: exampleRole}, []string{"AssumeRole kraftside us-east-1/sts"}},
		"role with options": {
			append([]string{"AWS_REGION=eu-north-1"}, staticKeys...),
			config.AWS{RoleARN: exampleRole, RoleSessionName: "ours", ExternalID: "x1", STSRegion: "us-west-2"},
			[]string{"AssumeRole ours x1 us-west-2/sts"},
		},
		"role in a profile": {profiles, config.AWS{Profile: "role"}, []string{"AssumeRole kraftside eu-north-1/sts"}},
		"web identity":      {webIdentity, config.AWS{}, []string{"AssumeRoleWithWebIdentity kraftside"}},
		"named web identity": {
			append([]string{"AWS_ROLE_SESSION_NAME=theirs"}, webIdentity...), config.AWS{},
			[]string{"AssumeRoleWithWebIdentity theirs"},
		},
		"web identity, then a role": {
			webIdentity, config.AWS{RoleARN: exampleRole},
			[]string{"AssumeRoleWithWebIdentity kraftside", "AssumeRole kraftside us-east-1/sts"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			sts, a := isolateWithSTS(t, c.environment...), iamAccess(config.AWSMSKIAM, c.settings)
			for refresh := 1; refresh <= 2; refresh++ {
				a.aws.until = time.Time{}
				for range 2 {
					want := fmt.Sprintf(`^ASIA%d/\d{8}/us-east-1/`, refresh*len(c.calls))
					require.Regexp(t, want, signedFields(t, a)["x-amz-credential"])
				}
				require.Equal(t, slices.Repeat(c.calls, refresh), sts.received())
				require.Greater(t, a.aws.expires.Sub(a.aws.until), 10*time.Minute)
			}
		})
	}
}

func TestIAMErrors(t *testing.T) {
	process := "AWS_CONFIG_FILE=" + newFiles(t).write("config", []byte("[default]\ncredential_process=echo secret1\n"))
	for name, c := range map[string]struct {
		environment []string
		settings    config.AWS
		err, advice string
	}{
		"no credentials":     {nil, config.AWS{}, "get AWS credentials", "provide AWS credentials"},
		"no region":          {append([]string{"AWS_REGION="}, staticKeys...), config.AWS{}, "no AWS region", "AWS_REGION"},
		"unknown profile":    {nil, config.AWS{Profile: "typo"}, "typo", "kafka.sasl.aws.profile"},
		"credential process": {[]string{process}, config.AWS{}, "credential_process", "provide AWS credentials"},
		"forbidden role": {
			staticKeys, config.AWS{RoleARN: exampleRole + "-forbidden"},
			`STS AssumeRole failed with "AccessDenied"`, "kafka.sasl.aws.role-arn",
		},
	} {
		t.Run(name, func(t *testing.T) {
			isolateWithSTS(t, append([]string{"AWS_REGION=" + exampleRegion}, c.environment...)...)
			a := iamAccess(config.AWSMSKIAM, c.settings)
			require.Empty(t, a.CheckFiles())
			_, err := ask(t, a, startIAMVerifier(t, config.AWSMSKIAM).ListenAddrs())
			require.ErrorContains(t, err, c.err)
			require.NotContains(t, err.Error(), "secret1")
			require.Contains(t, a.Advice(err), c.advice)
		})
	}
}

func TestRegionOf(t *testing.T) {
	for host, want := range map[string]string{
		"B-1.my-prod-1.abc123.c2.Kafka.US-EAST-1.amazonaws.com.": "us-east-1",
		"vpce-0abc.kafka.eu-central-2.vpce.amazonaws.com":        "eu-central-2",
		"b-1.demo.abc123.c2.kafka.eusc-de-east-1.amazonaws.eu":   "eusc-de-east-1",
		"b-1.demo.abc123.c2.kafka.us-west-2.api.aws":             "us-west-2",
		"b-1.kafka.my-prod-1.example.com":                        "",
		"127.0.0.1":                                              "",
	} {
		require.Equal(t, want, regionOf(host), host)
	}
}

// Like aws-msk-iam-auth, kraftside finds the region of a custom domain name in that name, or in the instance metadata.
func TestRegionOfCustomDomain(t *testing.T) {
	instance := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
		fmt.Fprint(w, `{"region":"ca-west-1"}`)
	}))
	defer instance.Close()
	for _, c := range []struct{ host, configured, want string }{
		{"b-1.kafka.example.test", "", "ca-west-1"},
		{"b-1.msk-ap-southeast-2.example.test", "", "ap-southeast-2"},
		{"b-1.us-gov-west-1.example.test", "", "us-gov-west-1"},
		{"b-1.us-east-1.example.test", "eu-west-1", "eu-west-1"},
	} {
		isolateAWS(t, append([]string{
			"AWS_EC2_METADATA_SERVICE_ENDPOINT=" + instance.URL, "AWS_EC2_METADATA_DISABLED=false", "AWS_REGION=" + c.configured,
		}, staticKeys...)...)
		_, payload, err := iamAccess(config.AWSMSKIAM, config.AWS{}).mechanism().Authenticate(t.Context(), c.host+":9098")
		require.NoError(t, err, c.host)
		require.Contains(t, string(payload), "/"+c.want+"/kafka-cluster/", c.host)
	}
}
