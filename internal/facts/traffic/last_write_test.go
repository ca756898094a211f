package traffic

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestLastWriteShowsItsBounds(t *testing.T) {
	between := func(least, most int64) string {
		return DescribeLastWrite((&api.TopicTraffic{MessagesPerSecond: new(0.0), LastWriteMinAgeMs: &least, LastWriteMaxAgeMs: &most}))
	}
	require.Equal(t, "within 21 s", between(0, 20_100))
	require.Equal(t, "about 5 min ago", between(300_000, 330_000))
	require.Equal(t, "at least 5 min ago", between(300_000, 3_600_000))
	require.Equal(t, "within 1 h", between(0, 3_600_000), "the process was down")
	require.Equal(t, "none in 5 min", DescribeLastWrite((&api.TopicTraffic{MessagesPerSecond: new(0.0), LastWriteMinAgeMs: new(int64(300_000))})))
	require.Equal(t, "unknown", DescribeLastWrite((*api.TopicTraffic)(nil)))
}
