package ask

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Topics returns all topics, sorted by name.
func (c *Client) Topics(ctx context.Context) (iter.Seq[api.Topic], *api.Completeness, error) {
	l, err := fetch(ctx, c, "/topics", c.topicParameters(), nil, by(topicName), joinTopics)
	if err != nil {
		return nil, nil, err
	}
	return slices.Values(l.items), &l.Completeness, nil
}

// MeasureTopics adds sizes to the results of Topics and Topic, producers to the result of Topic, and sampled rates in a one-shot query.
// That takes requests to the brokers.
func (c *Client) MeasureTopics() { c.measuresTopics = true }

func (c *Client) topicParameters() url.Values {
	if !c.measuresTopics {
		return nil
	}
	return url.Values{"measure": {"true"}}
}

func topicName(t *api.Topic) string { return t.Name }

// joinTopics merges two servers' views of a topic. Each server may know of groups that the other does not.
func joinTopics(a, b *api.Topic) api.Topic {
	out := *a
	if changedAt(b) > changedAt(a) {
		out = *b
	}
	for _, t := range []*api.Topic{a, b} { // a server may lack access
		if t.Traffic != nil && (out.Traffic == nil || t.Traffic.Problem == "") {
			out.Traffic = t.Traffic
		}
		if t.Size != nil && (out.Size == nil || t.Size.Problem == "") {
			out.Size, out.NewestMessage = t.Size, cmp.Or(t.NewestMessage, out.NewestMessage)
		}
		if sampledBatches(t) > sampledBatches(&out) {
			out.Producers = t.Producers
		}
	}
	out.Groups = union(a.Groups, b.Groups)
	out.OffsetsOnlyGroups = union(a.OffsetsOnlyGroups, b.OffsetsOnlyGroups)
	return out
}

// sampledBatches ranks what a server knows about a topic's producers.
func sampledBatches(t *api.Topic) int {
	switch {
	case t.Producers == nil:
		return -2
	case t.Producers.Sample == nil:
		return -1
	}
	return t.Producers.Sample.Batches
}

func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

func changedAt(t *api.Topic) kafka.Offset {
	if t.ChangedAt == nil {
		return kafka.UnknownOffset
	}
	return offset(t.ChangedAt.Offset)
}

var errNoTopic = errors.New("invalid response: the topic is missing")

// Topic returns the named topic. The error's exit code is NotFound if no sidecar has the topic.
func (c *Client) Topic(ctx context.Context, name string) (*api.OneTopic, error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	q := c.topicParameters()
	if c.measuresTopics {
		q.Set("producers", "true")
	}
	results := each(ctx, c, func(ctx context.Context, s *server) (*list[api.Topic], error) {
		var t api.OneTopic
		if _, err := c.get(ctx, s, "/topics/"+api.PathElement(name), q, &t); err != nil {
			return nil, err
		}
		if t.Topic == nil {
			return nil, cli.Errorf(cli.Failed, "query %s: %w", s, errNoTopic)
		}
		return &list[api.Topic]{items: []api.Topic{*t.Topic}, Completeness: t.Completeness}, nil
	})
	l, err := mergeResults(ctx, c, results, by(topicName), joinTopics)
	if err != nil {
		return nil, err
	}
	return &api.OneTopic{Topic: &l.items[0], Completeness: l.Completeness}, nil
}
