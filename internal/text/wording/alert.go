package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// PartitionSample is a number of partitions, and the name of one of them.
type PartitionSample struct {
	Count  int
	Topic  string
	Number int32
}

// Describe states a fact about the partitions, with the predicate in the singular or the plural.
func (s PartitionSample) Describe(singular, plural string) string {
	first := "1 partition"
	if s.Topic != "" {
		first = fmt.Sprintf("%s-%d", humanize.Name(s.Topic), s.Number)
	}
	if s.Count == 1 {
		return first + " " + singular
	}
	return fmt.Sprintf("%d partitions %s, including %s", s.Count, plural, first)
}

// OwnProblem follows a reason for outdated data that is known to be on kraftside's side.
const OwnProblem = "This is kraftside's own problem, not a sign of a Kafka outage."

// MetadataUnavailable reports that neither a sidecar nor the peers that it can reach have current metadata. what and do
// are the reason and the advice that /readyz gives.
// isOwnFault is set if the cause is known to be on kraftside's side.
func MetadataUnavailable(what, do string, isOwnFault bool) Diagnosis {
	place := "It may be cut off, or Kafka may be overloaded. It cannot tell whether Kafka works."
	if isOwnFault {
		place = OwnProblem
	}
	return Diagnosis{
		Summary:  "kraftside cannot read current cluster metadata, so it cannot detect new problems",
		Evidence: place,
		Detail:   "Its status is: " + humanize.Escape(what) + ".",
		Remedy:   "Run kraftside status. It suggests: " + humanize.Escape(do) + ".",
	}
}

// GroupsUnavailable reports that the brokers reject kraftside, which still reads the metadata from the controllers or from disk.
func GroupsUnavailable(what, do string) Diagnosis {
	text := MetadataUnavailable(what, do, true)
	text.Summary = "kraftside cannot read the groups, so it cannot detect their problems"
	return text
}

// GroupsBehind reports that offsets are committed faster than kraftside reads them.
func GroupsBehind() Diagnosis {
	return Diagnosis{
		Summary:  "kraftside is behind on __consumer_offsets, so it cannot detect the problems of some groups",
		Evidence: "It reads the offset commits more slowly than they are written.",
		Remedy:   "Check groups.max-bytes-per-second, kraftside's CPU limit and its consumer_byte_rate quota.",
	}
}

// AffectedGroups returns a sentence that counts the groups that a problem of the cluster affects, or "" if none is known. hasMore
// means that there may be others.
func AffectedGroups(ids []string, hasMore bool) string {
	const maxNamed = 3
	switch count := humanize.Count(len(ids), "group"); {
	case len(ids) == 0:
		return ""
	case hasMore:
		return "It affects at least " + count + ", including " + humanize.Name(ids[0]) + "."
	case len(ids) > maxNamed:
		return "It affects " + count + ", including " + humanize.Name(ids[0]) + "."
	case len(ids) == 1:
		return "It affects group " + humanize.Name(ids[0]) + "."
	}
	return "It affects groups " + humanize.And(humanize.Names(ids)) + "."
}
