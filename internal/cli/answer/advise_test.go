package answer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestAdviceOmitsTuningForASymptom(t *testing.T) {
	tuning, slow := api.Remedy{Group: "g", Kind: "staticMembership"}, api.Remedy{Group: "g", Kind: "slowMembers"}
	unrelated := api.Remedy{Group: "other", Kind: "staticMembership"}
	remediesWith := func(f api.Finding) []api.Remedy {
		a := &Advice{Remedies: []api.Remedy{tuning, slow, unrelated}}
		a.SetFindings([]api.GroupFinding{{Group: "g", Finding: f}})
		return a.Remedies
	}
	storm := api.Finding{Kind: "rebalanceStorm"}
	require.Equal(t, []api.Remedy{tuning, slow, unrelated}, remediesWith(storm))
	storm.Differential = &api.Differential{Cause: new("shortRebalanceTimeout")}
	require.Equal(t, []api.Remedy{slow, unrelated}, remediesWith(storm))
	require.Equal(t, []api.Remedy{slow, unrelated}, remediesWith(api.Finding{Kind: "crashLoop"}))
}
