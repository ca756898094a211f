package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestTopicAnswerIncludesTheProblemOfAPeersGroup(t *testing.T) {
	s := manySidecars(t, 2, nil)
	s.metadata(`TopicRecord {"name":"invoices","topicId":"$70"}`,
		`PartitionRecord {"topicId":"$70","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	diagnose := func(c *sidecar) api.SubjectDiagnosis {
		return decode[api.SubjectDiagnosis](t, c.get("/v1/diagnosis?topic=invoices"))
	}
	require.Equal(t, api.NoProblemSeen, diagnose(s.sidecars[1]).Answer.State)

	s.sidecars[2].faulty = http.NotFoundHandler()
	require.Equal(t, "unknown", diagnose(s.sidecars[1]).Answer.State, "the missing sidecar's groups may have a problem")
	s.sidecars[2].faulty = nil

	partition, _ := s.sidecars[1].View().PartitionOf("billing")
	s.groups(partition, `5 {"groupId":"billing","memberId":"m"} {"subscribedTopicNames":["invoices"]}`)
	s.each(func(c *sidecar) { c.Wait(time.Second) })
	s.each(func(c *sidecar) { // only one of them owns the group
		d := diagnose(c)
		require.Equal(t, "info", d.Answer.State)
		require.Equal(t, []string{"No member of billing is assigned invoices-0. See kraftside explain billing."}, d.Answer.Also)
	})
}
