package manygroups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/incident"
)

// timeToPage returns how long after one of some slow groups has stopped its page is sent.
func timeToPage(t *testing.T, numGroups int) (took time.Duration, renewals int) {
	simulate(t, numGroups, 1, nil, func(f *fleet) {
		setRate(f.victims, 5)
		f.watch(6 * time.Minute)
		var seenAt int64
		for range time.Minute / f.interval {
			require.Empty(t, f.watch(f.interval), "a lasting warning is neither repeated nor resolved")
			i := f.View().Incidents.Latest("app-00007", incident.Progress)
			require.True(t, i.IsOpen())
			require.Equal(t, "warning", i.Peak.Severity)
			if i.SeenAt != seenAt {
				seenAt, renewals = i.SeenAt, renewals+1
			}
		}
		f.victims[7].Rate = 0
		for isPaged := false; !isPaged; took += f.interval {
			require.Less(t, took, 10*time.Minute)
			for _, m := range f.watch(f.interval) {
				isPaged = isPaged || m.Severity == "critical" && m.Group == "app-00007"
			}
		}
	})
	return took, renewals
}

func TestManyLastingWarningsDelayNoPage(t *testing.T) {
	amongFew, renewals := timeToPage(t, 8)
	require.Equal(t, 12, renewals)
	amongMany, renewals := timeToPage(t, 60)
	require.LessOrEqual(t, renewals, 3)
	require.Equal(t, amongFew, amongMany)
}
