package pipeline

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// brokerModel is the key prefix of the rows that hold the configuration reported by brokers. A sidecar that starts
// while its broker is down relies on these rows.
const brokerModel = "broker/"

func brokerKey(id kafka.NodeID) string { return brokerModel + strconv.Itoa(int(id)) }

// BrokerTold records a broker's static and default configuration, which is not in the metadata log.
func (p *Pipeline) BrokerTold(id kafka.NodeID, configs []brokerconfig.Config) {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.brokerConfigErr = nil
		s.forgetBrokers()
		first := len(s.verdicts.brokerConfigs.All()) == 0
		s.setBrokerConfigs(s.verdicts.brokerConfigs.With(id, configs))
		s.storeBroker(id)
		for number, l := range s.followed.logs {
			s.verdicts.applyInitialDelay(l)
			// How long a verdict stays pending depends on the coordinator's configuration. A coordinator that was not
			// queried is assumed to be like the first one that was.
			if first || s.verdicts.leader(number) == id {
				s.verdicts.markLog(l)
			}
		}
		return nil
	})
}

// applyInitialDelay passes the coordinator's group.initial.rebalance.delay.ms to a partition, if a broker has reported it.
func (v *verdicts) applyInitialDelay(l *groupLog) {
	if told := v.brokerConfigs.Of(v.leader(l.Partition()), "group.initial.rebalance.delay.ms"); len(told) > 0 {
		if ms, err := strconv.ParseInt(told[0].Value, 10, 64); err == nil {
			l.SetInitialRebalanceDelay(ms)
		}
	}
}

// BrokerUntold records why a broker's configuration could not be fetched. Previously reported configuration is kept.
func (p *Pipeline) BrokerUntold(why error) {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.brokerConfigErr, s.viewBuilder.changed = why, true
		return nil
	})
}

// forgetBrokers drops the configuration of brokers that are no longer registered.
func (s *state) forgetBrokers() {
	cluster := s.metadata.loader.Image().Cluster()
	for _, b := range s.verdicts.brokerConfigs.All() {
		if _, registered := cluster.Broker(b.ID); !registered {
			s.setBrokerConfigs(s.verdicts.brokerConfigs.Without(b.ID))
			s.storeBroker(b.ID)
		}
	}
}

func (s *state) setBrokerConfigs(brokerConfigs *brokerconfig.Told) {
	s.verdicts.brokerConfigs, s.viewBuilder.changed = brokerConfigs, true
	s.explainer.SetBrokerConfigs(brokerConfigs)
	s.notifier.history.SetBrokerConfigs(brokerConfigs)
}

// storeBroker writes a broker's row, or deletes it if the broker has no reported configuration.
func (s *state) storeBroker(id kafka.NodeID) {
	if s.Store == nil {
		return
	}
	var row []byte
	if b := s.verdicts.brokerConfigs.By(id); b != nil {
		row = rowvalue.Encode(b)
	}
	s.Store.Model(brokerKey(id), row)
}

// restoreBrokerConfigs loads the stored broker configurations.
func (s *state) restoreBrokerConfigs(model map[string][]byte) error {
	for key, row := range model {
		if !strings.HasPrefix(key, brokerModel) {
			continue
		}
		var b brokerconfig.Broker
		if err := rowvalue.Decode(row, &b); err != nil || brokerKey(b.ID) != key {
			return fmt.Errorf("restore the configuration of %.40q: %w", key, errBadModel)
		}
		s.setBrokerConfigs(s.verdicts.brokerConfigs.With(b.ID, b.Configs))
	}
	return nil
}
