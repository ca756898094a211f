package web

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/web/api"
)

func TestLagOfReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := replicated(t)
		s.join("a", 1)
		s.sidecars[3].View().LagArchive.Add("a", lagarchive.Span{From: 60_000, Until: 180_000, Messages: 3})
		s.sidecars[2].View().LagArchive.Add("a", lagarchive.Span{From: 120_000, Until: 240_000, Messages: 2})
		s.each(func(c *sidecar) {
			assert.Equal(t, []api.LagSpan{{From: 60_000, Until: 120_000, Messages: 3}, {From: 120_000, Until: 240_000, Messages: 2}},
				decode[api.LagHistory](t, c.get("/v1/lag?group=a")).Spans, "the coordinator's record counts, and a follower fills its gap")
		})
		s.sidecars[2].faulty = http.NotFoundHandler()
		assert.Len(t, decode[api.LagHistory](t, s.sidecars[1].get("/v1/lag?group=a")).Spans, 1)
		assert.Empty(t, decode[api.LagHistory](t, s.sidecars[1].get("/v1/lag?group=a&since=1970-01-01T00:03:01Z")).Spans)
	})
}

func TestReportSelection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withIncidents(t)
		c := s.sidecars[1]
		ago := func(minutes time.Duration) string {
			return c.Now().Add(-minutes * time.Minute).UTC().Format(time.RFC3339)
		}
		for query, want := range map[string][]string{
			"group=moved": {"moved30"}, "group=gone": {"gone25"}, "group=moved&incident=moved90": {"moved90"},
			"group=moved&incident=moved20&at=" + ago(20): {"moved30"}, // the ID of the link has been merged away
			"since=" + ago(85) + "&until=" + ago(28):     {"moved30", "moved90", "unseen60"},
		} {
			assert.Equal(t, want, incidentIDs(decode[api.Report](t, c.get("/v1/report?"+query)).Incidents), query)
		}
		assert.Equal(t, http.StatusNotFound, c.get("/v1/report?group=moved&at="+ago(50)).StatusCode)
		assert.Contains(t, decode[api.Report](t, c.get("/v1/report?group=unseen")).Markdown, "its end was not observed")
	})
}

func TestReportKeepsNamesAsText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const group = "a\n# b ![c](http://d) <img> `e` @f _g_ h_i"
		s := replicated(t)
		s.observed(2, group, "stuck", "critical", 9, 5, incident.Recovered)
		assert.Contains(t, decode[api.Report](t, s.sidecars[1].get("/v1/report?group="+url.QueryEscape(group))).Markdown,
			"- **What happened:** `\"a\\u000A#` b `![c](http://d)` `<img>` `\\u0060e\\u0060` `@f` `_g_` h_i\" was stalled for 4 min.")
	})
}

func TestTimelineHasOutages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := replicated(t)
		for _, fenced := range []string{"-1", "1", "-1", "1"} {
			s.metadata(`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":` + fenced + `}`)
		}
		outages := decode[api.Timeline](t, s.sidecars[1].get("/v1/timeline")).Outages
		require.Len(t, outages, 2)
		assert.Equal(t, outages[0].From+1000, *outages[0].Until)
		assert.Equal(t, api.BrokerOutage{Broker: 3, From: outages[0].From + 2000}, outages[1])
	})
}

func TestRebalanceNamesADeletedTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const member, partition = `{"groupId":"a","memberId":"m1"}`, `[{"topicId":"$1","partitions":[0]}]`
		s := replicated(t)
		s.metadata(`TopicRecord {"name":"orders","topicId":"$1"}`, `PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[2],"isr":[2],"leader":2}`)
		s.join("a", 1)
		s.groups(0, `7 `+member+` {"topicPartitions":`+partition+`}`, `6 {"groupId":"a"} {"assignmentEpoch":1}`,
			`8 `+member+` {"memberEpoch":1,"assignedPartitions":`+partition+`}`)
		s.join("a", 2)
		s.groups(0, `7 `+member+` {}`, `7 {"groupId":"a","memberId":"m2"} {"topicPartitions":`+partition+`}`, `6 {"groupId":"a"} {"assignmentEpoch":2}`,
			`8 `+member+` {"memberEpoch":1,"state":1,"partitionsPendingRevocation":`+partition+`}`)
		s.metadata(`RemoveTopicRecord {"topicId":"$1"}`)
		words := decode[api.Explanation](t, s.sidecars[1].get("/v1/explanation?group=a")).Words
		assert.Contains(t, fmt.Sprint(words.Cost, words.Members), "orders-0")
	})
}
