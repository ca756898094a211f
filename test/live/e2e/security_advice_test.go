//go:build e2e && unix

package e2e

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient"
)

// misconfig is a client configuration that does not match a listener, with the start of the expected advice.
type misconfig struct {
	name     string
	plain    bool // connect to the plaintext listener
	security config.Security
	advice   string
}

func (s *securedCluster) misconfigs(t *testing.T) []misconfig {
	off, none := config.TLS{Enabled: config.Off}, config.SASL{Mechanism: config.NoSASL}
	s.files.writeCertificate(t, "stranger", selfSigned(t))
	trusting, other, elsewhere := s.trusting(), s.trusting(), s.withCertificate("ours")
	other.CAFile = s.files.path("stranger.cert")
	elsewhere.TLS.ServerName = "elsewhere"
	password := config.SASL{Mechanism: config.Plain, Username: "u", PasswordFile: s.files.write(t, "password", []byte("p"))}
	all := []misconfig{
		{"plaintext to TLS", false, config.Security{TLS: off, SASL: none}, "the listener appears to require TLS"},
		{"TLS to plaintext", true, config.Security{TLS: trusting, SASL: none}, "the listener does not appear to use TLS"},
		{"SASL to none", true, config.Security{TLS: off, SASL: password}, "the listener does not use SASL"},
		{"authority", false, config.Security{TLS: other, SASL: none}, "the server certificate is signed by an unknown CA"},
		{"server name", false, elsewhere, "the server certificate does not match the host name"},
		{"client certificate", false, s.withCertificate("stranger"), "the server rejected the client certificate"},
	}
	if s.logins[0].security.SASL.Mechanism == config.NoSASL {
		return append(all,
			misconfig{"no client certificate", false, config.Security{TLS: trusting, SASL: none}, "the listener requires a client certificate"},
			misconfig{"SASL to mTLS", false, config.Security{TLS: elsewhere.TLS, SASL: password}, "the server certificate does not match the host name"},
		)
	}
	return append(all,
		misconfig{"no login", false, config.Security{TLS: trusting, SASL: none}, "the server closed the connection on the first request"},
		misconfig{"wrong password", false, config.Security{TLS: trusting, SASL: password}, `authentication as "u" failed`},
	)
}

// advice checks the advice for each misconfiguration, against both brokers and controllers.
func (s *securedCluster) advice(t *testing.T) {
	for _, m := range s.misconfigs(t) {
		t.Run(m.name, func(t *testing.T) {
			brokers, controllers := s.SecuredBootstrap(), s.SecuredControllerBootstrap()
			if m.plain {
				brokers, controllers = s.Bootstrap(), s.ControllerBootstrap()
			}
			ctx, cancel := context.WithCancel(s.ctx)
			defer cancel()
			a := kafkaclient.New("kafka", m.security, "e2e")
			client, err := a.NewClient(brokers)
			require.NoError(t, err)
			defer client.Close()
			_, err = kafkaclient.ClusterID(ctx, client)
			require.Error(t, err)
			require.Contains(t, a.Advice(err), m.advice, "broker: %v", err)

			r := readQuorum(ctx, t, m.security, s.ID, controllers)
			r.await(ctx, t, "report a problem", func(r *reading) bool { return r.problem() != nil })
			require.Contains(t, a.Advice(r.problem()), m.advice, "controller: %v", r.problem())
		})
	}
}
