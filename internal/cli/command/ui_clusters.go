package command

import (
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
)

// The web UI recognizes these paths: see internal/serve/ui/src/address.ts.
const overviewPath, clusterPath = "/-/targets", "/-/target/"

// clustersPage serves an overview, and the web UI for each cluster.
func clustersPage(all []*savedCluster, token uiToken) http.Handler {
	mux := http.NewServeMux()
	mount := func(prefix, pattern string, api http.Handler) {
		mux.Handle(prefix+"/", http.StripPrefix(prefix, ownPage(pattern, api, token)))
	}
	o := &overview{clusters: all, lines: make([]answer.Cluster, len(all)), isRefreshing: make([]bool, len(all))}
	for _, c := range all {
		mount(clusterPath+c.name, "/v1/", c)
	}
	mount(overviewPath, "GET /v1/targets", o)
	mux.Handle("GET /{$}", http.RedirectHandler(overviewPath+"/", http.StatusFound))
	o.refresh()
	return mux
}

// ServeHTTP implements http.Handler. It passes an API request on to the cluster.
func (c *savedCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	client, err := c.connect()
	c.mu.Lock()
	if err == nil && c.page == nil {
		c.page, err = client.Page(r.Context())
	}
	page := c.page
	if c.mu.Unlock(); err != nil {
		ask.BadGateway(w, err)
		return
	}
	page.ServeHTTP(w, r)
}

// overview serves the latest line of each cluster without waiting for any of them.
type overview struct {
	clusters []*savedCluster

	mu           sync.Mutex
	lines        []answer.Cluster
	isRefreshing []bool
	refreshedAt  time.Time
}

// Lines are refreshed only while a browser asks for them, at most every minRefresh. They are discarded after maxIdle.
const minRefresh, maxIdle = 4 * time.Second, 30 * time.Second

// refresh returns the current lines, and starts to replace them.
func (o *overview) refresh() []answer.Cluster {
	o.mu.Lock()
	defer o.mu.Unlock()
	idle := time.Since(o.refreshedAt)
	for i, c := range o.clusters {
		if idle > maxIdle {
			o.lines[i] = answer.Cluster{Target: c.name, Health: "connecting"}
		}
		if idle < minRefresh || o.isRefreshing[i] {
			continue
		}
		o.isRefreshing[i], o.refreshedAt = true, time.Now()
		go func() {
			line := c.overview()
			o.mu.Lock()
			defer o.mu.Unlock()
			o.lines[i], o.isRefreshing[i] = line, false
		}()
	}
	return slices.Clone(o.lines)
}

// ServeHTTP implements http.Handler.
func (o *overview) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(answer.Clusters{Clusters: o.refresh()}) // the browser may have disconnected
}
