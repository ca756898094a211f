package sidecar

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/internal/serve/admin"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// configsInterval is how often to check for brokers that need to be queried. The check itself sends no requests.
	// Until the first query, it runs every firstConfigsInterval, because reading the groups waits for that query.
	configsInterval      = time.Second
	firstConfigsInterval = time.Second / 10
	configsTimeout       = 5 * time.Second
	// A failed query is retried after configsRetry, and the delay then doubles up to configsMaxRetry.
	configsRetry    = 5 * time.Second
	configsMaxRetry = 20 * time.Minute
	// configsRefresh is how often a broker is queried if the metadata is polled, which shows neither restarts nor
	// dynamic configs.
	configsRefresh = time.Minute
)

// pollBrokerConfigs fetches the broker configs that are not in the metadata log. A broker reads server.properties at
// startup and then registers, so it is queried once after each registration.
func (s *Sidecar) pollBrokerConfigs(ctx context.Context) {
	first := sync.OnceFunc(func() { close(s.configsAsked) })
	if s.clients.queries == nil {
		first()
		return
	}
	queries := make(map[kafka.NodeID]*configQuery)
	var requests inflight.Set[kafka.NodeID]
	defer requests.Finish()
	for {
		v := s.View()
		only := s.onlyConfigsOf(v)
		for b := range v.Image.Cluster().Brokers() {
			if b.Fenced || !v.MetadataKnown() || only != kafka.NoNode && b.ID != only {
				continue
			}
			if q := queries[b.ID]; q == nil || q.epoch != b.Epoch {
				queries[b.ID] = &configQuery{broker: b.ID, epoch: b.Epoch, wait: configsRetry}
			}
			if q, polled := queries[b.ID], v.Image.Provenance().Polled(); !q.done && !time.Now().Before(q.next) {
				requests.Start(b.ID, func() func() {
					configs, err := describeBroker(ctx, s.clients.queries, b.ID, polled)
					return func() { s.takeBrokerConfigs(ctx, q, configs, err) }
				})
			}
		}
		requests.Collect(configsTimeout / 2)
		var err error
		if len(queries) == 0 {
			err = pause.Briefly(ctx, s.askedAt, firstConfigsInterval)
		} else {
			first()
			err = pause.About(ctx, configsInterval)
		}
		if err != nil {
			return
		}
	}
}

// onlyConfigsOf returns the one broker whose configs are needed, or kafka.NoNode if all are.
func (s *Sidecar) onlyConfigsOf(v *pipeline.View) kafka.NodeID {
	needsPeerListeners := s.config.Peers.Listener != "" && v.Image.Provenance().Polled()
	if s.scope == pipeline.Local && !needsPeerListeners {
		return s.node
	}
	if s.isOneShot() && s.config.Focus != "" {
		if number, isKnown := v.PartitionOf(s.config.Focus); isKnown {
			return groups.Coordinator(v.Image, number)
		}
	}
	return kafka.NoNode
}

// awaitConfigs waits briefly for the first broker configs to be fetched, unless the store already has some. The configs
// are needed to explain the records that are read afterward.
func (s *Sidecar) awaitConfigs(ctx context.Context) {
	if s.View().BrokerConfigs != nil {
		return
	}
	timeout := time.NewTimer(configsTimeout)
	defer timeout.Stop()
	select {
	case <-ctx.Done():
	case <-s.configsAsked:
	case <-timeout.C:
	}
}

// configQuery tracks the attempts to fetch a broker's configs since its latest registration.
type configQuery struct {
	broker kafka.NodeID
	epoch  int64 // broker epoch of the registration
	done   bool
	next   time.Time     // time of the next attempt, unless done
	wait   time.Duration // delay after the next failure
}

