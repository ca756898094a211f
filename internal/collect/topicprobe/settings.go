package topicprobe

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
)

// Settings finds a topic's own settings, which polled metadata does not tell from the defaults. It is safe for concurrent use.
type Settings struct {
	// Brokers returns the live brokers.
	Brokers func() []kmsg.Requestor

	found cache[map[string]string]
}

// Of returns the settings that a topic overrides, which must not be modified, or nil if they are unknown.
func (s *Settings) Of(ctx context.Context, topic image.Topic) map[string]string {
	values, _ := s.found.get(ctx, topic.ID(), func(ctx context.Context) map[string]string { return s.describe(ctx, topic.Name()) })
	return values
}

func (s *Settings) describe(ctx context.Context, topic string) map[string]string {
	brokers, req := s.Brokers(), kmsg.NewPtrDescribeConfigsRequest()
	if len(brokers) == 0 {
		return nil
	}
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}}
	resp, err := req.RequestWith(ctx, brokers[0])
	if err != nil || len(resp.Resources) != 1 || resp.Resources[0].ErrorCode != 0 {
		return nil
	}
	values := make(map[string]string)
	for _, c := range resp.Resources[0].Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig && c.Value != nil && !c.IsSensitive {
			values[c.Name] = *c.Value
		}
	}
	return values
}
