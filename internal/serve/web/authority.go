package web

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// metadataHeader is the HTTP header in which sidecars exchange an authority.Metadata, in requests and responses.
	metadataHeader = "Kraftside-Metadata"
	// maxLeaders keeps that header under maxHeaderBytes. Kafka's default is 50 partitions.
	maxLeaders = 1000

	// surveyInterval is the minimum time between two surveys of the peers' metadata. It bounds the requests that
	// anonymous scrapes of /metrics can cause.
	surveyInterval = 5 * time.Second
)

// summarize returns the summary of v's metadata at the given time.
func summarize(v *pipeline.View, now time.Time) *authority.Metadata {
	m := &authority.Metadata{
		Broker: v.NodeID, Offset: kafka.LogOffset(v.Image.Provenance().Offset),
		Current: v.Freshness(now).Metadata() == pipeline.Current, Polled: v.Image.Provenance().Polled(),
	}
	if topic, ok := v.Image.Topics().ByName(kafka.OffsetsTopic); ok {
		for _, p := range topic.Partitions() {
			m.Leaders = append(m.Leaders, authority.Leader{Broker: p.Leader, Epoch: p.LeaderEpoch})
		}
	}
	return m
}

func writeMetadata(h http.Header, m *authority.Metadata) {
	if encoded, err := json.Marshal(m); err == nil && len(m.Leaders) <= maxLeaders {
		h.Set(metadataHeader, string(encoded))
	}
}

// readMetadata returns the summary that the broker's sidecar sent in h. Without one, the offset is unknown.
func readMetadata(h http.Header, broker kafka.NodeID) *authority.Metadata {
	m := &authority.Metadata{Broker: broker}
	if json.Unmarshal([]byte(h.Get(metadataHeader)), m) != nil || len(m.Leaders) > maxLeaders {
		return &authority.Metadata{Broker: broker, Offset: kafka.UnknownOffset}
	}
	return m
}

// fromPeer reports whether another sidecar sent r together with its metadata summary.
func fromPeer(r *http.Request) bool { return r.Header.Get(metadataHeader) != "" }

type viewKey struct{}

// withView selects the view from which a request is served. If a peer sent the request, the view omits the partitions
// that have moved according to the peer's metadata, and the response summarizes the view's metadata.
func (s *Server) withView(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		v := s.o.View()
		if fromPeer(r) {
			own := s.summarize(v)
			writeMetadata(w.Header(), own)
			v = v.Ceding(own.Lost(readMetadata(r.Header, kafka.NoNode)))
		}
		return h(w, r.WithContext(context.WithValue(r.Context(), viewKey{}, v)))
	}
}

// viewOf returns the view that withView selected for r.
func viewOf(r *http.Request) *pipeline.View { return r.Context().Value(viewKey{}).(*pipeline.View) }

// survey caches the freshest metadata among the peers.
type survey struct {
	sync.Mutex
	at       time.Time
	freshest *answer // nil if no peer responded
}

// fresherPeer returns the peer with the freshest metadata, or nil if that metadata is not fresher than own. It is for
// responses that do not query the peers anyway, so it returns nil immediately while own is current.
func (s *Server) fresherPeer(v *pipeline.View, own *authority.Metadata) *answer {
	if own.Current {
		return nil
	}
	s.survey.Lock()
	defer s.survey.Unlock()
	if now := s.o.Now(); now.Sub(s.survey.at).Abs() >= surveyInterval {
		s.survey.at, s.survey.freshest = now, nil
		s.peers.send(context.Background(), v, peerRequest{path: "/v1/brokers"}).each(func(a answer) (bool, error) {
			if best := s.survey.freshest; a.err == nil && (best == nil || a.metadata.Fresher(best.metadata)) {
				s.survey.freshest = &answer{peer: a.peer, metadata: a.metadata}
			}
			return true, nil
		})
	}
	if best := s.survey.freshest; best != nil && best.metadata.Fresher(own) {
		return best
	}
	return nil
}

// OwnedView returns the latest view without the __consumer_offsets partitions that another sidecar has taken over, so
// that metrics count each group once. While the metadata is not current, it queries the peers at most every 5 s, and
// may block for Peers.Timeout.
func (s *Server) OwnedView() *pipeline.View { return s.owned(s.o.View()) }

func (s *Server) owned(v *pipeline.View) *pipeline.View {
	own := summarize(v, s.o.Now())
	if fresher := s.fresherPeer(v, own); fresher != nil {
		return v.Ceding(own.Lost(fresher.metadata))
	}
	return v
}

// fromFreshest wraps a GET handler that describes the cluster from this sidecar's metadata. If that metadata is not
// current and a peer's is, the peer serves the request instead. A forwarded request is never forwarded again.
func (s *Server) fromFreshest(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if isLocal(r) || fromPeer(r) {
			return h(w, r)
		}
		own := summarize(viewOf(r), s.o.Now())
		fresher := s.fresherPeer(viewOf(r), own)
		if fresher == nil || !fresher.metadata.Current {
			return h(w, r)
		}
		// The peer may itself have to wait for a sidecar that does not respond.
		ctx, cancel := context.WithTimeout(r.Context(), 2*s.peers.Timeout)
		defer cancel()
		header := http.Header{}
		writeMetadata(header, own)
		got := s.peers.request(ctx, fresher.peer, r.URL.RequestURI(), header, nil)
		if refused := (*statusError)(nil); errors.As(got.err, &refused) && refused.body.Code == codeNotFound {
			return fail(http.StatusNotFound, codeNotFound, "%s", refused.body.Message)
		}
		if got.err != nil || !json.Valid(got.body) {
			return h(w, r)
		}
		writeJSON(w, http.StatusOK, json.RawMessage(got.body))
		return nil
	}
}
