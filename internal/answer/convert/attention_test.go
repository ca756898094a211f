package convert

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

func TestAttentionSaysWhetherLagIsGrowing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		w.Topic("orders", 100)
		w.Reader("slow", "orders", 50)
		w.Topic("quiet", 0).Write(2)
		w.Reader("stuck", "quiet", 0)
		w.Run(20 * time.Minute)
		growing := make(map[string]bool)
		for _, g := range Attention(w.View(), diagnose.NewChecker(w.View(), time.Now(), w.AppendOffsets, w.Tracker)).Groups {
			growing[g.Group] = g.LagIsGrowing
		}
		require.Equal(t, map[string]bool{"slow": true, "stuck": false}, growing)
	})
}
