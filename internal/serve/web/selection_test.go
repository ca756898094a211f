package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// labeledSidecars returns two sidecars with the groups g00 to g39. Every tenth group, starting with g07 and g08, is
// critical because its topic does not exist, and the groups from g20 belong to a team.
func labeledSidecars(t *testing.T) *scenario {
	rules := grouprules.New([]grouprules.Rule{
		{Match: regexp.MustCompile("^g[23]"), Labels: map[string]string{"team": "a"}, MaxLag: new(time.Minute)},
	})
	s := manySidecars(t, 2, func(_ kafka.NodeID, o *Options) { o.GroupRules = func() *grouprules.List { return rules } })
	for i := range 40 {
		id := fmt.Sprintf("g%02d", i)
		line := `3 {"groupId":"` + id + `"} {"epoch":1}`
		if i%10 == 7 || i%10 == 8 {
			line = `5 {"groupId":"` + id + `","memberId":"m"} {"subscribedTopicNames":["typo"]}`
		}
		partition, _ := s.sidecars[1].View().PartitionOf(id)
		s.groups(partition, line)
	}
	return s
}

// selected returns the IDs in all pages of a list, and whether a page was incomplete.
func selected(t *testing.T, s *scenario, path string) (ids []string, incomplete bool) {
	for after := ""; ; {
		page := decode[api.Groups[struct{ Group string }]](t, s.sidecars[1].get(path+"&limit=1&after="+after))
		require.LessOrEqual(t, len(page.Groups), 1)
		for _, g := range page.Groups {
			ids = append(ids, g.Group)
		}
		if incomplete, after = incomplete || len(page.Missing) > 0, page.Next; after == "" {
			return ids, incomplete
		}
		require.NotEmpty(t, page.Groups, "only the last page may be empty")
	}
}

func TestSelection(t *testing.T) {
	s := labeledSidecars(t)
	critical := []string{"g07", "g08", "g17", "g18", "g27", "g28", "g37", "g38"}
	for _, list := range []string{"/v1/groups?", "/v1/summaries?"} {
		for query, want := range map[string][]string{
			"severity=critical": critical, "severity=warning": nil, "kind=topicMissing": critical,
			"severity=critical&label=team=a": critical[4:], "label=team=&severity=critical": critical[:4],
		} {
			got, incomplete := selected(t, s, list+query)
			require.Equal(t, want, got, list+query)
			require.False(t, incomplete, list+query)
		}
	}

	require.Equal(t, http.StatusBadRequest, s.sidecars[1].get("/v1/groups?label=team").StatusCode)
}

func TestSettingsOfGroups(t *testing.T) {
	c, team := labeledSidecars(t).sidecars[1], map[string]string{"team": "a"}
	for _, id := range []string{"g27", "g28"} { // one on each sidecar
		g := decode[api.Group](t, c.get("/v1/groups/"+id))
		require.Equal(t, team, g.Labels)
		require.EqualValues(t, 60_000, g.MaxLagMs)
		attention := decode[api.Status](t, c.get("/v1/status")).Attention.Groups
		require.Equal(t, team, attention[slices.IndexFunc(attention, func(f api.GroupFinding) bool { return f.Group == id })].Labels)
	}
	require.NotContains(t, decode[map[string]json.RawMessage](t, c.get("/v1/groups/g07")), "labels")
}
