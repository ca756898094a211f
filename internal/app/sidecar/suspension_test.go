package sidecar

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSuspensionIsReportedUntilTheSourcesHaveHadTime(t *testing.T) {
	start := time.Unix(1_700_000_000, 0)
	s := suspension{running: start}
	for _, step := range []struct {
		second int
		recent bool
	}{{1, false}, {5, false}, {35, true}, {36, true}, {40, true}, {44, true}, {46, true}, {47, false}} {
		began, recent := s.since(start.Add(time.Duration(step.second) * time.Second))
		require.Equal(t, step.recent, recent, "second %d", step.second)
		if recent {
			require.Equal(t, start.Add(5*time.Second), began)
		}
	}
}
