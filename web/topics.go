package web

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// topics serves /v1/topics. Every sidecar has all topics, so peers are queried only for the subscribing groups.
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
	topics, more := pageOfTopics(v.Image.Topics(), p, matches) // first, so that peers are queried for these topics only
	subscriptions, lacking := s.subscribers(r, v, topics)
	out := api.TopicList[json.RawMessage]{Topics: []json.RawMessage{}, Completeness: lacking}
	describe, bytes := api.NewTopics(v), 0
	for i, t := range topics {
		encoded, err := json.Marshal(describe.Topic(t, subscriptions[t.Name()]))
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
		if reasons := api.MetadataNotCurrent(v, s.o.Now()); len(reasons) > 0 {
			return notCurrentError(reasons, "cannot determine whether topic %.300q exists", name)
		}
		if v.Image.Provenance().Polled() {
			return fail(http.StatusNotFound, codeNotFound, "no topic %.300q that kraftside may describe", name)
		}
		return fail(http.StatusNotFound, codeNotFound,
			"no topic %.300q at metadata offset %d", name, v.Image.Provenance().Offset)
	}
	subscriptions, lacking := s.subscribers(r, v, []image.Topic{t})
	writeJSON(w, http.StatusOK, api.OneTopic{
		Topic: api.NewTopics(v).Topic(t, subscriptions[name]), Completeness: lacking,
	})
	return nil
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

// subscribers collects, from all sidecars, the groups that subscribe to the given topics. The topics must be sorted by
// name.
func (s *Server) subscribers(r *http.Request, v *pipeline.View, topics []image.Topic) (api.Subscriptions, api.Completeness) {
	lacking := api.NewCompleteness(v, s.o.Now())
	if len(topics) == 0 {
		return nil, lacking
	}
	first, last := topics[0].Name(), topics[len(topics)-1].Name()
	asked := s.peers.get(r, v, "/v1/subscriptions", url.Values{"first": {first}, "last": {last}}, maxPageBytes)
	parts := map[kafka.NodeID]api.Subscriptions{v.NodeID: api.NewSubscriptions(v, first, last)}
	roles := asked.parsed(lacking.OffsetsPartitions, func(a answer) ([]int32, error) {
		var parsed api.SubscriptionList
		if err := json.Unmarshal(a.body, &parsed); err != nil {
			return nil, err
		}
		parts[a.peer.broker] = parsed.Topics
		lacking.Add(parsed.Completeness)
		return parsed.OffsetsPartitions, nil
	})
	roles.complete(&lacking)
	// The topics themselves come from this sidecar, whatever its role.
	lacking.NotCurrent = api.JoinNotCurrent(api.MetadataNotCurrent(v, s.o.Now()), lacking.NotCurrent)
	subscriptions := make(api.Subscriptions)
	for broker, part := range parts {
		if !roles.Superseded(broker) {
			subscriptions.Add(part)
		}
	}
	return subscriptions, lacking
}

// subscriptions serves /v1/subscriptions, through which peers fetch this sidecar's groups by subscribed topic. The
// query parameters "first" and "last" give the range of topic names.
func (s *Server) subscriptions(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	v := viewOf(r)
	writeJSON(w, http.StatusOK, api.SubscriptionList{
		Topics:       api.NewSubscriptions(v, q.Get("first"), q.Get("last")),
		Completeness: api.NewCompleteness(v, s.o.Now()),
	})
	return nil
}
