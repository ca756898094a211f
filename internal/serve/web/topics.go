package web

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// topics serves /v1/topics. Every sidecar has all topics, so peers are queried only for the groups.
func (s *Server) topics(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	p, err := parsePage(q)
	if err != nil {
		return err
	}
	matches, err := parseMatch(q)
	if err != nil {
		return err
	}
	v := viewOf(r)
	if err := s.requireMetadata(v); err != nil {
		return err
	}
	topics, more := s.nextTopics(v.Image.Topics(), p, matches) // first, so that peers are queried for these topics only
	users, traffic := s.usersOf(r, v, topics), s.trafficOf(r, v, topics, wantsMeasures(r))
	out := api.TopicList[json.RawMessage]{Topics: []json.RawMessage{}, Completeness: users.Completeness}
	describe, bytes := convert.NewTopics(v), 0
	for i, t := range topics {
		encoded, err := json.Marshal(withUsers(describe, t, users, traffic[i]))
		if err != nil {
			return err
		}
		out.Topics = append(out.Topics, encoded)
		bytes += len(encoded)
		if last := i == len(topics)-1; last && more || !last && bytes >= p.bytes {
			out.Next = newToken(t.Name())
			break
		}
	}
	writeJSON(w, http.StatusOK, out)
	return nil
}

// topic serves /v1/topics/{topic}.
func (s *Server) topic(w http.ResponseWriter, r *http.Request) error {
	name, v := r.PathValue("topic"), viewOf(r)
	t, ok := v.Image.Topics().ByName(name)
	if !ok {
		if reasons := convert.MetadataNotCurrent(v, s.o.Now()); len(reasons) > 0 {
			return notCurrentError(reasons, "cannot determine whether topic %.300q exists", name)
		}
		if v.Image.Provenance().Polled() {
			return fail(http.StatusNotFound, codeNotFound, "no topic %.300q that kraftside may describe", name)
		}
		return fail(http.StatusNotFound, codeNotFound,
			"no topic %.300q at metadata offset %d", name, v.Image.Provenance().Offset)
	}
	users, traffic := s.usersOf(r, v, []image.Topic{t}), s.trafficOf(r, v, []image.Topic{t}, wantsMeasures(r))
	out := withUsers(convert.NewTopics(v), t, users, traffic[0])
	if !v.Image.Provenance().Polled() {
		out.Settings = convert.TopicSettings(v.Image, name)
	} else if wantsMeasures(r) && s.o.TopicSettings != nil {
		out.Settings = s.o.TopicSettings(r.Context(), t)
	}
	if wantsProducers(r) {
		out.Producers = s.producersOf(r, v, t, users.Batches)
	}
	writeJSON(w, http.StatusOK, api.OneTopic{Topic: out, Completeness: users.Completeness})
	return nil
}

func withUsers(describe *convert.Topics, t image.Topic, users *api.SubscriptionList, traffic *api.TopicTraffic) *api.Topic {
	out := describe.Topic(t, users.Topics[t.Name()])
	out.OffsetsOnlyGroups, out.Traffic = users.OffsetsOnly[t.Name()], traffic
	if users.Sizes != nil {
		out.Size, out.NewestMessage = convert.TopicSize(users.Sizes, t), convert.NewestMessage(describe.Configs(), users.Sizes, t)
	}
	return out
}

// sortedTopics holds the topics of an image, sorted by name.
type sortedTopics struct {
	of   *image.TopicsImage
	list []image.Topic
}

// nextTopics is like pageOfTopics. If two later pages see the same image, it sorts the topics for the rest of the list, because a scan
// per page is quadratic. It does not sort earlier, because that costs more than one scan.
func (s *Server) nextTopics(all *image.TopicsImage, p page, matches func(string) bool) (topics []image.Topic, more bool) {
	if !p.hasAfter {
		return pageOfTopics(all, p, matches)
	}
	sorted := s.sortedTopics.take()
	if sorted.of != all {
		s.sortedTopics.keep(sortedTopics{of: all})
		return pageOfTopics(all, p, matches)
	}
	if sorted.list == nil {
		sorted.list = all.Sorted()
	}
	s.sortedTopics.keep(sorted)
	first := sort.Search(len(sorted.list), func(i int) bool { return sorted.list[i].Name() > p.after })
	for _, t := range sorted.list[first:] {
		if !matches(t.Name()) {
			continue
		}
		if len(topics) == p.limit {
			return topics, true
		}
		topics = append(topics, t)
	}
	return topics, false
}

