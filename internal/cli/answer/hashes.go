package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// maxHashes is how many topic hashes are listed without -o wide.
const maxHashes = 20

// topicHashes prints the topic hashes that make up a group's hash. Topics for which the coordinator has an outdated
// hash come first.
func (a *Groups) topicHashes(t *display.Text, g *api.Group) {
	if len(g.TopicHashes) == 0 {
		return
	}
	shown := slices.Clone(g.TopicHashes)
	slices.SortStableFunc(shown, func(x, y api.GroupTopicHash) int { return outdated(g, &y) - outdated(g, &x) })
	if !t.Wide {
		shown = shown[:min(len(shown), maxHashes)]
	}
	head := []string{"TOPIC", "STORED HASH", "COMPUTED"}
	if a.Scheme == topichash.KIP {
		head = append(head, "KIP HASH")
	}
	rows := [][]string{bold(t, head)}
	for i := range shown {
		rows = append(rows, a.topicHash(&shown[i]))
	}
	t.Printf("\n")
	t.Fit("", rows)
	if more := len(g.TopicHashes) - len(shown); more > 0 {
		t.Printf("and %s (use -o wide to show all)\n", humanize.Count(more, "more topic"))
	}
}

func outdated(g *api.Group, h *api.GroupTopicHash) int {
	if slices.Contains(g.OutdatedTopics, h.Topic) {
		return 1
	}
	return 0
}

func (a *Groups) topicHash(h *api.GroupTopicHash) []string {
	row := []string{humanize.Name(h.Topic), number(h.Stored), number(h.Computed)}
	if h.Stored != nil && h.Computed != nil && *h.Stored == *h.Computed {
		row[2] = "same"
	}
	if a.Scheme == topichash.KIP {
		row = append(row, number(h.KIP))
	}
	return row
}

// hashSinceText names the metadata record that gave a topic its current hash.
func hashSinceText(t *display.Text, s *api.HashSince) string {
	at := offsetText(t, s.Offset, s.Timestamp)
	if s.Record == nil {
		return at + ", or earlier"
	}
	if isPolled(s.Offset) {
		return at
	}
	return fmt.Sprintf("%s, %s", at, humanize.Escape(*s.Record))
}

// isPolled reports whether an optional offset field belongs to polled data. An unknown offset is null instead.
func isPolled(offset *kafka.Offset) bool { return offset != nil && *offset < 0 }

func metadataPlace(offset *kafka.Offset) string {
	if isPolled(offset) {
		return "polled metadata"
	}
	return "metadata offset " + number(offset)
}

// offsetText describes a position in the metadata log.
func offsetText(t *display.Text, offset *kafka.Offset, at *api.Time) string {
	text := metadataPlace(offset)
	if at != nil {
		text += ", " + t.Format(int64(*at))
	}
	return text
}
