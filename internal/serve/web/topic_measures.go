package web

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// These are how long a request waits for the sizes of topics, and for their producers. A peer must respond before its caller times out.
const (
	sizesPatience       = 5 * time.Second
	peerSizesPatience   = time.Second
	producersPatience   = 2 * time.Second
	peerBatchesPatience = time.Second / 2
)

// wantsMeasures reports whether a request has asked for the values that take requests to the brokers.
func wantsMeasures(r *http.Request) bool { return r.URL.Query().Get("measure") == "true" }

// ownSizes returns the sizes on the leaders that this process is responsible for. The topics must be sorted by name.
func (s *Server) ownSizes(r *http.Request, v *pipeline.View, topics []image.Topic, patience time.Duration) api.LeaderSizes {
	if s.o.TopicSizes == nil || v.Freshness(s.o.Now()).Metadata() != pipeline.Current { // the leaders may have changed
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	return s.o.TopicSizes(ctx, v, topics)
}

// ownMeasures adds to ownSizes the newest messages of the topics in which this process has seen no write.
func (s *Server) ownMeasures(r *http.Request, v *pipeline.View, topics []image.Topic, patience time.Duration) api.LeaderSizes {
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	sizes := s.ownSizes(r, v, topics, patience)
	if sizes != nil && s.o.AddNewest != nil {
		isWritten := func(t image.Topic) bool { return v.Traffic.Of(t.Name()).WrittenAt != 0 }
		s.o.AddNewest(ctx, v, slices.DeleteFunc(slices.Clone(topics), isWritten), sizes)
	}
	return sizes
}

func wantsProducers(r *http.Request) bool { return r.URL.Query().Get("producers") == "true" }

// ownBatches samples a topic on the leaders that this process is responsible for. It returns nil if it has no way to.
func (s *Server) ownBatches(r *http.Request, v *pipeline.View, name string, patience time.Duration) *api.BatchSample {
	t, exists := v.Image.Topics().ByName(name)
	if s.o.SampleBatches == nil || !exists || v.Freshness(s.o.Now()).Metadata() != pipeline.Current {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	return s.o.SampleBatches(ctx, v, t)
}

// producersOf combines a topic's ACLs with a sample, which may be nil. It returns nil if there is neither.
func (s *Server) producersOf(r *http.Request, v *pipeline.View, t image.Topic, sample *api.BatchSample) *api.TopicProducers {
	out := convert.TopicProducers(v.Image, t.Name())
	if sample == nil && out.ACLs != "some" {
		return nil
	}
	out.Sample = sample
	if sample != nil && s.o.TransactionalIDs != nil {
		ctx, cancel := context.WithTimeout(r.Context(), producersPatience)
		defer cancel()
		out.TransactionalIDs = s.o.TransactionalIDs(ctx, t.ID(), sample.TransactionalProducerIDs)
	}
	return out
}

// trafficOf returns the traffic of some topics, which must be sorted by name, in the same order.
func (s *Server) trafficOf(r *http.Request, v *pipeline.View, topics []image.Topic, maySample bool) []*api.TopicTraffic {
	if s.o.SampleTraffic != nil && maySample {
		if sampled := s.o.SampleTraffic(r.Context(), v, topics); sampled != nil {
			return sampled
		}
	}
	all := make([]*api.TopicTraffic, len(topics))
	hasBrokers := v.Traffic != nil || s.o.TopicSizes != nil // files and the demo have none
	for i := 0; hasBrokers && i < len(topics); i++ {
		all[i] = convert.TopicTraffic(v, topics[i].Name(), s.o.Now().UnixMilli())
	}
	return all
}
