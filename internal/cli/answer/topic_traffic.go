package answer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

func writeRateText(t *api.TopicTraffic) string {
	if t == nil || t.MessagesPerSecond == nil {
		return "unknown"
	}
	return wording.Rate(*t.MessagesPerSecond) + "/s"
}

func topicSizeText(s *api.TopicSize) string {
	switch {
	case s == nil || s.Bytes == nil:
		return "unknown"
	case s.IsBound:
		return "at least " + humanize.Size(*s.Bytes)
	}
	return humanize.Size(*s.Bytes)
}

func trafficRows(topic *api.Topic) [][]string {
	if topic.Traffic == nil {
		return nil
	}
	return [][]string{
		{"rate", writeRateText(topic.Traffic)}, {"last write", traffic.DescribeLastWrite(topic.Traffic)}, {"size", topicSizeText(topic.Size)},
	}
}

// topicNotes holds the distinct sentences that say why values are unknown, bounds or samples.
type topicNotes []string

func (n *topicNotes) add(topic *api.Topic) {
	switch t := topic.Traffic; {
	case t == nil:
	case t.Problem != "":
		n.note("Unknown traffic: " + humanize.Escape(t.Problem) + ".")
	case t.SampleMs > 0:
		n.note("Rates and last writes are from a sample of a few seconds.")
	}
	if topic.Size != nil && topic.Size.Problem != "" {
		n.note("Unknown or partial size: " + humanize.Escape(topic.Size.Problem) + ".")
	}
}

func (n *topicNotes) note(sentence string) {
	const maxNotes = 5
	if len(*n) < maxNotes && !slices.Contains(*n, sentence) {
		*n = append(*n, sentence)
	}
}

func (n *topicNotes) print(t *display.Text) {
	if len(*n) > 0 {
		t.Printf("\n")
	}
	for _, sentence := range *n {
		t.Sentence("", sentence, 0)
	}
}
