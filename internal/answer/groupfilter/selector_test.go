package groupfilter

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestSelector(t *testing.T) {
	labels := map[string]string{"team": "pay ments", "tier": "1"}
	d := &api.Diagnosis{Findings: []api.Finding{{Kind: "stuck", Severity: "critical"}, {Kind: "behind", Severity: "warning"}}}
	for query, want := range map[[3]string]bool{
		{"", "", ""}:                         true,
		{"Critical, warning", "", ""}:        true,
		{"warning", "", ""}:                  false, // the group is critical
		{"", "crashloop,behind", ""}:         true,
		{"critical", "crashLoop", ""}:        false,
		{"", "", "team=pay ments, tier=1"}:   true,
		{"", "", "team=pay ments,tier=2"}:    false,
		{"", "", "team=shop,team=pay ments"}: true,
		{"", "", "team="}:                    false,
		{"", "", "region="}:                  true,
	} {
		s, err := ParseSelector(query[0], query[1], query[2])
		require.NoError(t, err)
		require.Equal(t, want, s.Selects(labels, d), "%q", query)
	}
	for query, want := range map[[3]string]string{
		{"high", "", ""}:       `severity: "high" is not one of critical, warning, info`,
		{"", "stuk", ""}:       `kind: "stuk" is not a kind of finding; did you mean stuck?`,
		{"", "consumer", ""}:   `kind: "consumer" is not`,
		{"", "", "team"}:       `label: "team" is not NAME=VALUE`,
		{"", "", "team=a,b"}:   `label: "b" is not NAME=VALUE`,
		{"", "", "team!=a"}:    `label: "team!=a" is not NAME=VALUE`,
		{"", "", "team=~pay."}: `label: "team=~pay." is not NAME=VALUE`,
	} {
		_, err := ParseSelector(query[0], query[1], query[2])
		require.ErrorContains(t, err, want)
	}
}
