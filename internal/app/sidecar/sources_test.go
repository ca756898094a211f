package sidecar

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

func TestGroupsWaitForMetadataReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, then := range []metadatalog.Progress{{}, {Replaying: true, Problem: new(metadatalog.Problem)}} {
			began := time.Now()
			view := func() *pipeline.View {
				if time.Since(began) < time.Minute {
					return &pipeline.View{Metadata: metadatalog.Progress{Replaying: true}}
				}
				return &pipeline.View{Metadata: then}
			}
			require.True(t, awaitReplay(t.Context(), view, time.Time{}))
			require.Equal(t, time.Minute, time.Since(began))
			require.False(t, awaitReplay(t.Context(), view, time.Time{}))
		}
	})
}
