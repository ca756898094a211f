package admin

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// apiVersions handles ApiVersions v0-5 (KafkaApis.handleApiVersionsRequest):
//
//   - The response lists only the APIs that are served here, so that clients send no others.
//   - Finalized features come from the image, and their epoch is the image's metadata offset. Supported features come
//     from the broker that the connection represents, or are otherwise the features common to all brokers.
//   - If the request version is unknown, conn.dispatch responds with version 0.
//   - Features with a minimum level of 0 are listed only from v4, because older clients reject them as invalid.
//   - From v5 (KIP-1242), a client may name the cluster and node that it intends to reach.
func (c *call) apiVersions(q *kmsg.ApiVersionsRequest) *kmsg.ApiVersionsResponse {
	r := reply[*kmsg.ApiVersionsResponse](q)
	r.ApiKeys = slices.DeleteFunc(c.servedKeys(), func(k kmsg.ApiVersionsResponseApiKey) bool {
		return !c.canServe(k.ApiKey)
	})
	features := c.view.Image.Features()
	for _, f := range c.supportedFeatures() {
		if f.Min == 0 && c.version < 4 {
			continue
		}
		r.SupportedFeatures = append(r.SupportedFeatures,
			kmsg.ApiVersionsResponseSupportedFeature{Name: f.Name, MinVersion: f.Min, MaxVersion: f.Max})
	}
	r.FinalizedFeaturesEpoch = int64(kafka.LogOffset(c.view.Metadata.Delivered.Offset - 1))
	for f := range features.All() {
		r.FinalizedFeatures = append(r.FinalizedFeatures,
			kmsg.ApiVersionsResponseFinalizedFeature{Name: f.Name, MinVersionLevel: f.Level, MaxVersionLevel: f.Level})
	}
	if level := c.view.Voters.KRaftVersion; level > 0 { // managed by Raft, so it is not in the image
		r.FinalizedFeatures = append(r.FinalizedFeatures,
			kmsg.ApiVersionsResponseFinalizedFeature{Name: "kraft.version", MinVersionLevel: level, MaxVersionLevel: level})
	}
	return r
}

func (s *Server) servedKeys() (keys []kmsg.ApiVersionsResponseApiKey) {
	for _, key := range slices.Sorted(maps.Keys(s.served)) {
		a := s.served[key]
		keys = append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: a.key, MinVersion: a.min, MaxVersion: a.max})
	}
	return keys
}

// supportedFeatures returns the features supported by the broker that the connection represents. If there is no such
// broker, it returns the feature version ranges that all brokers have in common.
func (c *call) supportedFeatures() (features []image.SupportedFeature) {
	if b, ok := c.view.Image.Cluster().Broker(c.broker); ok {
		return b.Features
	}
	first := true
	for b := range c.aliveBrokers() {
		if first {
			features, first = slices.Clone(b.Features), false
			continue
		}
		features = commonFeatures(features, b.Features)
	}
	return features
}

// commonFeatures intersects the version ranges of two feature lists, dropping features that are not in both.
func commonFeatures(list, other []image.SupportedFeature) []image.SupportedFeature {
	var common []image.SupportedFeature
	for _, f := range list {
		i := slices.IndexFunc(other, func(o image.SupportedFeature) bool { return o.Name == f.Name })
		if i < 0 {
			continue
		}
		f.Min, f.Max = max(f.Min, other[i].Min), min(f.Max, other[i].Max)
		if f.Min <= f.Max {
			common = append(common, f)
		}
	}
	return common
}
