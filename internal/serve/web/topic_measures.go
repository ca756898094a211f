package web

import (
	"context"
	"net/http"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// These are how long a request waits for the sizes of topics. A peer must respond before its caller times out.
const (
	sizesPatience     = 5 * time.Second
	peerSizesPatience = time.Second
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