// takeBrokerConfigs applies the result of an attempt, and schedules the next one.
func (s *Sidecar) takeBrokerConfigs(ctx context.Context, q *configQuery, configs []brokerconfig.Config, err error) {
	if advice := s.configsAdvice(err); advice != "" {
		err = fmt.Errorf("%w; %s", err, advice)
	}
	switch {
	case ctx.Err() != nil:
		return
	case err != nil:
		s.log.Debug("cannot fetch broker configuration", "error", err, "again.in", q.wait)
		s.pipeline.BrokerUntold(err)
		q.next, q.wait = time.Now().Add(q.wait), min(2*q.wait, configsMaxRetry)
	default:
		s.pipeline.BrokerTold(q.broker, configs)
		q.done, q.next = !s.View().Image.Provenance().Polled(), time.Now().Add(configsRefresh)
	}
}

// configsAdvice returns a suggested fix for err, or "" if there is none.
func (s *Sidecar) configsAdvice(err error) string {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return "grant the principal DESCRIBE_CONFIGS on the cluster"
	}
	return s.clients.brokerAccess.Advice(err)
}

var errNoConfigs = errors.New("the response contains no configuration")

// describeBroker fetches the static and default values of the broker configs that affect topics and groups. If polled is
// set, it fetches the effective values instead.
func describeBroker(
	ctx context.Context, client *kgo.Client, id kafka.NodeID, polled bool,
) (configs []brokerconfig.Config, err error) {
	ctx, cancel := inflight.WithTimeout(ctx, configsTimeout)
	defer cancel()
	names := append(admin.BrokerConfigs(), brokerconfig.AutoLeaderRebalance, "offsets.retention.minutes",
		"group.max.size", "group.consumer.max.size", "group.share.max.size", "group.streams.max.size",
		"group.min.session.timeout.ms", "group.max.session.timeout.ms", "offsets.topic.replication.factor",
		"group.consumer.assignors", "group.share.assignors", "group.streams.assignors",
		"replica.selector.class", "follower.fetch.last.tiered.offset.enable",
		"transaction.max.timeout.ms", "transaction.two.phase.commit.enable")
	if polled {
		names = append(names, "advertised.listeners", "listener.security.protocol.map") // polled metadata shows only one listener
		names = append(names, "follower.replication.throttled.rate", "leader.replication.throttled.rate")
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms = true
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id)), ConfigNames: names},
	}
	resp, err := req.RequestWith(ctx, backpressure.Broker(client, id))
	if err == nil && len(resp.Resources) != 1 {
		err = errNoConfigs
	}
	if err == nil {
		err = refusal.ForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("fetch the configuration of broker %d: %w", id, err)
	}
	convert := staticConfigs
	if polled {
		convert = effectiveGroupConfig
	}
	for i := range resp.Resources[0].Configs {
		configs = append(configs, convert(&resp.Resources[0].Configs[i])...)
	}
	return configs, nil
}

// effectiveGroupConfig returns a config's effective value, unless the config is a default for topics. Polled metadata
// has a topic's effective settings or none, and a default would hide that the topic's own value is unknown.
func effectiveGroupConfig(c *kmsg.DescribeConfigsResponseResourceConfig) []brokerconfig.Config {
	if c.Value == nil || c.IsSensitive || strings.HasPrefix(c.Name, "log.") || c.Name == "min.insync.replicas" {
		return nil
	}
	return []brokerconfig.Config{
		{Name: c.Name, Value: *c.Value, Default: c.Source == kmsg.ConfigSourceDefaultConfig, ReadOnly: c.ReadOnly},
	}
}

// staticConfigs returns a config's static and default values, which are not in the metadata log. The broker lists them
// among the config's synonyms, mixed with entries for other names.
func staticConfigs(c *kmsg.DescribeConfigsResponseResourceConfig) (list []brokerconfig.Config) {
	for _, s := range c.ConfigSynonyms {
		static := s.Source == kmsg.ConfigSourceStaticBrokerConfig || s.Source == kmsg.ConfigSourceDefaultConfig
		if static && s.Name == c.Name && s.Value != nil && !c.IsSensitive {
			list = append(list, brokerconfig.Config{
				Name: s.Name, Value: *s.Value, Default: s.Source == kmsg.ConfigSourceDefaultConfig, ReadOnly: c.ReadOnly,
			})
		}
	}
	return list
}
