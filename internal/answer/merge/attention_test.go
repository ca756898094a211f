package merge

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestAttentionIsRankedByImpact(t *testing.T) {
	one := func(group, severity, kind string, messages, lag int64, since api.Time) api.GroupFinding {
		g := api.GroupFinding{Group: group, LagMessages: lag, Severity: severity, Kind: kind, Since: api.TimeOf(int64(since))}
		if messages > 0 {
			g.Messages = &api.MessageCount{Value: messages}
		}
		return g
	}
	want := []api.GroupFinding{
		one("g", "critical", "messagesLost", 5, 0, 9),
		one("f", "critical", "crashLoop", 0, 900, 9),
		one("e", "critical", "stuck", 100, 5000, 1),
		one("d", "critical", "stuck", 100, 0, 2),
		one("c", "critical", "stuck", 100, 0, 0),
		one("b", "warning", "behind", 1e6, 0, 1),
		one("a", "warning", "behind", 10, 0, 1),
	}
	own := &api.Attention{Count: 3, Critical: 2, Warning: 1, Groups: []api.GroupFinding{want[1], want[3], want[6]}}
	peer := &api.Attention{Count: 4, Critical: 3, Warning: 1, Groups: []api.GroupFinding{want[4], want[2], want[0], want[5]}}
	s := &api.Status{Attention: own}
	AddPeer(s, &api.Status{Attention: peer})
	require.Equal(t, &api.Attention{Count: 7, Critical: 5, Warning: 2, Groups: want}, s.Attention)
}

func TestAttentionListsCriticalGroups(t *testing.T) {
	for _, c := range []struct{ critical, warning, listed int }{{3, 20, 10}, {30, 20, 30}, {60, 5, 50}} {
		s := new(api.Status)
		for i := range c.critical + c.warning {
			a := &api.Attention{Count: 1, Critical: 1, Groups: []api.GroupFinding{{Group: fmt.Sprint(i), Severity: "critical"}}}
			if i < c.warning {
				a.Critical, a.Warning, a.Groups[0].Severity = 0, 1, "warning"
			}
			AddPeer(s, &api.Status{Attention: a})
		}
		require.Len(t, s.Attention.Groups, c.listed)
		critical, warning := Unlisted(s.Attention, c.listed)
		require.Equal(t, max(c.critical-c.listed, 0), critical)
		require.Equal(t, c.critical+c.warning-c.listed, critical+warning)
	}
}

func TestAttentionListsWarningsWhoseLagIsGrowing(t *testing.T) {
	for _, critical := range []int{0, 12} {
		var all []api.GroupFinding
		for i := range critical + 20 {
			f := api.GroupFinding{Group: fmt.Sprint(i), LagMessages: 1e6, Severity: "warning"}
			if i < critical {
				f.Severity = "critical"
			}
			all = append(all, f)
		}
		all = append(all, api.GroupFinding{Group: "hot", LagMessages: 300, LagIsGrowing: true, Severity: "warning"})
		listed := MostUrgent(all, nil)
		require.Len(t, listed, max(critical+1, 10))
		require.Equal(t, "hot", listed[critical].Group)
	}
}
