//go:build e2e && unix

package e2e

import (
	"fmt"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	forward "github.com/kraftside/kraftside/test/harness/proxy"
)

// proxy sits between a sidecar and all servers of a cluster, and records the sidecar's requests.
type proxy struct {
	bootstrap, controllers []string

	mu    sync.Mutex
	asked []kmsg.Request
}

func (w *world) proxy(t *testing.T) *proxy {
	p, f := new(proxy), forward.New(t)
	for _, address := range w.Bootstrap() {
		p.bootstrap = append(p.bootstrap, f.Kafka(address, p.record))
	}
	for i, address := range w.ControllerBootstrap() {
		p.controllers = append(p.controllers, fmt.Sprintf("%d@%s", w.ControllerIDs()[i], f.Kafka(address, p.record)))
	}
	return p
}

// between changes the sidecar configuration c so that it connects to the cluster through the proxy.
func (p *proxy) between(c *config.Config) {
	c.Metadata.Controllers, c.Kafka.Bootstrap = p.controllers, p.bootstrap
}

func (p *proxy) record(req kmsg.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked = append(p.asked, req)
}

// requests returns the recorded requests with the given API key, oldest first.
func (p *proxy) requests(key int16) (all []kmsg.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.asked {
		if r.Key() == key {
			all = append(all, r)
		}
	}
	return all
}

func (p *proxy) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked = nil
}

// metadataFetches returns the positions from which the metadata log was fetched. It skips the leader discovery request,
// which has epoch 0.
func (p *proxy) metadataFetches() (all []metadatalog.Position) {
	for _, r := range p.requests(kmsg.NewPtrFetchRequest().Key()) {
		for _, topic := range r.(*kmsg.FetchRequest).Topics {
			if topic.TopicID == kafka.MetadataTopicID && topic.Partitions[0].CurrentLeaderEpoch > 0 {
				one := topic.Partitions[0]
				all = append(all, metadatalog.Position{Offset: kafka.Offset(one.FetchOffset), Epoch: kafka.Epoch(one.LastFetchedEpoch)})
			}
		}
	}
	return all
}

// groupFetches returns the first offset fetched from each __consumer_offsets partition.
func (p *proxy) groupFetches() map[int32]kafka.Offset {
	first := map[int32]kafka.Offset{}
	for _, r := range p.requests(kmsg.NewPtrFetchRequest().Key()) {
		for _, topic := range r.(*kmsg.FetchRequest).Topics {
			for _, one := range topic.Partitions {
				if _, seen := first[one.Partition]; !seen && topic.TopicID != kafka.MetadataTopicID {
					first[one.Partition] = kafka.Offset(one.FetchOffset)
				}
			}
		}
	}
	return first
}
