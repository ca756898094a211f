package sidecar

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/serve/admin"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// adminEndpoint runs the Admin API endpoint, if it is enabled.
type adminEndpoint struct {
	listening
	sidecar *Sidecar
	server  *admin.Server
}

func (s *Sidecar) newAdmin() (*adminEndpoint, error) {
	c := &s.config.Admin
	o := admin.Options{
		View:             s.View,
		Offsets:          func(group string) []groups.CommittedOffset { return s.pipeline.Offsets(group) },
		ClusterID:        s.ClusterID,
		FirstPort:        c.PortPerBroker,
		MaxStaleness:     c.MaxStaleness,
		BrokerApplied:    s.anyApplied,
		SyntheticConfigs: c.SyntheticConfigs,
		LocalOnly:        !c.AllowAnonymous,
		OnRequest:        s.meter.OnAdminRequest,
		Log:              s.log,
		Guard:            s.guard,
		Login: admin.Login{
			Mechanisms: c.SASL.Mechanisms,
			UsersFile:  c.SASL.UsersFile,
			Tokens:     admin.Tokens(c.SASL.Tokens),
			TLS:        admin.TLSFiles{Cert: c.TLS.CertFile, Key: c.TLS.KeyFile, ClientCA: c.TLS.ClientCAFile},
		},
		Authorizer: admin.Authorizer{SuperUsers: c.SuperUsers, AllowIfNoACL: c.AllowIfNoACL},
	}
	if s.advertisesPeers() {
		o.Peer = s.adminPeer
	}
	if brokers := s.clients.queries; brokers != nil {
		o.Broker = func(id kafka.NodeID) kmsg.Requestor { return backpressure.Broker(brokers, id) }
	}
	if s.config.EndsSource() == config.LagDir {
		o.Disk = logends.NewDir(s.offsetsDirs())
	}
	server, err := admin.New(o)
	if err != nil {
		return nil, fmt.Errorf("start the Admin API endpoint: %w", err)
	}
	return &adminEndpoint{await: s.awaitBrokerListener, sidecar: s, server: server}, nil
}

func (s *Sidecar) advertisesPeers() bool {
	if s.config.Admin.Advertise == config.AdvertiseAuto {
		return s.scope == pipeline.Local
	}
	return s.config.Admin.Advertise == config.AdvertisePeers
}

// adminPeer returns the Admin API address of broker b's sidecar. It combines that sidecar's host with this sidecar's
// port.
func (s *Sidecar) adminPeer(b *image.Broker) (host string, port int32) {
	peers := web.Peers{Listener: s.config.Peers.Listener, Address: s.config.Peers.Address}
	return peers.Host(b), int32(portOf(s.config.Admin.Listen))
}

// run serves the Admin API endpoint until ctx is done.
func (e *adminEndpoint) run(ctx context.Context) {
	if at := e.sidecar.config.Admin.Listen; at != "" {
		e.listening.run(ctx, at, e.sidecar.log, "Admin API endpoint listening",
			"Admin API endpoint failed", e.server.Serve)
	}
}

// reasons returns the reasons why the Admin API endpoint is not ready, or nil if it is ready.
func (e *adminEndpoint) reasons() []api.Reason {
	why := e.failed.Load()
	if why == nil {
		return nil
	}
	return []api.Reason{{
		What: "the Admin API endpoint is not listening: " + *why,
		Do:   "stop the process using this port, or change admin.listen (an empty value disables the endpoint)",
	}}
}
