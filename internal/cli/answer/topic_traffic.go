package answer

import (
	"cmp"
	"maps"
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

// lastWriteText prefers what kraftside has seen, because producers choose the timestamps in the log.
func lastWriteText(t *display.Text, topic *api.Topic) string {
	switch newest := topic.NewestMessage; {
	case newest == nil, topic.Traffic.IsKnown() && topic.Traffic.LastWriteMaxAgeMs != nil:
		return traffic.DescribeLastWrite(topic.Traffic)
	case newest.At == nil:
		return "no message"
	default:
		return cmp.Or(t.Ago(int64(*newest.At)), "dated in the future")
	}
}

// settingRows lists the settings that differ from the brokers' defaults.
func settingRows(settings map[string]string) (rows [][]string) {
	if settings != nil && len(settings) == 0 {
		return [][]string{{"settings", "the brokers' defaults"}}
	}
	label := "settings"
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		rows, label = append(rows, []string{label, humanize.Escape(name + "=" + settings[name])}), ""
	}
	return rows
}

func trafficRows(t *display.Text, topic *api.Topic) [][]string {
	if topic.Traffic == nil {
		return nil
	}
	return [][]string{
		{"rate", writeRateText(topic.Traffic)}, {"last write", lastWriteText(t, topic)}, {"size", topicSizeText(topic.Size)},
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
		n.note("Rates are from a sample of a few seconds.")
	}
	if topic.Size != nil && topic.Size.Bytes != nil {
		n.note("Sizes count one replica of each partition, and no tiered storage.")
	}
	n.addSize(topic.Size)
}

func (n *topicNotes) addSize(size *api.TopicSize) {
	if size != nil && size.Problem != "" {
		n.note("Unknown or partial size: " + humanize.Escape(size.Problem) + ".")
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
