package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// backfillPause follows each backfill response. It limits the transfer to about 1 MiB per second, and lets this
	// sidecar read the logs as far as the peer had when it responded.
	backfillPause = time.Second
	// backfillTimeout is the timeout for one page.
	backfillTimeout = 5 * time.Second
	// minBackfillPeers is the number of peers that are queried even if they share no partition with this sidecar,
	// because every sidecar has the metadata changes.
	minBackfillPeers = 2
)

// backfill serves /v1/backfill, through which peers copy this sidecar's history.
func (s *Server) backfill(w http.ResponseWriter, r *http.Request) error {
	if s.o.Backfill == nil {
		return fail(http.StatusNotFound, codeNotFound, "this server does not share its history")
	}
	body, err := readBody(w, r, "request")
	if err != nil {
		return err
	}
	sender, err := strconv.ParseInt(r.Header.Get(peerHeader), 10, 32)
	if err != nil {
		return fail(http.StatusBadRequest, codeBadRequest, "the %s header must hold a broker ID", peerHeader)
	}
	response, err := s.o.Backfill(kafka.NodeID(sender), body, s.o.Now())
	if err != nil {
		return fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	writeCBOR(w, response)
	return nil
}

func writeCBOR(w http.ResponseWriter, body []byte) {
	w.Header().Set("Content-Type", "application/cbor")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(body) // a write error means that the peer is gone
}

// BackfillFromPeers copies the history that p lacks from the peers, one at a time. It returns the number of rebalances
// and changes that were added or improved. After an error, a later call may be able to copy more.
func (s *Server) BackfillFromPeers(ctx context.Context, p *pipeline.Pipeline) (copied int, err error) {
	v := s.o.View()
	peers, _ := s.peers.find(v) // status reports the peers whose address is unknown
	shared := sharedPartitions(v)
	// Start after the local broker, or every sidecar without a shared partition would query the same peers.
	next := max(0, slices.IndexFunc(peers, func(p peer) bool { return p.broker > v.NodeID }))
	peers = slices.Concat(peers[next:], peers[:next])
	sorting.StableFunc(peers, func(a, b peer) int { return len(shared[b.broker]) - len(shared[a.broker]) })
	for i, from := range peers {
		if i >= minBackfillPeers && len(shared[from.broker]) == 0 {
			break
		}
		n, failed := p.Backfill(shared[from.broker], func(request []byte) ([]byte, error) {
			page, cancel := context.WithTimeout(ctx, backfillTimeout)
			defer cancel()
			got := s.peers.request(page, from, "/v1/backfill", sentBy(v), request)
			if got.err != nil {
				return nil, got.err
			}
			return got.body, pause.For(ctx, backfillPause)
		})
		if copied += n; failed != nil {
			err = errors.Join(err, fmt.Errorf("the sidecar of broker %d: %w", from.broker, failed))
		}
	}
	return copied, err
}

// sharedPartitions returns, by broker, the partitions of __consumer_offsets that both it and the local broker replicate.
func sharedPartitions(v *pipeline.View) map[kafka.NodeID][]int32 {
	shared := make(map[kafka.NodeID][]int32)
	if topic, ok := v.Image.Topics().ByName(kafka.OffsetsTopic); ok {
		for number, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, v.NodeID) {
				for _, id := range p.Replicas {
					shared[id] = append(shared[id], number)
				}
			}
		}
	}
	return shared
}
