package describe

import (
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// describeTraffic returns a sentence about a topic that has just been named. t is nil if the instance reads no log end offsets.
func describeTraffic(t *api.TopicTraffic) string {
	const unknown = "Whether it receives messages is not known"
	switch {
	case t == nil:
		return unknown + "."
	case !t.IsKnown():
		return unknown + ": " + humanize.Escape(t.Problem) + "."
	case t.SampleMs > 0 && t.LastWriteMaxAgeMs == nil:
		return "It received no message in a sample of " + humanize.Seconds(t.SampleMs) + ". Only a running kraftside learns what is usual."
	case t.SampleMs > 0:
		return "It grew by " + wording.OffsetRate(*t.MessagesPerSecond) + " in a sample of " + humanize.Seconds(t.SampleMs) + "."
	case t.LastWriteMaxAgeMs == nil:
		return "It has received no message for at least " + humanize.Seconds(*t.LastWriteMinAgeMs) + "."
	case *t.MessagesPerSecond == 0:
		return "Its last write was " + traffic.DescribeLastWrite(t) + "."
	}
	return "It has been growing by " + wording.OffsetRate(*t.MessagesPerSecond) + ", and its last write was " + traffic.DescribeLastWrite(t) + "."
}
