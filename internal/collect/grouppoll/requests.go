package grouppoll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// requestTimeout bounds one request.
const requestTimeout = 30 * time.Second

// stateDead is the state that DescribeGroups reports for a group that does not exist or is not a classic group.
const stateDead = "Dead"

func send[R kmsg.Response](ctx context.Context, to kmsg.Requestor, req kmsg.Request) (resp R, err error) {
	ctx, cancel := inflight.WithTimeout(ctx, requestTimeout)
	defer cancel()
	raw, err := to.Request(ctx, req)
	if err != nil {
		return resp, refusal.Short(err)
	}
	return raw.(R), nil
}

// findBrokers returns the IDs of the brokers that are running. The request names no topic, so it cannot create one.
func (s *Source) findBrokers(ctx context.Context) (ids []kafka.NodeID, err error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics, req.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{}, false
	resp, err := send[*kmsg.MetadataResponse](ctx, s.config.Metadata, req)
	switch {
	case err != nil:
		return nil, fmt.Errorf("list brokers: %w", err)
	case s.config.ClusterID != "" && resp.ClusterID != nil && *resp.ClusterID != s.config.ClusterID:
		return nil, fmt.Errorf("%w: %.64q", errWrongCluster, *resp.ClusterID)
	case len(resp.Brokers) == 0:
		return nil, errNoCoordinator
	}
	for _, b := range resp.Brokers {
		ids = append(ids, kafka.NodeID(b.NodeID))
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// listing is a group to query, with what ListGroups reported about it.
type listing struct {
	id           string
	protocolType string
	kind         groups.Type
	typed        bool // the broker reported the group type (ListGroups v5), so kind is not a guess
	unlisted     bool // the group is known only from an earlier poll
}

func (l listing) compare(other listing) int { return strings.Compare(l.id, other.id) }

// listGroups lists a broker's groups.
func listGroups(ctx context.Context, broker kmsg.Requestor) (listed []listing, err error) {
	resp, err := send[*kmsg.ListGroupsResponse](ctx, broker, kmsg.NewPtrListGroupsRequest())
	if err == nil {
		err = refusal.ForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	for _, g := range resp.Groups {
		l := listing{id: g.Group, protocolType: g.ProtocolType, kind: groups.Classic}
		for _, kind := range []groups.Type{groups.Classic, groups.Consumer, groups.Share, groups.Streams} {
			if strings.EqualFold(g.GroupType, kind.String()) {
				l.kind, l.typed = kind, true
			}
		}
		listed = append(listed, l)
	}
	sorting.Func(listed, listing.compare)
	return slices.CompactFunc(listed, func(a, b listing) bool { return a.id == b.id }), nil
}

// result is a coordinator's response for one group.
type result struct {
	listing
	at int64 // when the response arrived, in Unix milliseconds
	// Exactly one of classic, modern and describeErr is set. describeErr is GROUP_ID_NOT_FOUND for a group that the
	// coordinator does not have.
	classic     *kmsg.DescribeGroupsResponseGroup
	modern      *modernGroup
	describeErr error
	// offsets holds the committed offsets. An offset of -1 confirms that the partition has none. It is valid only if
	// fetchErr is nil.
	offsets  map[topicPartition]committed
	fetchErr error
}

type topicPartition struct {
	topic     string
	partition int32
}

type committed struct {
	offset      int64
	leaderEpoch int32
	metadata    string
}

// isMoving reports whether err means that the broker is not, or not yet, the group's coordinator.
func isMoving(err error) bool {
	return errors.Is(err, kerr.NotCoordinator) || errors.Is(err, kerr.CoordinatorLoadInProgress) ||
		errors.Is(err, kerr.CoordinatorNotAvailable)
}

func (r *result) notFound() bool { return errors.Is(r.describeErr, kerr.GroupIDNotFound) }

// coordinator queries one broker.
type coordinator struct{ broker kmsg.Requestor }

// query describes the groups and fetches their offsets. It returns an error only if a required request fails as a
// whole. previous returns the partitions in which a group had a committed offset.
func (c *coordinator) query(ctx context.Context, chunk []listing, previous func(id string) []topicPartition) ([]*result, error) {
	results := make([]*result, len(chunk))
	for i, l := range chunk {
		results[i] = &result{listing: l, describeErr: errNoResult}
	}
	selected := func(wanted func(*result) bool) map[string]*result {
		found := make(map[string]*result)
		for _, r := range results {
			if wanted(r) {
				found[r.id] = r
			}
		}
		return found
	}
	if err := c.describeClassic(ctx, selected(func(r *result) bool { return r.kind == groups.Classic })); err != nil {
		return nil, fmt.Errorf("describe groups: %w", err)
	}
	// A broker that reports no group types may still have consumer groups, which DescribeGroups does not find.
	c.describeConsumer(ctx, selected(func(r *result) bool {
		return r.kind == groups.Consumer || !r.typed && !r.unlisted && r.notFound() && r.protocolType == "consumer"
	}))
	c.describeShare(ctx, selected(func(r *result) bool { return r.kind == groups.Share }))
	c.describeStreams(ctx, selected(func(r *result) bool { return r.kind == groups.Streams }))

	// The offsets of a share group are not in the group coordinator.
	fetched := selected(func(r *result) bool { return r.kind != groups.Share && !isMoving(r.describeErr) })
	if err := c.fetchOffsets(ctx, fetched, previous); err != nil {
		return nil, fmt.Errorf("fetch committed offsets: %w", err)
	}
	return results, nil
}

func sortedIDs(wanted map[string]*result) []string { return slices.Sorted(maps.Keys(wanted)) }

func (c *coordinator) describeClassic(ctx context.Context, wanted map[string]*result) error {
	if len(wanted) == 0 {
		return nil
	}
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = sortedIDs(wanted)
	resp, err := send[*kmsg.DescribeGroupsResponse](ctx, c.broker, req)
	if err != nil {
		return err
	}
	for i := range resp.Groups {
		g := &resp.Groups[i]
		r := wanted[g.Group]
		if r == nil {
			continue
		}
		if r.describeErr = stateError(g.ErrorCode, g.State); r.describeErr == nil {
			r.classic = g
		}
	}
	return nil
}

// stateError returns the error for a described group. Before DescribeGroups v6, an unknown group has no error code.
func stateError(code int16, state string) error {
	if code == 0 && state == stateDead {
		code = kerr.GroupIDNotFound.Code
	}
	return refusal.ForCode(code)
}

// describeModern sends an optional request. Its failure affects only the groups that it names.
func describeModern[R kmsg.Response](
	ctx context.Context, c *coordinator, wanted map[string]*result, req kmsg.Request,
	each func(resp R, take func(id string, err error, g *modernGroup)),
) {
	if len(wanted) == 0 {
		return
	}
	take := func(id string, err error, g *modernGroup) {
		switch r := wanted[id]; {
		case r == nil:
		case err == nil:
			r.kind, r.modern, r.describeErr = g.kind, g, nil
		case r.typed: // otherwise the group may be a classic group that was just deleted
			r.describeErr = err
		}
	}
	resp, err := send[R](ctx, c.broker, req)
	if err == nil {
		each(resp, take)
		return
	}
	for id := range wanted {
		take(id, err, nil)
	}
}

func (c *coordinator) describeConsumer(ctx context.Context, wanted map[string]*result) {
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = sortedIDs(wanted)
	describeModern(ctx, c, wanted, req, func(resp *kmsg.ConsumerGroupDescribeResponse, take func(string, error, *modernGroup)) {
		for i := range resp.Groups {
			g := &resp.Groups[i]
			take(g.Group, stateError(g.ErrorCode, g.State), consumerGroup(g, resp.Version))
		}
	})
}

func (c *coordinator) describeShare(ctx context.Context, wanted map[string]*result) {
	req := kmsg.NewPtrShareGroupDescribeRequest()
	req.GroupIDs = sortedIDs(wanted)
	describeModern(ctx, c, wanted, req, func(resp *kmsg.ShareGroupDescribeResponse, take func(string, error, *modernGroup)) {
		for i := range resp.Groups {
			g := &resp.Groups[i]
			take(g.GroupID, stateError(g.ErrorCode, g.GroupState), shareGroup(g))
		}
	})
}

func (c *coordinator) describeStreams(ctx context.Context, wanted map[string]*result) {
	req := kmsg.NewPtrStreamsGroupDescribeRequest()
	req.Groups = sortedIDs(wanted)
	describeModern(ctx, c, wanted, req, func(resp *kmsg.StreamsGroupDescribeResponse, take func(string, error, *modernGroup)) {
		for i := range resp.Groups {
			g := &resp.Groups[i]
			take(g.Group, stateError(g.ErrorCode, g.State), streamsGroup(g))
		}
	})
}

// fetchOffsets fetches all committed offsets of the groups. A response silently omits the topics that the principal may
// not describe, so an offset that has disappeared is requested again by name, which does report a missing permission.
func (c *coordinator) fetchOffsets(ctx context.Context, wanted map[string]*result, previous func(string) []topicPartition) error {
	var all, missing []kmsg.OffsetFetchRequestGroup
	for _, id := range sortedIDs(wanted) {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group, wanted[id].offsets = id, make(map[topicPartition]committed)
		all = append(all, g)
	}
	if err := c.fetch(ctx, all, wanted); err != nil {
		return err
	}
	for _, g := range all {
		r := wanted[g.Group]
		if r.fetchErr != nil {
			continue
		}
		for _, p := range previous(g.Group) {
			if _, found := r.offsets[p]; found {
				continue
			}
			if n := len(g.Topics); n == 0 || g.Topics[n-1].Topic != p.topic {
				g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: p.topic})
			}
			last := &g.Topics[len(g.Topics)-1]
			last.Partitions = append(last.Partitions, p.partition)
		}
		if len(g.Topics) > 0 {
			missing = append(missing, g)
		}
	}
	return c.fetch(ctx, missing, wanted)
}

// byTopicName is an OffsetFetch request that is limited to the versions that identify topics by name.
type byTopicName struct{ *kmsg.OffsetFetchRequest }

// MaxVersion implements kmsg.Request.
func (byTopicName) MaxVersion() int16 { return 9 }

// fetch sends OffsetFetch requests for the groups, and adds the offsets to their results. Each request has both the
// batched and the unbatched form, so the version of the response shows which groups it covers.
func (c *coordinator) fetch(ctx context.Context, rest []kmsg.OffsetFetchRequestGroup, results map[string]*result) error {
	for len(rest) > 0 {
		req := kmsg.NewPtrOffsetFetchRequest()
		req.Group, req.Groups = rest[0].Group, rest
		for _, t := range rest[0].Topics {
			req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		resp, err := send[*kmsg.OffsetFetchResponse](ctx, c.broker, byTopicName{req})
		if err != nil {
			return err
		}
		covered := rest
		if resp.Version < 8 {
			covered, resp.Groups = rest[:1], []kmsg.OffsetFetchResponseGroup{asBatched(req.Group, resp)}
		}
		for i := range covered {
			results[covered[i].Group].fetchErr = errNoResult
		}
		for i := range resp.Groups {
			if r := results[resp.Groups[i].Group]; r != nil {
				r.takeOffsets(&resp.Groups[i])
			}
		}
		rest = rest[len(covered):]
	}
	return nil
}

// asBatched converts a response for a single group to the batched form.
func asBatched(id string, resp *kmsg.OffsetFetchResponse) kmsg.OffsetFetchResponseGroup {
	g := kmsg.OffsetFetchResponseGroup{Group: id, ErrorCode: resp.ErrorCode}
	if resp.Version < 2 { // these versions cannot request all of a group's offsets
		g.ErrorCode = kerr.UnsupportedVersion.Code
	}
	for _, t := range resp.Topics {
		topic := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
		}
		g.Topics = append(g.Topics, topic)
	}
	return g
}

func (r *result) takeOffsets(g *kmsg.OffsetFetchResponseGroup) {
	if r.fetchErr = refusal.ForCode(g.ErrorCode); errors.Is(r.fetchErr, kerr.GroupIDNotFound) && r.notFound() {
		r.fetchErr = nil // some implementations have no empty result for an unknown group
	}
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			switch key := (topicPartition{t.Topic, p.Partition}); p.ErrorCode {
			case 0:
				r.offsets[key] = committed{p.Offset, p.LeaderEpoch, *cmp.Or(p.Metadata, new(string))}
			case kerr.UnknownTopicOrPartition.Code: // the topic was deleted
				r.offsets[key] = committed{offset: -1}
			default:
				r.fetchErr = cmp.Or(r.fetchErr, refusal.ForCode(p.ErrorCode))
			}
		}
	}
}
