package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/web/api"
)

func TestHiddenTopicsMakePredictionIncomplete(t *testing.T) {
	inBubble(func(t *testing.T) {
		var access api.Access
		s := manySidecars(t, 3, func(_ kafka.NodeID, o *Options) { o.AccessLevel = func() *api.Access { return &access } })
		missing := func() []api.Missing {
			return decode[api.Completeness](t, s.sidecars[1].post("/v1/whatif", `[{"kind":"restartBroker","broker":1}]`)).Missing
		}
		require.Equal(t, []api.Missing{}, missing())
		access.Hidden = []string{"topics"}
		require.Len(t, missing(), 1)
		require.Contains(t, missing()[0].Error, "ACLs may hide topics that the plan affects")
	})(t)
}
