package sidecar

import (
	"context"
	"iter"
	"net"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/topicprobe"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/web/api"
)

// server is the HTTP server.
type server struct {
	listening
	sidecar *Sidecar
	handler *web.Server
}

func (s *Sidecar) newServer() (*server, error) {
	h := &s.config.HTTP
	o := web.Options{
		View:           s.View,
		Version:        s.version,
		ClusterName:    s.config.ClusterName,
		ClusterID:      s.ClusterID,
		MetadataSource: func() string { return *s.source.Load() },
		GroupsSource:   string(s.config.Offsets.Source),
		OnGroupQuery:   s.loadFirst,
		AccessLevel:    s.access,
		BrokerApplied:  s.brokerApplied,
		Health:         &s.health,
		Guard:          s.guard,
		GroupRules:     s.groupRules,
		Access: web.Access{
			TokenFile:        h.TokenFile,
			TLS:              tlsFiles(h),
			AllowAnonymous:   h.AllowAnonymous,
			DistrustLoopback: !h.TrustLoopback,
		},
		Peers:  web.Peers{Listener: s.config.Peers.Listener, Port: portOf(h.Listen), Address: s.config.Peers.Address},
		Log:    s.log,
		Events: s.events,
	}
	o.TraceURL, o.Notifies, o.AlertClaims = h.TraceURL, s.notifies(), s.claims.Encode
	o.NoReceiver = s.lacksReceiver()
	if s.config.Network != nil {
		o.DialPeer = s.config.Network.DialContext
	}
	if s.notifies() {
		o.AlertRecords, o.Notification = s.alertRecords, s.notices.Of
	}
	o.Tallies = func(since, until int64) iter.Seq2[*rebalance.Tally, error] { return s.pipeline.Tallies(since, until) } // the pipeline is opened later
	o.Lag, o.Ends, o.Commits = s.Lag, s.answerPeer, s.commits
	o.Traffic = s.serveTraffic
	o.Disks = s.newDiskRefresher().Disks
	if s.readsEnds() {
		sizer := &topicprobe.Sizer{NewReader: s.directReader}
		o.TopicSizes, o.PartitionSizes, o.EmptyPartitions = sizer.Sizes, sizer.PartitionSizes, sizer.EmptyPartitions
		o.AddNewest, o.BrokerSizes = sizer.AddNewest, sizer.BrokerSizes
		o.SampleBatches = (&topicprobe.BatchSampler{Source: s.tailSource}).Sample
		o.SampleTraffic = func(ctx context.Context, v *pipeline.View, topics []image.Topic) []*api.TopicTraffic {
			if s.sampleTraffic == nil {
				return nil
			}
			return s.sampleTraffic(ctx, v, topics)
		}
	}
	if s.clients.queries != nil {
		o.TransactionalIDs = (&topicprobe.TransactionalIDs{Brokers: s.liveBrokers}).Of
		o.TopicSettings = (&topicprobe.Settings{Brokers: s.liveBrokers}).Of
	}
	o.Backfill = func(broker kafka.NodeID, request []byte, now time.Time) ([]byte, error) {
		return s.pipeline.ServeBackfill(broker, request, now)
	}
	o.Metrics, o.Reasons, o.Warnings = s.meter.Handler(), s.reasons, s.warnings
	if s.config.Store.Dir != "" {
		o.Store = s.storeStatus
	}
	handler, err := web.New(o)
	if err != nil {
		return nil, err
	}
	return &server{await: s.awaitBrokerListener, network: s.config.Network, sidecar: s, handler: handler}, nil
}

func tlsFiles(h *config.HTTP) web.TLSFiles {
	return web.TLSFiles{Cert: h.TLS.CertFile, Key: h.TLS.KeyFile, ClientCA: h.TLS.ClientCAFile}
}

// newMeter creates the sidecar's metrics. Their callbacks run only at scrape time, when the sidecar is fully
// initialized.
func (s *Sidecar) newMeter() (*telemetry.Meter, error) {
	o := telemetry.Options{
		Version:       s.version,
		ClusterName:   s.config.ClusterName,
		ClusterID:     s.ClusterID,
		View:          func() *pipeline.View { return s.server.handler.OwnedView() },
		Stats:         func() pipeline.Stats { return s.pipeline.Stats() },
		BrokerApplied: s.brokerApplied,
		Health:        &s.health,
		Guard:         s.guard,
		Ready:         func() bool { return s.server.handler.Ready() },
		Risks:         func(v *pipeline.View, c *diagnose.Checker) map[string]int { return s.server.handler.CountRisks(v, c) },
		Lag:           s.Lag,
		Commits:       s.commits,
		GroupRules:    s.groupRules,
		LagSeries:     s.lagSeries(),
		SlowAfter:     s.config.Telemetry.SlowAfter,
		Exporter:      func() *telemetry.Exporter { return s.exporter },
	}
	_, o.Worker = supervisor.Current()
	if s.config.Admin.Listen != "" {
		o.AdminConnections = func() int { return s.admin.server.Connections() }
	}
	if s.config.Store.Dir != "" {
		o.Store = s.storeStatus
	}
	return telemetry.NewMeter(o)
}

// localURL returns the address of the web UI for a browser on this host, or "" if the port is not chosen yet.
func localURL(h *config.HTTP) string {
	host, port, _ := net.SplitHostPort(h.Listen)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	switch {
	case portOf(h.Listen) == 0:
		return ""
	case h.TLS.CertFile != "":
		return "https://" + net.JoinHostPort(host, port) + "/"
	}
	return "http://" + net.JoinHostPort(host, port) + "/"
}

func portOf(listen string) int {
	_, port, err := net.SplitHostPort(listen)
	if err != nil {
		return 0
	}
	n, err := net.LookupPort("tcp", port)
	if err != nil {
		return 0
	}
	return n
}

// run serves HTTP requests until ctx is done.
func (h *server) run(ctx context.Context) {
	h.listening.run(ctx, h.sidecar.config.HTTP.Listen, h.sidecar.log, "listening", "HTTP server failed",
		h.handler.Serve)
}

// storeStatus returns the store's status. The sidecar must have a store.
func (s *Sidecar) storeStatus() store.Status {
	status := s.store.Status()
	if err := s.guard.Quarantined(fault.Subject{Component: fault.Store}); err != nil {
		status.Persisting, status.Reason = false, err.Error()
	}
	return status
}

// commits implements diagnose.CommitsFunc. It is a method of the sidecar, because the pipeline is opened after the server.
func (s *Sidecar) commits(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset {
	return s.pipeline.AppendOffsets(list, partition, group)
}
