package sidecar

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/admin"
	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/internal/refusal"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// configsInterval is how often to look for brokers to ask. Looking sends nothing.
	configsInterval = time.Second / 4
	configsTimeout  = 5 * time.Second
	// A broker that does not tell is asked again after configsRetry, then after twice as
	// long each time, up to configsRetryMost.
	configsRetry     = 5 * time.Second
	configsRetryMost = 20 * time.Minute
)

// askBrokers learns the configurations that are not in the metadata log. A broker reads its
// file when it starts, and then it registers. So it is asked once after each registration.
func (s *Sidecar) askBrokers(ctx context.Context) {
	first := sync.OnceFunc(func() { close(s.configsAsked) })
	if s.clients.brokers == nil {
		first()
		return
	}
	asked := make(map[kafka.NodeID]*inquiry)
	for {
		for b := range s.View().Image.Cluster().Brokers() {
			if b.Fenced || s.scope == pipeline.Local && b.ID != s.node {
				continue
			}
			if q := asked[b.ID]; q == nil || q.epoch != b.Epoch {
				asked[b.ID] = &inquiry{epoch: b.Epoch, wait: configsRetry}
			}
			s.askBroker(ctx, b, asked[b.ID])
		}
		if len(asked) > 0 {
			first()
		}
		if pause.For(ctx, configsInterval) != nil {
			return
		}
	}
}

// awaitConfigs waits for the first answers, for a moment, unless the store has former ones.
// What is read afterwards is explained by them.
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

// inquiry is how it stands with asking a broker since its registration.
type inquiry struct {
	epoch int64 // of the registration
	told  bool
	next  time.Time     // to ask, unless it has told
	wait  time.Duration // after the next failure
}

// askBroker asks a broker, if it is time to.
func (s *Sidecar) askBroker(ctx context.Context, b *image.Broker, q *inquiry) {
	if q.told || time.Now().Before(q.next) {
		return
	}
	configs, err := describeBroker(ctx, s.clients.brokers, b.ID)
	if advice := s.configsAdvice(err); advice != "" {
		err = fmt.Errorf("%w; %s", err, advice)
	}
	switch {
	case ctx.Err() != nil:
		return
	case err != nil:
		s.log.Debug("configuration of a broker", "error", err, "again.in", q.wait)
		s.pipeline.BrokerUntold(err)
		q.next, q.wait = time.Now().Add(q.wait), min(2*q.wait, configsRetryMost)
	default:
		s.pipeline.BrokerTold(b.ID, configs)
		q.told = true
	}
}

// configsAdvice says what to do about an error; "" if that is not known.
func (s *Sidecar) configsAdvice(err error) string {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return "grant the principal DESCRIBE_CONFIGS on the cluster"
	}
	return s.clients.brokerAccess.Advice(err)
}

var errNoConfigs = errors.New("the answer has no configurations")

// describeBroker asks a broker for what its file and its release say of the configurations
// that topics and groups go by.
func describeBroker(ctx context.Context, client *kgo.Client, id kafka.NodeID) (configs []brokerconfig.Config, err error) {
	ctx, cancel := context.WithTimeout(ctx, configsTimeout)
	defer cancel()
	names := append(admin.BrokerConfigs(), brokerconfig.AutoLeaderRebalance)
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms = true
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id)), ConfigNames: names},
	}
	resp, err := req.RequestWith(ctx, client.Broker(int(id)))
	if err == nil && len(resp.Resources) != 1 {
		err = errNoConfigs
	}
	if err == nil {
		err = refusal.ForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("broker %d does not tell its configuration: %w", id, err)
	}
	for i := range resp.Resources[0].Configs {
		configs = append(configs, staticConfigs(&resp.Resources[0].Configs[i])...)
	}
	return configs, nil
}

// staticConfigs are the values of a configuration that are not in the metadata log. The
// broker lists them among the synonyms, beside those of other names.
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
