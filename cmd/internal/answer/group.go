package answer

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Details prints each group's state, hash and members.
func (a *Groups) Details(t *display.Text) {
	for i := range a.Groups {
		a.details(t, &a.Groups[i])
	}
}

func (a *Groups) details(t *display.Text, g *api.Group) {
	head(t, g)
	t.Printf("\n")
	t.Fit("", a.facts(t, g))
	a.topicHashes(t, g)
	members(t, g)
	partitionLags(t, g)
}

// facts returns the table rows that describe g, which are printed between its heading and its members.
func (a *Groups) facts(t *display.Text, g *api.Group) rows {
	lines := g.Describe(t)
	out := append(ruleRows(g), findingRows(lines.Findings)...)
	add := out.add
	add("lag", lines.Lag...)
	add("hash", hashLines(g)...)
	if a.Scheme == topichash.KIP && g.MetadataHash.KIP != nil {
		add("KIP hash", number(g.MetadataHash.KIP))
	}
	add("verdict", lines.Verdict...)
	if len(g.SubscribedTopics) > 0 && len(g.TopicHashes) == 0 {
		add("topics", names(g.SubscribedTopics))
	}
	for i := range g.Regexes {
		r := &g.Regexes[i]
		if g.Polled != nil {
			add("regex", fmt.Sprintf("%s  ->  at least %s", humanize.Name(r.Expression), names(r.Topics)))
			continue
		}
		add("regex", fmt.Sprintf("%s  ->  %s   resolved at metadata offset %s", humanize.Name(r.Expression),
			orDash(names(r.Topics)), number(r.MetadataOffset)))
	}
	if g.AssignmentEpoch != g.Epoch && g.AssignmentEpoch >= 0 {
		add("assignment", fmt.Sprintf("from epoch %d; the assignment for epoch %d is pending", g.AssignmentEpoch, g.Epoch))
	}
	add("assignor", assignor(g)...)
	add("library", library(g)...)
	add("migration", migration(g)...)
	add("unparsable", unparsable(g)...)
	if label, line := ofType(g); label != "" {
		add(label, line)
	}
	if a := g.Anomalies; a != nil {
		add("anomalies", t.Yellow(fmt.Sprintf("%d, most recently at offset %s: %s", a.Count, number(a.Last.Offset),
			humanize.Escape(a.Last.Reason))))
	}
	if g.Polled != nil {
		add("polled", pollLines(t, g.Polled)...)
		return out
	}
	add("read up to", fmt.Sprintf("metadata offset %[1]s, %[4]s-%[3]d offset %[2]s",
		number(g.ReadAt.MetadataOffset), number(g.ReadAt.Offset), g.OffsetsPartition, kafka.OffsetsTopic))
	return out
}

func hashLines(g *api.Group) []string {
	h := &g.MetadataHash
	switch {
	case g.Polled != nil && h.Computed != nil:
		return []string{number(h.Computed) + " computed; the stored hash is not known"}
	case g.Polled != nil && g.Type != "classic":
		return []string{"not known"}
	case h.Stored == nil && h.Computed == nil:
		return []string{"none"}
	case h.Stored == nil:
		return []string{"none stored", computed(h)}
	case h.Computed == nil:
		return []string{stored(h)}
	case *h.Stored == *h.Computed:
		return []string{stored(h) + " (verified)"}
	}
	return []string{stored(h), computed(h)}
}

func stored(h *api.MetadataHash) string {
	return fmt.Sprintf("%s stored at epoch %s", number(h.Stored), number(h.StoredAtEpoch))
}

func computed(h *api.MetadataHash) string {
	if isPolled(h.ComputedAtOffset) {
		return number(h.Computed) + " computed from polled metadata"
	}
	return fmt.Sprintf("%s computed at metadata offset %s", number(h.Computed), number(h.ComputedAtOffset))
}

func assignor(g *api.Group) []string {
	if g.Assignor == nil {
		return nil
	}
	return []string{humanize.Name(*g.Assignor)}
}

// ofType returns the label and the text of the table row that is specific to g's group type.
func ofType(g *api.Group) (label, line string) {
	switch {
	case g.Classic != nil:
		line = "type " + humanize.Name(g.Classic.ProtocolType)
		if g.Classic.Leader != nil {
			line += ", leader " + humanize.Name(*g.Classic.Leader)
		}
		if versions := streamsVersions(g); len(versions) > 1 {
			line += "; members use Kafka Streams protocol versions " + humanize.And(versions) + ", so an upgrade is in progress"
		}
		return "protocol", line
	case g.Share != nil:
		line = "initialized " + orDash(humanize.Partitions(g.Share.Initialized))
		if len(g.Share.Initializing) > 0 {
			line += "; initializing " + humanize.Partitions(g.Share.Initializing)
		}
		if len(g.Share.Deleting) > 0 {
			line += "; deleting " + names(g.Share.Deleting)
		}
		return "share state", line
	case g.Streams != nil:
		return "topology", fmt.Sprintf("epoch %s, validated %s, %s", number(g.Streams.TopologyEpoch),
			number(g.Streams.ValidatedTopologyEpoch),
			humanize.Plural(len(g.Streams.Subtopologies), "subtopology", "subtopologies"))
	}
	return "", ""
}

// streamsVersions returns the distinct protocol versions of the group's Kafka Streams members.
func streamsVersions(g *api.Group) (versions []string) {
	for i := range g.Members {
		if c := g.Members[i].Classic; c != nil && c.StreamsVersion > 0 {
			versions = append(versions, strconv.Itoa(int(c.StreamsVersion)))
		}
	}
	slices.Sort(versions)
	return slices.Compact(versions)
}
