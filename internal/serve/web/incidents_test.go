package web

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// observed gives a sidecar the record of an incident. from and until are minutes before now.
func (s *scenario) observed(by kafka.NodeID, group, kind, severity string, from, until int, outcome incident.Outcome) {
	start := s.sidecars[by].Now().Add(-time.Duration(from) * time.Minute).UnixMilli()
	i := &incident.Incident{
		ID: fmt.Sprint(group, from), Group: group, Problem: "progress", Outcome: outcome,
		Start: start, SeenAt: start + int64(from-until)*60_000,
		Peak:   incident.Diagnosis{Kind: kind, Severity: severity, Confidence: "certain", Summary: group + " is " + kind},
		Phases: []incident.Phase{{At: start, Kind: kind, Severity: severity, Summary: group + " is " + kind}},
		Impact: incident.Impact{Waiting: int64(from)},
	}
	if outcome != "" {
		i.End = i.SeenAt
	}
	s.sidecars[by].View().Incidents.Adopt(i)
}

func (s *scenario) incidents(t *testing.T, query string) api.IncidentList {
	return decode[api.IncidentList](t, s.sidecars[1].get("/v1/incidents?"+query))
}

func incidentIDs(list []api.Incident) (ids []string) {
	for _, i := range list {
		ids = append(ids, i.ID)
	}
	return ids
}

// withIncidents returns a cluster in which the coordinator of "moved" changed from broker 3 to broker 2 during an incident.
func withIncidents(t *testing.T) *scenario {
	s := replicated(t)
	s.join("moved", 1)
	s.join("open", 1)
	s.observed(3, "moved", "stuck", "critical", 30, 20, "")
	s.observed(2, "moved", "noConsumers", "warning", 20, 10, incident.Recovered)
	s.observed(2, "moved", "behind", "warning", 90, 80, incident.Recovered)
	s.observed(2, "open", "stuck", "critical", 5, 0, "")
	s.observed(3, "open", "stuck", "critical", 5, 3, "")
	s.observed(2, "gone", "noConsumers", "critical", 25, 15, incident.Deleted)
	s.observed(3, "unseen", "stuck", "warning", 60, 50, "")
	return s
}

func TestIncidentsOfReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withIncidents(t)
		ago := func(minutes time.Duration) time.Time { return s.sidecars[2].Now().Add(-minutes * time.Minute).UTC() }
		all := s.incidents(t, "").Incidents
		require.Equal(t, []string{"open5", "gone25", "moved30", "unseen60", "moved90"}, incidentIDs(all))
		open, moved, unseen := all[0], all[2], all[3]
		require.True(t, open.Ongoing)
		require.False(t, unseen.Ongoing)
		require.Nil(t, unseen.End)
		require.Equal(t, new(api.Time(ago(10).UnixMilli())), moved.End)
		require.Equal(t, []string{"critical", "stuck", "noConsumers"},
			[]string{moved.Severity, moved.Phases[0].Kind, moved.Phases[1].Kind})
		require.Equal(t, int64(30), moved.Impact.WaitingMessages)

		since := "since=" + ago(12).Format(time.RFC3339)
		require.Equal(t, []string{"open", "moved"}, func() (groups []string) {
			for _, i := range s.incidents(t, since).Incidents {
				groups = append(groups, i.Group)
			}
			return groups
		}())
		require.Equal(t, []string{"open5", "gone25", "moved30"}, incidentIDs(s.incidents(t, "severity=critical").Incidents))
		require.Equal(t, all, s.incidents(t, "severity=warning").Incidents)
		require.Equal(t, []api.Incident{moved}, s.incidents(t, "group=moved&severity=critical&"+since).Incidents,
			"neither sidecar's record passes both filters")
		require.Equal(t, all[1:2], s.incidents(t, "group=gone").Incidents)
		require.Empty(t, s.incidents(t, "group=").Incidents)

		group := decode[api.Group](t, s.sidecars[1].get("/v1/groups/open"))
		require.Equal(t, []api.Incident{open}, group.Diagnosis.OpenIncidents)
		require.Empty(t, decode[api.Group](t, s.sidecars[1].get("/v1/groups/moved")).Diagnosis.OpenIncidents)

		for _, query := range []string{"after=" + newToken("x"), "since=soon", "limit=0", "severity=info"} {
			require.Equal(t, http.StatusBadRequest, s.sidecars[1].get("/v1/incidents?"+query).StatusCode, query)
		}
	})
}

func TestIncidentsOfOtherSubjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withIncidents(t)
		start := s.sidecars[2].Now().Add(-2 * time.Hour).UnixMilli()
		s.sidecars[2].View().Incidents.Adopt(&incident.Incident{
			ID: "broker", Subject: subject.OfBroker(3), Problem: "brokerDown", Start: start, SeenAt: start + 1000, End: start + 1000,
			Peak: incident.Diagnosis{Kind: "brokerDown", Severity: "warning"}, Phases: make([]incident.Phase, 1),
		})
		require.Equal(t, []string{"broker"}, incidentIDs(s.incidents(t, "subjects=others&limit=1").Incidents))
		require.Len(t, s.incidents(t, "subjects=all").Incidents, len(s.incidents(t, "").Incidents)+1)
	})
}

func TestIncidentPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withIncidents(t)
		paged := func(query string) []api.Incident {
			page := s.incidents(t, query)
			list := page.Incidents
			for require.NotEmpty(t, page.Next); page.Next != ""; list = append(list, page.Incidents...) {
				page = s.incidents(t, query+"&after="+page.Next)
				require.NotEmpty(t, page.Incidents)
			}
			return list
		}
		for _, size := range []string{"limit=1", "limit=2", "limit=3", "bytes=1&limit=4"} {
			require.Equal(t, s.incidents(t, "").Incidents, merge.Incidents(paged(size)), size)
		}
		require.Equal(t, s.incidents(t, "group=moved").Incidents, paged("group=moved&limit=1"))
	})
}

func TestIncidentsWithFailingPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withIncidents(t)
		s.sidecars[2].faulty = http.NotFoundHandler() // the coordinator's sidecar
		got := s.incidents(t, "")
		require.Equal(t, []string{"open5", "moved30", "unseen60"}, incidentIDs(got.Incidents))
		require.Len(t, got.Missing, 1)
	})
}

func TestIncidentsInExplanation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withIncidents(t)
		explain := func(query string) api.Explanation {
			return decode[api.Explanation](t, s.sidecars[1].get("/v1/explanation?"+query))
		}
		got := explain("group=moved")
		require.Equal(t, []string{"moved30", "moved90"}, incidentIDs(got.Incidents))
		require.Contains(t, got.Words.Sentence, ". Earlier, it was stalled during an incident of 20 min. That ended at ")
		require.NotContains(t, explain("group=moved&epoch=1").Words.Sentence, "Earlier, it was")

		got = explain("group=gone")
		require.Equal(t, []string{"gone25"}, incidentIDs(got.Incidents))
		require.Contains(t, got.Words.Sentence, "because the group was deleted")
		require.Equal(t, http.StatusNotFound, s.sidecars[1].get("/v1/explanation?group=other").StatusCode)
	})
}

func TestEndedIncidents(t *testing.T) {
	s := replicated(t)
	s.observed(2, "open", "stuck", "critical", 30, 0, "")
	s.observed(2, "ended", "stuck", "critical", 20, 10, incident.Recovered)
	s.observed(3, "ended", "stuck", "critical", 20, 11, "") // an older copy
	got := s.incidents(t, "ended=true").Incidents
	require.Equal(t, []string{"ended20"}, incidentIDs(got))
	require.True(t, got[0].HasEnded())
}
