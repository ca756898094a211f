package manybrokers

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

// look runs a one-shot query about a group, and returns its result and the HTTP status of a request for another group.
func (c *cluster) look(id string) (g api.Group, otherStatus int) {
	settings, began := c.config(), time.Now()
	settings.Focus = id
	handler, err := sidecar.Look(c.t.Context(), settings, "test", func(string) {})
	require.NoError(c.t, err)
	c.t.Logf("the query about %s took %v", id, time.Since(began))
	get := func(id string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://"+apiAddress+"/v1/groups/"+id, nil))
		return w
	}
	own := get(id)
	require.Equal(c.t, http.StatusOK, own.Code, own.Body.String())
	require.NoError(c.t, json.Unmarshal(own.Body.Bytes(), &g))
	require.Empty(c.t, g.NotCurrent)
	return g, get(name(2)).Code
}

func TestOneShotReadsOtherGroupsOnlyForAProblem(t *testing.T) {
	sampling.Skip(t)
	eachCluster(t, []int{100}, func(t *testing.T, c *cluster) {
		c.stalled = name(1)
		for range 8 {
			c.advance()
		}
		healthy, other := c.look(name(0))
		require.Equal(t, "keepsUp", healthy.Lag.State)
		require.Equal(t, http.StatusServiceUnavailable, other, "an unread group is not reported as missing")
		if _, total, _ := c.network.take(); c.hasLog { // otherwise the coordinator is not known
			require.Less(t, total.dials, 20)
		}

		stalled, other := c.look(c.stalled)
		require.EqualValues(t, 8*partitions, *stalled.Lag.Messages)
		if c.hasLog {
			require.Equal(t, http.StatusOK, other)
		} else { // polls do not date the last commit, so they prove no problem
			require.Nil(t, stalled.Diagnosis.Problem())
			require.Equal(t, http.StatusServiceUnavailable, other)
		}
	})
}

func TestOneShotShowsTheLagBeforeItHasReadTheGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, "polling", latency)
		c.stalled = name(1)
		for range 8 {
			c.advance()
		}
		settings, first := c.config(), ""
		settings.Focus = c.stalled
		_, err := sidecar.Look(t.Context(), settings, "test", func(step string) {
			if first == "" && strings.Contains(step, "a lag of") {
				first = step
			}
		})
		require.NoError(t, err)
		require.Regexp(t, fmt.Sprintf(`^%s: \w+, \d+ members?, a lag of %d messages; (connecting|reading the metadata)$`, c.stalled, 8*partitions), first)
	})
}
