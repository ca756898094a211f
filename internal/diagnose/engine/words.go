package engine

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"maps"
	"slices"
	"strings"
)

// RoundForecast drops the precision that a forecast does not have.
func RoundForecast(ms int64) int64 {
	unit := int64(60 * minute)
	switch {
	case ms < 15*minute:
		unit = minute
	case ms < 120*minute:
		unit = 5 * minute
	}
	return max(unit, (ms+unit/2)/unit*unit)
}

const CheckMissingReplicas = "Check the logs, disks and network of the brokers that are missing from the ISR."

// MaxInSummary is the number of topics, partitions or members that a finding's summary names.
const MaxInSummary = 2

func Positions(all []wording.Position) string {
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = fmt.Sprintf("%s at offset %d", p.Name(), p.Offset)
		if p.Offset < 0 {
			names[i] = "the start of " + p.Name()
		}
	}
	return humanize.And(humanize.Limit(names, MaxInSummary))
}

// SomePartitions lists the partitions of the first few topics, and counts the other topics.
func SomePartitions(byTopic map[string][]int32) string {
	if len(byTopic) <= MaxInSummary {
		return humanize.PartitionsInBrief(byTopic)
	}
	shown := make(map[string][]int32)
	for _, topic := range slices.Sorted(maps.Keys(byTopic))[:MaxInSummary] {
		shown[topic] = byTopic[topic]
	}
	return humanize.PartitionsInBrief(shown) + " and partitions of " + humanize.Count(len(byTopic)-MaxInSummary, "other topic")
}

func SomeMembers(members []wording.GroupMember) string {
	names := wording.MembersInBrief(members[:min(len(members), MaxInSummary)]...)
	if more := len(members) - len(names); more > 0 {
		names = append(names, humanize.Count(more, "other"))
	}
	return humanize.And(names)
}

func IsOrAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// JoinSentences joins the sentences that are not empty.
func JoinSentences(sentences ...string) string { return shortanswer.Join(sentences...) }

// SomeNodes names brokers or controllers, such as "brokers 1 and 2".
func SomeNodes(noun string, ids []kafka.NodeID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = fmt.Sprint(id)
	}
	if len(ids) > 1 {
		noun += "s"
	}
	return noun + " " + humanize.And(humanize.Limit(names, humanize.MaxListed))
}

func Capitalized(clause string) string { return strings.ToUpper(clause[:1]) + clause[1:] }
