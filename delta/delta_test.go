package delta

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// TestDelta runs the scenarios under testdata, each of which builds a sequence of images. Commands:
//
//	replay              applies the records, one per line, as one delta on the current image
//	snapshot            like replay, but the records replace the whole image
//	events              like replay, but prints the event summaries
//	events-snapshot     like snapshot, but prints the event summaries
//	image [match=TEXT]  prints the current image's records that contain TEXT
func TestDelta(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		current := image.Empty()
		offset := kafka.Offset(0)
		datadriven.RunTest(t, path, func(t *testing.T, c *datadriven.TestData) string {
			switch c.Cmd {
			case "replay", "snapshot", "events", "events-snapshot":
				d := New(current)
				if strings.HasSuffix(c.Cmd, "snapshot") {
					d = NewSnapshot(current)
				}
				before := string(current.AppendText(nil, wire.ShowSecrets))
				err := replayLines(d, c.Input)
				require.Equal(t, before, string(current.AppendText(nil, wire.ShowSecrets)), "the base image changed")
				if err != nil {
					return "error: " + err.Error() + "\n"
				}
				offset++
				current = d.Apply(image.Provenance{Offset: offset, Epoch: 1})
				if strings.HasPrefix(c.Cmd, "events") {
					return eventsOf(d)
				}
				return describe(d)
			case "image":
				var match string
				c.MaybeScanArgs(t, "match", &match)
				return matching(current, match)
			}
			return fmt.Sprintf("unknown command %s", c.Cmd)
		})
	})
}

func replayLines(d *Delta, input string) error {
	for line := range strings.SplitSeq(strings.TrimSpace(input), "\n") {
		m, err := ParseRecord(strings.TrimSpace(line))
		if err != nil {
			return err
		}
		if err := d.Replay(m); err != nil {
			return fmt.Errorf("%s: %w", m.Type().RecordName(), err)
		}
	}
	return nil
}

func eventsOf(d *Delta) string {
	var b strings.Builder
	for c := range d.Events(nil) {
		fmt.Fprintln(&b, c.Summary())
	}
	return b.String()
}

// describe formats a delta as text: the topics that its records referred to, the deleted topics, and the changes.
func describe(d *Delta) string {
	var b strings.Builder
	for t := range d.TouchedTopics() {
		fmt.Fprintf(&b, "touched %s\n", t.Name())
	}
	for _, t := range d.DeletedTopics() {
		fmt.Fprintf(&b, "deleted %s %s\n", t.Name, t.ID)
	}
	if d.HasNewTopics() {
		fmt.Fprintln(&b, "has new topics")
	}
	if d.RacksMoved() {
		fmt.Fprintln(&b, "racks moved")
	}
	for c := range d.Changes() {
		fmt.Fprintln(&b, c)
	}
	if b.Len() == 0 {
		return "nothing\n"
	}
	return b.String()
}

func matching(m *image.MetadataImage, text string) string {
	var b strings.Builder
	for line := range strings.Lines(string(m.AppendText(nil, wire.HideSecrets))) {
		if strings.Contains(line, text) {
			b.WriteString(line)
		}
	}
	return b.String()
}
