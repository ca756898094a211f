package kafkaclient

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/logging"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/kraftside/kraftside/internal/config"
)

// awsIdentity is the result of the AWS SDK's default credential chain.
type awsIdentity struct {
	credentials aws.Credentials
	region      string // for brokers whose host name has no region
}

// iamMechanism authenticates to Amazon MSK with a presigned kafka-cluster:Connect request. The request is sent either
// as the AWS_MSK_IAM payload or as an OAUTHBEARER token, in the formats of AWS's aws-msk-iam-auth library.
type iamMechanism struct{ *Access }

func (m iamMechanism) Name() string { return string(m.security.SASL.Mechanism) }

func (m iamMechanism) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, nil, err
	}
	region := regionOf(host)
	id, err := m.aws.get(ctx, func(ctx context.Context) (awsIdentity, time.Time, error) {
		return loadAWSIdentity(ctx, &m.security.SASL.AWS,
			cmp.Or(region, regionInName.FindString(strings.ToLower(host))))
	})
	if err != nil {
		return nil, nil, err
	}
	if region = cmp.Or(region, id.region); region == "" {
		return nil, nil, errNoRegion
	}
	agent := softwareName + "/" + m.version
	if m.security.SASL.Mechanism == config.OAuthBearer {
		token, err := iamToken(ctx, id.credentials, region, agent, time.Now())
		if err != nil {
			return nil, nil, err
		}
		return oauth.Auth{Token: token, Extensions: m.extensions()}.AsMechanism().Authenticate(ctx, address)
	}
	payload, err := iamPayload(ctx, id.credentials, host, region, agent, time.Now())
	return iamSession{}, payload, err
}

var errNoRegion = errors.New("the broker's host name contains no AWS region, and no region is configured")

// hostRegion matches the region in the host name of an MSK broker or VPC endpoint.
var hostRegion = regexp.MustCompile(
	`\.([a-z]+(?:-[a-z]+)+-\d+)\.(?:vpce\.)?(?:amazonaws\.|api\.amazonwebservices\.|(?:api|on)\.aws\b)`)

// regionInName matches a region anywhere in a custom domain name. It applies only if no region is configured.
var regionInName = regexp.MustCompile(
	`\b[a-z]{2}-(?:gov-)?(?:central|(?:north|south)(?:east|west)?|east|west)-\d\b`)

// regionOf returns the AWS region in a host name, or "".
func regionOf(host string) string {
	if m := hostRegion.FindStringSubmatch(strings.ToLower(host)); m != nil {
		return m[1]
	}
	return ""
}

// loadAWSIdentity runs the default credential chain from scratch, so that it notices rotated credential files, and then
// assumes the configured role, if any. It also returns when the credentials expire, or zero if they do not.
func loadAWSIdentity(ctx context.Context, s *config.AWS, brokerRegion string) (awsIdentity, time.Time, error) {
	// The session name is part of the principal, which must not change when a connection re-authenticates (KIP-368). By
	// default, the SDK generates a new name for every request.
	session := func(configured string) string { return cmp.Or(s.RoleSessionName, configured, softwareName) }
	options := []func(*awsconfig.LoadOptions) error{
		awsconfig.WithSharedConfigProfile(s.Profile),
		awsconfig.WithDefaultRegion(cmp.Or(s.STSRegion, brokerRegion)),
		awsconfig.WithLogger(logging.Nop{}),
		awsconfig.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName = session(o.RoleSessionName)
		}),
		awsconfig.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			o.RoleSessionName = session(o.RoleSessionName)
		}),
	}
	c, err := awsconfig.LoadDefaultConfig(ctx, options...)
	if err != nil {
		return awsIdentity{}, time.Time{}, newAWSError(err)
	}
	if c.Region == "" { // the instance's region is the last resort, as in Java's DefaultAwsRegionProviderChain
		c, err = awsconfig.LoadDefaultConfig(ctx, append(options, awsconfig.WithEC2IMDSRegion())...)
	}
	if err != nil || c.Region == "" {
		return awsIdentity{}, time.Time{}, errNoRegion
	}
	provider := c.Credentials
	if s.RoleARN != "" {
		client := sts.NewFromConfig(c, func(o *sts.Options) { o.Region = cmp.Or(s.STSRegion, o.Region) })
		provider = stscreds.NewAssumeRoleProvider(client, s.RoleARN, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName, o.Duration = session(""), time.Hour // the default of STS; the SDK's is 15 minutes
			if s.ExternalID != "" {
				o.ExternalID = &s.ExternalID
			}
		})
	}
	credentials, err := provider.Retrieve(ctx)
	if err != nil {
		return awsIdentity{}, time.Time{}, newAWSError(err)
	}
	if !credentials.CanExpire {
		credentials.Expires = time.Time{}
	}
	return awsIdentity{credentials, c.Region}, credentials.Expires, nil
}

