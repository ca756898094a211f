package metadatapoll

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// versions is what a broker last said about features.
type versions struct {
	features  []record.BrokerFeature
	finalized map[string]int16 // the cluster's levels, until a poll has seen them
	due       time.Time
}

// addFeatures adds the cluster's feature levels, and the levels that each broker supports, from which its Kafka version
// is inferred. A broker is queried when it comes back, and occasionally in case no poll saw it restart.
func (d *details) addFeatures(ctx context.Context, c *cluster, base *image.MetadataImage, via kafka.NodeID) {
	maps.DeleteFunc(d.versions, func(id kafka.NodeID, _ versions) bool { return c.brokers[id] == nil })
	if c.replaces {
		c.features = make(map[string]int16)
		for f := range base.Features().All() {
			c.features[f.Name] = f.Level
		}
	}
	for id, b := range c.brokers {
		v, known := d.versions[id]
		if old, ok := base.Cluster().Broker(id); ok && !known {
			v.features = image.BrokerRecord(old).Features
		}
		if b.Fenced {
			v.due = time.Time{}
		} else if isWanted := d.group == "" || id == via || id == c.coordinator(d.group); isWanted && time.Now().After(v.due) {
			v.due = time.Now().Add(failedInterval)
			d.requestVersions(ctx, id)
		}
		d.versions[id] = v
	}
	d.awaitVersions()
	for id, b := range c.brokers {
		v := d.versions[id]
		if id == via && v.finalized != nil {
			c.features = v.finalized
		}
		d.versions[id], b.Features = versions{features: v.features, due: v.due}, v.features
	}
}

// awaitVersions lets the poll's other steps run while it waits. None of them uses d.versions.
func (d *details) awaitVersions() {
	d.mu.Unlock()
	defer d.mu.Lock()
	d.versionRequests.Collect(detailTimeout)
}

func (d *details) requestVersions(ctx context.Context, id kafka.NodeID) {
	d.versionRequests.Start(id, func() func() {
		ctx, cancel := inflight.WithTimeout(ctx, requestTimeout)
		defer cancel()
		supported, finalized, err := d.features(ctx, id)
		return func() {
			if err == nil {
				d.versions[id] = versions{supported, finalized, time.Now().Add(refreshInterval)}
			}
		}
	})
}

func (d *details) features(
	ctx context.Context, id kafka.NodeID,
) (supported []record.BrokerFeature, finalized map[string]int16, err error) {
	resp, err := kafkaclient.APIVersions(ctx, backpressure.Broker(d.client, id))
	if err != nil {
		return nil, nil, err
	}
	for _, f := range resp.SupportedFeatures {
		supported = append(supported, record.BrokerFeature{
			Name: f.Name, MinSupportedVersion: f.MinVersion, MaxSupportedVersion: f.MaxVersion,
		})
	}
	sorting.Func(supported, func(a, b record.BrokerFeature) int { return cmp.Compare(a.Name, b.Name) })
	finalized = make(map[string]int16)
	for _, f := range resp.FinalizedFeatures {
		finalized[f.Name] = f.MaxVersionLevel
	}
	return supported, finalized, nil
}
