package web

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/web/api"
)

func (s *scenario) commit(group, topic string, offsets ...int) {
	for _, offset := range offsets {
		s.groups(0, fmt.Sprintf(`1 {"group":%q,"topic":%q,"partition":0} {"offset":%d,"commitTimestamp":%d}`,
			group, topic, offset, s.sidecars[2].Now().UnixMilli()+1000))
	}
}

func describeEvents(events []api.OffsetEvent) (list []string) {
	for _, e := range events {
		list = append(list, e.Group+" "+e.Kind)
	}
	return list
}

func TestOffsetEventsOfReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := replicated(t)
		s.commit("gone", "returns", 5)
		s.groups(0, `1 {"group":"gone","topic":"returns","partition":0} null`, `2 {"group":"gone"} null`)
		s.commit("twins", "orders", 9, 1, 10, 2, 11, 3)
		s.commit("replay", "orders", 900, 100)
		get := func(query string) api.OffsetEventList {
			return decode[api.OffsetEventList](t, s.sidecars[1].get("/v1/offset-events?"+query))
		}
		all, want := get("").OffsetEvents, []string{"replay rewound", "twins oscillating", "gone removed"}
		require.Equal(t, want, describeEvents(all))
		require.Equal(t, want[2:], describeEvents(get("group=gone").OffsetEvents))
		require.Equal(t, want[:2], describeEvents(get("topic=orders").OffsetEvents))
		since := time.UnixMilli(int64(all[1].Until)).UTC().Format(time.RFC3339)
		require.Equal(t, want[:2], describeEvents(get("since="+since).OffsetEvents), "twins began earlier, but continued")
		for _, size := range []string{"limit=1", "limit=2", "bytes=1&limit=1"} {
			page := get(size)
			paged := page.OffsetEvents
			for require.NotEmpty(t, page.Next); page.Next != ""; paged = append(paged, page.OffsetEvents...) {
				page = get(size + "&after=" + page.Next)
			}
			require.Equal(t, all, paged, size)
		}
		for _, query := range []string{"after=" + newToken("x"), "after=" + newToken("5"), "since=soon", "limit=0"} {
			require.Equal(t, http.StatusBadRequest, s.sidecars[1].get("/v1/offset-events?"+query).StatusCode, query)
		}

		timeline := func(query string) api.Timeline {
			return decode[api.Timeline](t, s.sidecars[1].get("/v1/timeline?"+query))
		}
		require.Equal(t, all, timeline("").OffsetEvents)
		require.Empty(t, timeline("").Lanes, "lanes are only for groups that rebalanced")
		require.Equal(t, want[1:2], describeEvents(timeline("match=^tw").OffsetEvents))
		require.Empty(t, timeline("until=2020-01-01T00:00:00Z").OffsetEvents)
		require.Equal(t, 2, timeline("bytes=1").MoreOffsetEvents)

		s.sidecars[2].faulty = http.NotFoundHandler()
		require.Equal(t, all, get("").OffsetEvents)
		require.Len(t, get("").Missing, 1)
	})
}

func TestOffsetEventsInRebalanceCost(t *testing.T) {
	const (
		joined = `2 {"group":"g"} {"protocolType":"consumer","generation":%d,"members":[{"memberId":"m"}]}`
		left   = `2 {"group":"g"} {"protocolType":"consumer","generation":2,"currentStateTimestamp":%d}`
	)
	for name, c := range map[string]struct {
		empty           bool
		delay           time.Duration
		commits         []int
		reread, skipped int64
		text            string
	}{
		"rewind":             {commits: []int{40, 50}, reread: 60, text: "at least 60 messages had to be read again"},
		"unconfirmed rewind": {commits: []int{40}},
		"late commit":        {commits: []int{40, 100}},
		"reset":              {empty: true, commits: []int{400}, skipped: 300, text: "300 messages may have been skipped"},
		"progress":           {commits: []int{400}},
		"much later rewind":  {delay: 2 * time.Minute, commits: []int{40, 50}},
		"two writers":        {commits: []int{40, 101, 41, 102, 42}},
		"manual assignments": {empty: true, commits: []int{400, 500}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := replicated(t)
				s.groups(0, fmt.Sprintf(joined, 1))
				s.commit("g", "orders", 100)
				if c.empty {
					s.groups(0, fmt.Sprintf(left, s.sidecars[2].Now().UnixMilli()))
				} else {
					s.groups(0, fmt.Sprintf(joined, 2))
				}
				s.each(func(one *sidecar) { one.Wait(c.delay) })
				s.commit("g", "orders", c.commits...)
				got := decode[api.Rebalances](t, s.sidecars[1].get("/v1/groups/g/rebalances"))
				for _, cost := range []*api.Cost{got.Rebalances[0].Cost, got.Episodes[0].Cost} {
					require.Equal(t, []int64{c.reread, c.skipped}, []int64{cost.RereadMessages, cost.SkippedMessages})
					require.Equal(t, c.text, describe.Cost(cost))
				}
				require.Empty(t, describe.Cost(got.Rebalances[1].Cost))
			})
		})
	}
}

// An empty group may have been deleted just before its topic, and the two logs have different clocks.
func TestRemovalWithTopicIsOnlyLikelyForAnEmptyGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := replicated(t)
		s.metadata(`TopicRecord {"name":"orders","topicId":"$1"}`)
		s.commit("g", "orders", 5)
		s.metadata(`RemoveTopicRecord {"topicId":"$1"}`)
		s.groups(0, `1 {"group":"g","topic":"orders","partition":0} null`)
		events := decode[api.OffsetEventList](t, s.sidecars[1].get("/v1/offset-events")).OffsetEvents
		require.Len(t, events, 1)
		require.Contains(t, events[0].Summary, "Topic orders was deleted")
		require.Equal(t, "likely", events[0].Confidence)
	})
}