// presignConnect returns the URL of a kafka-cluster:Connect request that is signed with Signature Version 4.
func presignConnect(ctx context.Context, c aws.Credentials, host, region string, now time.Time) (*url.URL, error) {
	const emptySHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	query := url.Values{"Action": {"kafka-cluster:Connect"}, "X-Amz-Expires": {"900"}}
	request := &http.Request{
		Method: http.MethodGet, Header: http.Header{},
		URL: &url.URL{Scheme: "https", Host: host, Path: "/", RawQuery: query.Encode()},
	}
	signed, _, err := v4.NewSigner().PresignHTTP(ctx, c, request, emptySHA256, "kafka-cluster", region, now)
	if err != nil {
		return nil, newAWSError(err)
	}
	u, err := url.Parse(signed)
	if err != nil { // the error would contain the signature and the session token
		return nil, fmt.Errorf("sign an AWS request: invalid host %q", host)
	}
	return u, nil
}

// iamPayload returns the client's message in the AWS_MSK_IAM mechanism.
func iamPayload(ctx context.Context, c aws.Credentials, host, region, agent string, now time.Time) ([]byte, error) {
	signed, err := presignConnect(ctx, c, host, region, now)
	if err != nil {
		return nil, err
	}
	payload := map[string]string{"version": "2020_10_22", "host": host, "user-agent": agent}
	for key, values := range signed.Query() {
		payload[strings.ToLower(key)] = values[0]
	}
	return json.Marshal(payload)
}

// iamToken returns the OAUTHBEARER token that MSK accepts.
func iamToken(ctx context.Context, c aws.Credentials, region, agent string, now time.Time) (string, error) {
	signed, err := presignConnect(ctx, c, "kafka."+region+".amazonaws.com", region, now)
	if err != nil {
		return "", err
	}
	signed.RawQuery += "&User-Agent=" + url.QueryEscape(agent) // not signed
	return base64.RawURLEncoding.EncodeToString([]byte(signed.String())), nil
}

// iamSession ends an AWS_MSK_IAM exchange. A broker that accepts the payload responds with a request ID.
type iamSession struct{}

func (iamSession) Challenge(response []byte) (done bool, next []byte, err error) {
	if len(response) == 0 {
		return false, nil, errors.New("the broker's AWS_MSK_IAM response is empty")
	}
	return true, nil, nil
}

// awsError reports that no AWS credentials are available. It does not wrap the cause, which callers would attribute to
// the broker.
type awsError struct{ cause string }

// newAWSError omits the parts of the SDK's errors that may contain secrets: the output of a credential process, and
// service messages that quote the signed request.
func newAWSError(err error) error {
	if _, ok := errors.AsType[*processcreds.ProviderError](err); ok {
		return &awsError{"the profile's credential_process failed, or its output is invalid"}
	}
	refused, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return &awsError{err.Error()}
	}
	cause := fmt.Sprintf("%.60q", refused.ErrorCode())
	if call, ok := errors.AsType[*smithy.OperationError](err); ok {
		cause = call.Service() + " " + call.Operation() + " failed with " + cause
	}
	return &awsError{cause}
}

func (e *awsError) Error() string { return "get AWS credentials: " + e.cause }

// adviseAWS returns advice for an awsError.
func (a *Access) adviseAWS() string {
	set := func(setting string) string { return a.security.NameOf("kafka", "sasl.aws."+setting) }
	switch s := &a.security.SASL.AWS; {
	case s.RoleARN != "":
		return "check that this process has AWS credentials, and that they may assume the role in " + set("role-arn")
	case s.Profile != "":
		return "check that the AWS profile in " + set("profile") + " exists and has valid credentials"
	}
	return "provide AWS credentials through the environment, an AWS profile, or the role of the pod, task or instance"
}
