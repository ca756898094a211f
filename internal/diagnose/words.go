package diagnose

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// findingText is the text of a finding.
type findingText = wording.Diagnosis

// maxInSummary is the number of topics, partitions or members that a finding's summary names.
const maxInSummary = 2

func positions(all []wording.Position) string {
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = fmt.Sprintf("%s at offset %d", p.Name(), p.Offset)
		if p.Offset < 0 {
			names[i] = "the start of " + p.Name()
		}
	}
	return humanize.And(humanize.Limit(names, maxInSummary))
}

// somePartitions lists the partitions of the first few topics, and counts the other topics.
func somePartitions(byTopic map[string][]int32) string {
	if len(byTopic) <= maxInSummary {
		return humanize.PartitionsInBrief(byTopic)
	}
	shown := make(map[string][]int32)
	for _, topic := range slices.Sorted(maps.Keys(byTopic))[:maxInSummary] {
		shown[topic] = byTopic[topic]
	}
	return humanize.PartitionsInBrief(shown) + " and partitions of " + humanize.Count(len(byTopic)-maxInSummary, "other topic")
}

func someMembers(members []wording.GroupMember) string {
	names := wording.MembersInBrief(members[:min(len(members), maxInSummary)]...)
	if more := len(members) - len(names); more > 0 {
		names = append(names, humanize.Count(more, "other"))
	}
	return humanize.And(names)
}

func isOrAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// joinSentences joins the sentences that are not empty.
func joinSentences(sentences ...string) string { return shortanswer.Join(sentences...) }
