package answer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Details prints each group's answer, and then its state, partitions, members and hashes.
func (a *Groups) Details(t *display.Text) {
	for i := range a.Groups {
		g := &a.Groups[i]
		e := &Explanation{Group: g.Group, Now: g, Labels: g.Labels}
		e.SetAnswer(t.Clock)
		e.printParts(t, e.Answer)
		a.facts(t, g)
		partitionLags(t, g)
		members(t, g)
		a.topicHashes(t, g)
	}
}

// facts prints the parts that describe g, between its answer and its tables.
func (a *Groups) facts(t *display.Text, g *api.Group) {
	lines, p := describe.Group(g, t), parts{t: t}
	p.addFindings(g)
	p.add("Group", strings.Join(headCells(t, g), "; "))
	p.add("", ofType(g))
	p.add("Trend", lines.Lag...)
	p.add("Topics", subscriptionLines(g)...)
	p.add("Client", clientLines(g)...)
	p.addHabits(g)
	p.add("Hash", hashLines(g)...)
	if a.Scheme == topichash.KIP && g.MetadataHash.KIP != nil {
		p.add("", "KIP hash "+number(g.MetadataHash.KIP))
	}
	lines.Verdict[0] = "verdict " + lines.Verdict[0]
	p.add("", lines.Verdict...)
	if g.AssignmentEpoch != g.Epoch && g.AssignmentEpoch >= 0 {
		p.add("Note", fmt.Sprintf("The assignment is from epoch %d; the assignment for epoch %d is pending.", g.AssignmentEpoch, g.Epoch))
	}
	if a := g.Anomalies; a != nil {
		p.add("Note", t.Yellow(fmt.Sprintf("%s, most recently at offset %s: %s", humanize.Plural(a.Count, "anomaly", "anomalies"),
			number(a.Last.Offset), humanize.Escape(a.Last.Reason))))
	}
	if g.Polled != nil {
		p.add("Polled", pollLines(t, g.Polled)...)
		return
	}
	p.add("Read", fmt.Sprintf("up to metadata offset %s, %s-%d offset %s",
		number(g.ReadAt.MetadataOffset), kafka.OffsetsTopic, g.OffsetsPartition, number(g.ReadAt.Offset)))
}

// subscriptionLines returns the topics, unless the table of hashes lists them, and the regular expressions.
func subscriptionLines(g *api.Group) (lines []string) {
	if len(g.TopicHashes) == 0 {
		lines = append(lines, names(g.SubscribedTopics))
	}
	for i := range g.Regexes {
		r := &g.Regexes[i]
		matches := fmt.Sprintf("%s   resolved at metadata offset %s", orDash(names(r.Topics)), number(r.MetadataOffset))
		if g.Polled != nil {
			matches = "at least " + names(r.Topics)
		}
		lines = append(lines, "regex "+humanize.Name(r.Expression)+"  ->  "+matches)
	}
	return lines
}

func clientLines(g *api.Group) []string {
	lines := library(g)
	if g.Assignor != nil {
		lines = append(lines, "assignor "+humanize.Name(*g.Assignor))
	}
	return slices.Concat(lines, migration(g), unparsable(g))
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

// ofType returns the line that is specific to g's group type, or "".
func ofType(g *api.Group) (line string) {
	switch {
	case g.Classic != nil:
		line = "protocol type " + humanize.Name(g.Classic.ProtocolType)
		if g.Classic.Leader != nil {
			line += ", leader " + humanize.Name(*g.Classic.Leader)
		}
		if versions := streamsVersions(g); len(versions) > 1 {
			line += "; members use Kafka Streams protocol versions " + humanize.And(versions) + ", so an upgrade is in progress"
		}
		return line
	case g.Share != nil:
		line = "share state: initialized " + orDash(humanize.Partitions(g.Share.Initialized))
		if len(g.Share.Initializing) > 0 {
			line += "; initializing " + humanize.Partitions(g.Share.Initializing)
		}
		if len(g.Share.Deleting) > 0 {
			line += "; deleting " + names(g.Share.Deleting)
		}
		return line
	case g.Streams != nil:
		return fmt.Sprintf("topology epoch %s, validated %s, %s", number(g.Streams.TopologyEpoch),
			number(g.Streams.ValidatedTopologyEpoch),
			humanize.Plural(len(g.Streams.Subtopologies), "subtopology", "subtopologies"))
	}
	return ""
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
