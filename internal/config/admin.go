package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// Advertise selects the broker addresses that the Admin API endpoint returns to clients.
type Advertise string

// These are the valid values of admin.advertise.
const (
	// AdvertiseAuto means AdvertisePeers if the scope is local, and AdvertiseSelf otherwise.
	AdvertiseAuto  Advertise = ""
	AdvertiseSelf  Advertise = "self"
	AdvertisePeers Advertise = "peers"
)

// Admin configures the Admin API endpoint.
type Admin struct {
	Listen           string // HOST:PORT; empty disables the endpoint
	Advertise        Advertise
	PortPerBroker    int // base port; 0 disables per-broker ports
	TLS              ServerTLS
	SASL             AdminSASL
	SuperUsers       []string // principals
	AllowIfNoACL     bool
	AllowAnonymous   bool
	SyntheticConfigs bool
	MaxStaleness     time.Duration
}

// AdminSASL configures SASL authentication for the Admin API endpoint.
type AdminSASL struct {
	Mechanisms []string // empty disables SASL
	UsersFile  string
	Tokens     AdminTokens
}

// AdminTokens configures which OAUTHBEARER tokens are accepted.
type AdminTokens struct {
	Keys     string // file or URL
	Issuer   string
	Audience string
	Claim    string
}

func (a *Admin) settings() []setting {
	return []setting{
		{"listen", optionalAddress(&a.Listen), "address of the Admin API endpoint; an empty value disables it"},
		{"advertise", choice(&a.Advertise, AdvertiseSelf, AdvertisePeers),
			"address advertised to clients for each broker. self: this process. peers: the broker's sidecar, " +
				"on the same port as this one. Default: peers if groups.scope is local, self if it is all"},
		{"port-per-broker", port(&a.PortPerBroker), "with advertise set to self, listen on one port per broker: " +
			"this base port plus the broker ID. A request to that port is treated as addressed to that broker"},
		{"tls.cert-file", filePath(&a.TLS.CertFile), "PEM file of the server certificate; enables TLS"},
		{"tls.key-file", filePath(&a.TLS.KeyFile), "PEM file of the certificate's unencrypted private key"},
		{"tls.client-ca-file", filePath(&a.TLS.ClientCAFile),
			"PEM file of CA certificates. Clients must present a certificate signed by one of them (mTLS). " +
				"Without admin.sasl.mechanisms, the certificate also determines the client's principal"},
		{"sasl.mechanisms", words(&a.SASL.Mechanisms, "MECHANISM", humanize.Or(serverMechanisms), serverMechanism),
			"SASL mechanisms to accept: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER. " +
				"SCRAM uses the cluster's credentials. If empty, SASL authentication is not required"},
		{"sasl.users-file", filePath(&a.SASL.UsersFile), "file of PLAIN users, one name:password per line"},
		{"sasl.oauthbearer.keys", text(&a.SASL.Tokens.Keys, "FILE|URL"),
			"JWKS with the signing keys for OAUTHBEARER tokens"},
		{"sasl.oauthbearer.issuer", text(&a.SASL.Tokens.Issuer, "NAME"), "required token issuer (iss); default: any"},
		{"sasl.oauthbearer.audience", text(&a.SASL.Tokens.Audience, "NAME"),
			"required token audience (aud); default: any"},
		{"sasl.oauthbearer.claim", text(&a.SASL.Tokens.Claim, "NAME"), "token claim that contains the username"},
		{"super-users", principals(&a.SuperUsers), "principals with full access, such as User:admin. " +
			"When authentication is required, other principals see only what the cluster's ACLs allow"},
		{"allow-everyone-if-no-acl-found", boolean(&a.AllowIfNoACL),
			"allow any authenticated client to see resources that have no ACLs; use the same value as on the brokers"},
		{"allow-anonymous", boolean(&a.AllowAnonymous),
			"allow unauthenticated clients even when the endpoint listens on a non-loopback address"},
		{"synthetic-configs", boolean(&a.SyntheticConfigs),
			"expose each group's hashes, verdict and last rebalance cause as group configs"},
		{"max-staleness", duration(&a.MaxStaleness),
			"how far a response may lag behind the brokers; beyond that, clients get a retriable error"},
	}
}

