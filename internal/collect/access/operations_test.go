package access

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOnlyKnownOperationsDenyRead(t *testing.T) {
	const describe, read = 1 << kmsg.ACLOperationDescribe, 1 << kmsg.ACLOperationRead
	require.True(t, deniesRead(describe))
	require.False(t, deniesRead(describe|read))
	require.False(t, deniesRead(math.MinInt32), "the broker omitted them")
	require.False(t, deniesRead(0), "the service does not implement them")
}
