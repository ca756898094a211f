package api

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

func TestAttentionIsRankedByImpact(t *testing.T) {
	one := func(group, severity, kind string, messages, lag int64, since Time) GroupFinding {
		g := GroupFinding{Group: group, LagMessages: lag, Finding: Finding{Severity: severity, Kind: kind, Since: timeOf(int64(since))}}
		if messages > 0 {
			g.Messages = &MessageCount{Value: messages}
		}
		return g
	}
	want := []GroupFinding{
		one("g", "critical", "messagesLost", 5, 0, 9),
		one("f", "critical", "crashLoop", 0, 900, 9),
		one("e", "critical", "stuck", 100, 5000, 1),
		one("d", "critical", "stuck", 100, 0, 2),
		one("c", "critical", "stuck", 100, 0, 0),
		one("b", "warning", "behind", 1e6, 0, 1),
		one("a", "warning", "behind", 10, 0, 1),
	}
	own := &Attention{Count: 3, Critical: 2, Warning: 1, Groups: []GroupFinding{want[1], want[3], want[6]}}
	earlierRelease := &Attention{Count: 4, Groups: []GroupFinding{want[4], want[2], want[0], want[5]}}
	s := &Status{Attention: own}
	s.AddPeer(&Status{Attention: earlierRelease})
	require.Equal(t, &Attention{Count: 7, Critical: 5, Warning: 2, Groups: want}, s.Attention)
}

func TestAttentionListsCriticalGroups(t *testing.T) {
	for _, c := range []struct{ critical, warning, listed int }{{3, 20, 10}, {30, 20, 30}, {60, 5, 50}} {
		s := new(Status)
		for i := range c.critical + c.warning {
			f := GroupFinding{Group: fmt.Sprint(i), Finding: Finding{Severity: "critical"}}
			if i < c.warning {
				f.Severity = "warning"
			}
			s.AddPeer(&Status{Attention: &Attention{Count: 1, Groups: []GroupFinding{f}}})
		}
		require.Len(t, s.Attention.Groups, c.listed)
		critical, warning := s.Attention.Unlisted(c.listed)
		require.Equal(t, max(c.critical-c.listed, 0), critical)
		require.Equal(t, c.critical+c.warning-c.listed, critical+warning)
	}
}

func TestAttentionListsWarningsWhoseLagIsGrowing(t *testing.T) {
	for _, critical := range []int{0, 12} {
		var all []GroupFinding
		for i := range critical + 20 {
			f := GroupFinding{Group: fmt.Sprint(i), LagMessages: 1e6, Finding: Finding{Severity: "warning"}}
			if i < critical {
				f.Severity = "critical"
			}
			all = append(all, f)
		}
		all = append(all, GroupFinding{Group: "hot", LagMessages: 300, LagIsGrowing: true, Finding: Finding{Severity: "warning"}})
		listed := mostUrgent(all)
		require.Len(t, listed, max(critical+1, 10))
		require.Equal(t, "hot", listed[critical].Group)
	}
}

func TestAttentionSaysWhetherLagIsGrowing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		w.Topic("orders", 100)
		w.Reader("slow", "orders", 50)
		w.Topic("quiet", 0).Write(2)
		w.Reader("stuck", "quiet", 0)
		w.Run(20 * time.Minute)
		growing := make(map[string]bool)
		for _, g := range NewAttention(w.View(), diagnose.NewChecker(w.View(), time.Now(), w.AppendOffsets, w.Tracker)).Groups {
			growing[g.Group] = g.LagIsGrowing
		}
		require.Equal(t, map[string]bool{"slow": true, "stuck": false}, growing)
	})
}
