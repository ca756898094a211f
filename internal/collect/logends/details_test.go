package logends

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// While a broker restarts, the high watermark can stay right behind a commit marker although the producer has begun its
// next transaction. If that transaction then aborts, the log holds no message for the consumer.
func TestMarkerBeforeAnOpenTransactionIsNoMessage(t *testing.T) {
	last := &lag.Found{Offset: 104, Earliest: 1000}
	require.False(t, provesMessage([]producer{{CurrentTxnStartOffset: 105, LastTimestamp: 2000}}, last, 1))
	require.True(t, provesMessage([]producer{{CurrentTxnStartOffset: -1, LastTimestamp: 500}}, last, 1))
}