// pageOfTopics returns one page of topics, sorted by name, and reports whether more follow. The image is not ordered by
// name, so pageOfTopics scans it and keeps only the first names after the cursor. On a large cluster, a page then costs
// one pass instead of a copy of all topics.
func pageOfTopics(all *image.TopicsImage, p page, matches func(string) bool) (topics []image.Topic, more bool) {
	for t := range all.All() {
		if p.hasAfter && t.Name() <= p.after {
			continue
		}
		full := len(topics) > p.limit
		if full && t.Name() > topics[p.limit].Name() || !matches(t.Name()) {
			continue
		}
		at, _ := slices.BinarySearchFunc(topics, t, byName)
		topics = slices.Insert(topics, at, t)
		if full {
			topics = topics[:p.limit+1]
		}
	}
	if len(topics) > p.limit {
		return topics[:p.limit], true
	}
	return topics, false
}

func byName(a, b image.Topic) int { return cmp.Compare(a.Name(), b.Name()) }

// usersOf collects, from all sidecars, the groups that subscribe to the given topics or have offsets in them, and the topics'
// sizes and batches if they are requested. The topics must be sorted by name.
func (s *Server) usersOf(r *http.Request, v *pipeline.View, topics []image.Topic) *api.SubscriptionList {
	all := &api.SubscriptionList{
		Topics: make(api.Subscriptions), OffsetsOnly: make(api.Subscriptions), Completeness: convert.Completeness(v, s.o.Now()),
	}
	if len(topics) == 0 {
		return all
	}
	first, last := topics[0].Name(), topics[len(topics)-1].Name()
	q := url.Values{"first": {first}, "last": {last}}
	own := s.ownUsers(v, first, last)
	if wantsMeasures(r) && s.o.TopicSizes != nil {
		q.Set("measure", "true")
		q.Set("match", r.URL.Query().Get("match"))
		all.Sizes, own.Sizes = make(api.LeaderSizes), s.ownMeasures(r, v, topics, sizesPatience)
	}
	if wantsProducers(r) && first == last {
		q.Set("producers", "true")
		own.Batches = s.ownBatches(r, v, first, producersPatience)
	}
	asked := s.peers.get(r, v, "/v1/subscriptions", q, maxPageBytes)
	parts := map[kafka.NodeID]*api.SubscriptionList{v.NodeID: own}
	roles := asked.parsed(all.OffsetsPartitions, func(a answer) ([]int32, error) {
		parsed := new(api.SubscriptionList)
		if err := json.Unmarshal(a.body, parsed); err != nil {
			return nil, err
		}
		parts[a.peer.broker] = parsed
		merge.Completeness(&all.Completeness, parsed.Completeness)
		return parsed.OffsetsPartitions, nil
	})
	roles.complete(&all.Completeness)
	// The topics themselves come from this sidecar, whatever its role.
	all.NotCurrent = merge.NotCurrent(convert.MetadataNotCurrent(v, s.o.Now()), all.NotCurrent)
	for broker, part := range parts {
		if all.Sizes != nil {
			merge.LeaderSizes(all.Sizes, part.Sizes)
		}
		all.Batches = merge.BatchSamples(all.Batches, part.Batches)
		if !roles.Superseded(broker) {
			merge.Subscriptions(all.Topics, part.Topics)
			merge.Subscriptions(all.OffsetsOnly, part.OffsetsOnly)
		}
	}
	return all
}

// topicListing is the progress of a list of topics: its previous page ended with the topic named last.
type topicListing struct {
	last  string
	index convert.TopicIndex
}

// ownUsers returns this sidecar's groups that use the topics from first to last inclusive.
func (s *Server) ownUsers(v *pipeline.View, first, last string) *api.SubscriptionList {
	users := s.topicUsers(v)
	var index convert.TopicIndex
	if isPage := first != last; isPage {
		previous := s.topicListings.take()
		if index = previous.index; index == nil || first <= previous.last { // the list has started again
			index = users.Index()
		}
		s.topicListings.keep(topicListing{last, index})
	}
	out := &api.SubscriptionList{Completeness: convert.Completeness(v, s.o.Now())}
	out.Topics, out.OffsetsOnly = users.InRange(first, last, index)
	return out
}

func (s *Server) topicUsers(v *pipeline.View) *convert.TopicUsers {
	return convert.NewTopicUsers(v, s.o.Commits, s.o.Lag())
}

// subscriptions serves /v1/subscriptions, through which peers fetch this sidecar's groups by topic. The query parameters "first"
// and "last" give the range of topic names.
func (s *Server) subscriptions(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	matches, err := parseMatch(q)
	if err != nil {
		return err
	}
	v, first, last := viewOf(r), q.Get("first"), q.Get("last")
	own := s.ownUsers(v, first, last)
	if wantsMeasures(r) {
		isWanted := func(name string) bool { return first <= name && name <= last && matches(name) }
		topics, _ := pageOfTopics(v.Image.Topics(), page{limit: maxLimit}, isWanted)
		own.Sizes = s.ownMeasures(r, v, topics, peerSizesPatience)
	}
	if wantsProducers(r) {
		own.Batches = s.ownBatches(r, v, first, peerBatchesPatience)
	}
	writeJSON(w, http.StatusOK, own)
	return nil
}
