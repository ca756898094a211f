// Package kafkaclient creates connections to Kafka brokers and controllers from the configuration. It is the only place
// that handles TLS, SASL authentication and their failures.
//
// Files are read on demand: certificates for every connection, and passwords, tokens and keytabs for every
// authentication. Secrets can therefore be rotated by replacing the files. A missing or invalid file fails only that
// connection attempt, before anything is sent to the server.
package kafkaclient

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
)

// softwareName is the client software name that is reported to servers (KIP-511).
const softwareName = "kraftside"

// Access holds the settings for connecting to one kind of server, either brokers or controllers. It is safe for
// concurrent use.
type Access struct {
	// Connect opens the TCP connections. It may be replaced before the first use.
	Connect Dialer

	prefix   string // configuration prefix, used in advice
	security config.Security
	version  string
	// controllers is the set of addresses that were configured as brokers but turned out to be controllers. It is used
	// only for broker access.
	controllers *sync.Map
	tokens      *expiring[string]
	aws         *expiring[awsIdentity]
	kerberos    *kerberosLogin
	attempts    *attempts
	responses   *responses
}

// responses is a franz-go hook that notes whether any server has responded, which shows that the security protocol is right.
type responses struct{ hasAny atomic.Bool }

func (r *responses) OnBrokerRead(_ kgo.BrokerMetadata, _ int16, _ int, _, _ time.Duration, err error) {
	if err == nil {
		r.hasAny.Store(true)
	}
}

// New returns an Access for the settings under prefix, which is "kafka" or "controllers". version is the application
// version, in any format. New reads no files.
func New(prefix string, s config.Security, version string) *Access {
	a := &Access{
		Connect: dialHost, prefix: prefix, security: s, version: sanitizeVersion(version), controllers: new(sync.Map),
		tokens: new(expiring[string]), aws: new(expiring[awsIdentity]), kerberos: new(kerberosLogin), attempts: new(attempts),
		responses: new(responses),
	}
	if s.SASL.Mechanism == config.GSSAPI {
		runtime.AddCleanup(a, (*kerberosLogin).release, a.kerberos)
	}
	return a
}

var notInVersion = regexp.MustCompile(`[^a-zA-Z0-9.-]+`)

// sanitizeVersion converts a version to the form that servers accept: letters, digits, dots and dashes, starting and
// ending with a letter or digit. Servers reject anything else with INVALID_REQUEST.
func sanitizeVersion(version string) string {
	if v := strings.Trim(notInVersion.ReplaceAllString(version, "-"), ".-"); v != "" {
		return v
	}
	return "0"
}

// Options returns the kgo options that identify and authenticate the client. Use them together with Dial.
func (a *Access) Options() []kgo.Opt {
	opts := []kgo.Opt{
		kgo.ClientID(softwareName),
		kgo.SoftwareNameAndVersion(softwareName, a.version),
		kgo.WithHooks(a.responses),
	}
	if m := a.mechanism(); m != nil {
		opts = append(opts, kgo.SASL(m))
	}
	return opts
}

// NewClient returns a broker client that sends only the requests it is given: it does not retry or push client metrics.
// It connects on first use. The caller must close the client.
func (a *Access) NewClient(bootstrap []string, more ...kgo.Opt) (*kgo.Client, error) {
	opts := append(a.Options(),
		kgo.SeedBrokers(bootstrap...),
		kgo.Dialer(a.Dial),
		kgo.RequestRetries(0),
		kgo.DisableClientMetrics(),
	)
	c, err := kgo.NewClient(append(opts, more...)...)
	if err != nil {
		return nil, fmt.Errorf("create client for brokers %s: %w", strings.Join(bootstrap, ", "), err)
	}
	return c, nil
}

// errNoClusterID means that a broker did not report its cluster ID. Kafka 4 brokers always report it.
var errNoClusterID = errors.New("the response has no cluster id")

// ClusterID fetches the cluster ID from a broker. It requires no ACL.
func ClusterID(ctx context.Context, client *kgo.Client) (string, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // empty means no topics; nil would mean all
	resp, err := req.RequestWith(ctx, client)
	if err == nil && (resp.ClusterID == nil || *resp.ClusterID == "") {
		err = errNoClusterID
	}
	if err != nil {
		return "", fmt.Errorf("query a broker for the cluster id: %w", err)
	}
	return *resp.ClusterID, nil
}

// APIVersions fetches the requests and features that a broker supports. It requires no ACL.
func APIVersions(ctx context.Context, broker kmsg.Requestor) (*kmsg.ApiVersionsResponse, error) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = softwareName, "0"
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	return resp, kerr.ErrorForCode(resp.ErrorCode)
}

// ProbeName is a resource name that tests for a wildcard ACL. It is not a legal topic name, so no request can create it.
const ProbeName = "kraftside access check"

// ProbeTopics returns an authorization error if the principal may not describe a made-up topic. Success does not
// prove that a topic listing is complete: an ACL on a real topic may still hide that topic.
func ProbeTopics(ctx context.Context, broker kmsg.Requestor) error {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: new(ProbeName)}}
	resp, err := req.RequestWith(ctx, broker)
	if err == nil && len(resp.Topics) > 0 && resp.Topics[0].ErrorCode == kerr.TopicAuthorizationFailed.Code {
		return kerr.TopicAuthorizationFailed
	}
	return err
}
