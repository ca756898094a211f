package traffic

import (
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// DescribeLastWrite returns a phrase such as "within 20 s", "about 5 min ago", "none in 3 h" or "unknown". Its wording may change.
// t may be nil.
func DescribeLastWrite(t *api.TopicTraffic) string {
	const recent, precision = 30_000, 60_000
	if !t.IsKnown() {
		return "unknown"
	}
	least := *t.LastWriteMinAgeMs
	if t.LastWriteMaxAgeMs == nil {
		return "none in " + humanize.Seconds(least)
	}
	switch most := *t.LastWriteMaxAgeMs; {
	case least < recent:
		return "within " + humanize.Seconds((most+999)/1000*1000)
	case most-least <= max(precision, least/4):
		return "about " + humanize.Seconds(least) + " ago"
	}
	return "at least " + humanize.Seconds(least) + " ago"
}
