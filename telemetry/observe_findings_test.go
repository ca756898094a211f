package telemetry

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose"
)

func TestCountsOfManyGroupsAreReused(t *testing.T) {
	_, c := newMeter(t, nil)
	join := func(prefix string, count int) {
		var lines []string
		for i := 0; len(lines) < count; i++ {
			id := fmt.Sprint(prefix, i)
			if partition, _ := groups.PartitionIn(c.View().Image, id); partition == 0 {
				lines = append(lines, `5 {"groupId":"`+id+`","memberId":"m"} {"subscribedTopicNames":["typo"]}`)
			}
		}
		c.Groups(0, lines...)
	}
	var cache diagnosisCache
	start := c.Now()
	missing := func(after time.Duration, isCurrent bool) int {
		checker := diagnose.NewChecker(c.View(), c.Now(), nil, nil)
		return cache.of(c.View(), start.Add(after), isCurrent, checker, nil).counts[findingSeries{"topicMissing", diagnose.Critical}]
	}
	join("a", 1)
	require.Equal(t, 1, missing(0, true))
	join("b", reuseFrom)
	require.Equal(t, 1+reuseFrom, missing(0, true), "few groups are always checked")
	join("c", 1)
	require.Equal(t, 1+reuseFrom, missing(9*time.Second, true))
	require.Equal(t, 2+reuseFrom, missing(11*time.Second, true))
	join("d", 1)
	require.Equal(t, 3+reuseFrom, missing(12*time.Second, false))
	join("e", 1)
	require.Equal(t, 4+reuseFrom, missing(13*time.Second, true), "counts from outdated data are not reused")
}