func (c *Config) validateAdmin() error {
	a := &c.Admin
	if a.Listen == "" {
		return nil
	}
	return errors.Join(a.validateAddress(), a.validateAuthentication(), a.validatePorts(), c.validateAdvertise())
}

func (a *Admin) validateAddress() error {
	closed := len(a.SASL.Mechanisms) > 0 || a.TLS.ClientCAFile != ""
	switch {
	case closed && a.AllowAnonymous:
		return errors.New("admin.allow-anonymous conflicts with admin.sasl.mechanisms and admin.tls.client-ca-file, " +
			"which require authentication: remove one or the other")
	case closed, a.AllowAnonymous, loopback(a.Listen):
		return nil
	}
	return fmt.Errorf("admin.listen is %s, which is reachable from other hosts, but authentication is not "+
		"configured: set admin.sasl.mechanisms or admin.tls.client-ca-file, listen on 127.0.0.1, "+
		"or set admin.allow-anonymous", a.Listen)
}

func (a *Admin) validateAuthentication() error {
	has := func(m Mechanism) bool { return slices.Contains(a.SASL.Mechanisms, string(m)) }
	t := &a.TLS
	switch {
	case (t.CertFile == "") != (t.KeyFile == ""):
		return errors.New("admin.tls.cert-file and admin.tls.key-file must be set together")
	case t.ClientCAFile != "" && t.CertFile == "":
		return errors.New(
			"admin.tls.client-ca-file requires admin.tls.cert-file: client certificates work only with TLS enabled")
	case has(Plain) != (a.SASL.UsersFile != ""):
		return errors.New(
			"admin.sasl.users-file must be set if, and only if, admin.sasl.mechanisms includes PLAIN: set both or neither")
	case has(OAuthBearer) != (a.SASL.Tokens.Keys != ""):
		return errors.New("admin.sasl.oauthbearer.keys must be set if, and only if, admin.sasl.mechanisms includes OAUTHBEARER: " +
			"set both or neither")
	}
	return nil
}

var serverMechanisms = []string{string(Plain), string(ScramSHA256), string(ScramSHA512), string(OAuthBearer)}

func serverMechanism(s string) (string, bool) { return wordOf(s, serverMechanisms) }

// principal validates a principal of the form TYPE:NAME.
func principal(s string) (string, bool) {
	kind, name, ok := strings.Cut(s, ":")
	return s, ok && kind != "" && name != ""
}

func (a *Admin) validatePorts() error {
	switch {
	case a.MaxStaleness <= 0:
		return fmt.Errorf("admin.max-staleness is %v, so every request would fail: set a positive duration",
			a.MaxStaleness)
	case a.PortPerBroker != 0 && a.Advertise == AdvertisePeers:
		return errors.New("admin.port-per-broker conflicts with admin.advertise=peers, " +
			"because per-broker ports advertise this instance for every broker: set admin.advertise to self")
	}
	return nil
}

func (c *Config) validateAdvertise() error {
	local := c.Groups.Scope == ScopeLocal || c.Groups.Scope == ScopeAuto && c.NodeID != kafka.NoNode
	switch {
	case c.Admin.Advertise == AdvertiseSelf && local:
		return errors.New("admin.advertise is self but groups.scope is local, so clients would query this sidecar " +
			"for other brokers' groups, which it does not track: set groups.scope to all, or admin.advertise to peers")
	case c.Admin.Advertise == AdvertisePeers && c.Groups.Scope == ScopeAll:
		return errors.New("admin.advertise is peers but groups.scope is all, " +
			"so brokers do not have their own sidecars: set admin.advertise to self")
	}
	return nil
}

func loopback(listen string) bool {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return false
	}
	if host == "localhost" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}
