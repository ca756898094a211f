package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/serve/protocolversion"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// runRelease060 makes a sidecar serve its peers as release 0.6.0 does: whatever their version, and without sending its own.
func (c *sidecar) runRelease060() {
	c.faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Del(protocolversion.Header)
		c.server.routes.ServeHTTP(w, r)
	})
}

func TestPeerOfAnotherVersionIsMissing(t *testing.T) {
	s := labeledSidecars(t)
	findings := func() []api.Finding { return decode[api.Status](t, s.sidecars[1].get("/v1/status")).Findings }
	before := findings()
	s.sidecars[2].runRelease060()
	const why = "2: its sidecar runs an older, incompatible release of kraftside; upgrade all sidecars to the same release\n"
	for _, path := range []string{"/v1/status", "/v1/groups", "/v1/incidents", "/v1/rebalances"} {
		require.Equal(t, why, showMissing(t, s.sidecars[1].get(path)), path)
	}
	require.Equal(t, before, findings(), "a missing sidecar says nothing about its broker")

	// Groups g27 and g28 are on different sidecars. The other sidecar's group must not be reported as absent.
	statuses := []int{s.sidecars[1].get("/v1/groups/g27").StatusCode, s.sidecars[1].get("/v1/groups/g28").StatusCode}
	require.ElementsMatch(t, []int{http.StatusOK, http.StatusServiceUnavailable}, statuses)
}

// Release 0.6.0 leaves the cluster's alerts to any preferred peer that responds with status 200.
func TestRequestsOfAnotherVersionAreRefused(t *testing.T) {
	c := manySidecars(t, 1, func(kafka.NodeID, *Options) {}).sidecars[1]
	status := func(method, path string, header http.Header) int {
		r, w := httptest.NewRequest(method, path, nil), httptest.NewRecorder()
		r.Header = header
		c.server.ServeHTTP(w, r)
		require.True(t, protocolversion.IsCurrent(w.Header()), path)
		return w.Code
	}
	for pattern, h := range c.server.handlers() {
		method := http.MethodGet
		if _, isPost := h.(poster); isPost {
			method = http.MethodPost
		}
		for _, header := range []http.Header{
			{peerHeader: {"2"}}, {metadataHeader: {"{}"}}, {peerHeader: {"2"}, protocolversion.Header: {"999"}},
		} {
			if strings.HasPrefix(pattern, "/v1/") {
				require.Equal(t, http.StatusConflict, status(method, pattern, header), pattern)
			}
		}
	}
	require.Nil(t, c.server.outrankedAt.Load(), "a refused peer does not report for this sidecar")
	require.Equal(t, http.StatusOK, status(http.MethodGet, "/v1/brokers?local=true", http.Header{}), "a script sends no version")
}

func TestEachVersionReportsTheCluster(t *testing.T) {
	s := manySidecars(t, 3, func(_ kafka.NodeID, o *Options) { o.Notifies = true })
	require.False(t, s.sidecars[2].server.ReportsCluster(t.Context()))
	s.sidecars[1].runRelease060()
	require.True(t, s.sidecars[2].server.ReportsCluster(t.Context()))
	require.False(t, s.sidecars[3].server.ReportsCluster(t.Context()), "the sidecars of one version still agree")
}

// The sidecar that reports the cluster needs its peers' readings, even if all that usually relay them have another version.
func TestReadingsWithoutRelays(t *testing.T) {
	s := manySidecars(t, 5, func(id kafka.NodeID, o *Options) {
		view, registry := o.View, readings.NewRegistry(id)
		o.View = func() *pipeline.View {
			v := *view()
			v.Readings = registry
			return &v
		}
	})
	observers := func() (all []kafka.NodeID) {
		for _, report := range s.sidecars[4].server.PeerReadings(t.Context()) {
			all = append(all, report.Observer)
		}
		return all
	}
	require.Equal(t, []kafka.NodeID{3}, observers())
	for id := range kafka.NodeID(3) {
		s.sidecars[id+1].runRelease060()
	}
	require.Equal(t, []kafka.NodeID{5}, observers())
}
