//go:build unix

package peers

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// cluster is a set of sidecars whose groups have consumed for over an hour of simulated time.
type cluster struct {
	tb       testing.TB
	sidecars []*sidecar // sorted by broker ID
	groups   int
	began    time.Time
	next     [offsetsPartitions]kafka.Offset
	// url leads clients to the first sidecar. It has its own port, so that only peer traffic is counted.
	url string
}

type sidecar struct {
	*webtest.Cluster
	server  *web.Server
	tracker *lag.Tracker
	broker  kafka.NodeID // also the port, from which peers derive the address
	served  traffic
	frozen  atomic.Bool // accepts requests, but never responds
}

func newCluster(tb testing.TB, sidecars, groups int) *cluster {
	c := &cluster{tb: tb, groups: groups}
	for range sidecars {
		c.sidecars = append(c.sidecars, c.start())
	}
	slices.SortFunc(c.sidecars, func(a, b *sidecar) int { return int(a.broker - b.broker) })
	c.began = c.now()
	c.writeMetadata()
	c.writeGroups(c.join)
	for range 6 {
		c.each(func(s *sidecar) { s.Wait(14 * time.Minute); s.Metadata(`NoOpRecord {}`) })
		c.writeGroups(c.commit)
		c.each(func(s *sidecar) {
			s.tracker.Round(tb.Context())
			diagnose.NewChecker(s.View(), s.Now(), s.AppendOffsets, s.tracker).WithReuse().UpdateIncidents(nil)
		})
	}
	c.each(func(s *sidecar) { // the rounds above bypass the peers to save time
		s.tracker.Source = func(ctx context.Context, leader kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			if leader == s.broker {
				return c.ends(ctx, leader, q)
			}
			return s.server.AskPeer(ctx, leader, q)
		}
	})
	front := httptest.NewServer(c.sidecars[0].server)
	tb.Cleanup(front.Close)
	c.url = front.URL
	return c
}

func (c *cluster) start() *sidecar {
	s := new(sidecar)
	server := httptest.NewUnstartedServer(s)
	s.broker = kafka.NodeID(server.Listener.Addr().(*net.TCPAddr).Port)
	s.Cluster = webtest.New(c.tb, pipeline.Options{Scope: pipeline.Local, NodeID: s.broker})
	s.tracker = lag.New(lag.Options{Pipeline: s.Pipeline, Now: s.Now, Source: c.ends})
	var err error
	s.server, err = web.New(web.Options{
		View: s.View, Commits: s.AppendOffsets, Now: s.Now, Lag: func() *lag.Tracker { return s.tracker },
		Ends: c.ends, Backfill: s.ServeBackfill, Notifies: true, AlertClaims: s.alertClaims,
		Peers: web.Peers{Address: "127.0.0.1:{id}"},
	})
	require.NoError(c.tb, err)
	server.Listener = countingListener{server.Listener, &s.served}
	server.Start()
	c.tb.Cleanup(server.Close)
	return s
}

func (s *sidecar) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.served.requests.Add(1)
	if s.frozen.Load() {
		_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after the body
		<-r.Context().Done()
		return
	}
	s.server.ServeHTTP(w, r)
	const header = "Kraftside-Metadata"
	s.served.metadataBytes.Add(int64(len(r.Header.Get(header)) + len(w.Header().Get(header))))
}

// alertClaims returns a claim of typical size for each stuck group that the sidecar owns, as if all had one cause.
func (s *sidecar) alertClaims() []byte {
	var claims []string
	for _, i := range s.View().Incidents.AllOpen() {
		if p, _ := s.View().Partition(i.Partition); p.Answers {
			claims = append(claims, `{"Group":"`+i.Group+
				`","Kind":"stuck","Severity":"critical","Audience":"\"prod\" map[]","Cause":"broker/7","Due":true,"Firing":false}`)
		}
	}
	return []byte("[" + strings.Join(claims, ",") + "]")
}

func (c *cluster) now() time.Time { return c.sidecars[0].Now() }

func (c *cluster) each(do func(*sidecar)) {
	for _, s := range c.sidecars {
		do(s)
	}
}
