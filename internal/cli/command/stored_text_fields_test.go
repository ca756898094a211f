package command

import (
	"regexp"
	"slices"
	"strings"
)

// prosePaths are the JSON fields that hold human-readable text, or a list of sentences. The text must be present,
// but its wording is not API.
//
// An entry matches the end of a path, because the same object is embedded in many responses. It always names the
// parent too: the reason of a cause is prose, while the reason of a metadataHash or a pause is an enumerated value.
// An entry that starts with a space is a top-level field.
var prosePaths = []string{
	" .assumed",
	" .markdown",
	".access.notes",
	".anomalies.last.reason",
	".anomalies[].first[].reason",
	".answer.also",
	".answer.exception",
	".answer.impact",
	".answer.log",
	".answer.logNotes",
	".answer.next",
	".answer.notChecked",
	".answer.notSent",
	".answer.pods",
	".answer.scope",
	".answer.stack",
	".answer.what",
	".answer.where",
	".answer.why",
	".candidates[].confirm",
	".candidates[].evidence",
	".candidates[].title",
	".cause.next",
	".cause.summary",
	".cause.why",
	".causes[].advice",
	".causes[].reason",
	".causes[].summary",
	".changes[].summary",
	".checks[].advice",
	".checks[].seen",
	".checks[].text",
	".checks[].todo",
	".clientLog.notes",
	".diagnosis.unchecked",
	".durabilityLosses[].summary",
	".ends[].problem",
	".episode.advice",
	".episode.steps[].cause",
	".episode.why",
	".episodes[].advice",
	".episodes[].steps[].cause",
	".episodes[].why",
	".error.details",
	".error.message",
	".events[].text",
	".evidence[].detail",
	".final.reason",
	".finding.evidence",
	".finding.outlook",
	".finding.placeEvidence",
	".finding.remedy",
	".finding.summary",
	".findings[].evidence",
	".findings[].outlook",
	".findings[].placeEvidence",
	".findings[].remedy",
	".findings[].summary",
	".found[].note",
	".groups[].advice",
	".groups[].evidence",
	".groups[].outlook",
	".groups[].placeEvidence",
	".groups[].problem",
	".groups[].remedy",
	".groups[].steps[].after",
	".groups[].summary",
	".groups[].why",
	".health.assumed",
	".health.partial",
	".lag.problem",
	".metadata.refused",
	".missing[].do",
	".missing[].error",
	".missing[].what",
	".notCurrent[].do",
	".notCurrent[].what",
	".notification.summary",
	".offsetEvents[].detail",
	".offsetEvents[].summary",
	".openRebalances[].cause",
	".outages[].advice",
	".outages[].after",
	".outages[].summary",
	".outages[].until",
	".partitions[].note",
	".partitions[].problem",
	".parts[].text",
	".phases[].summary",
	".pods[].why",
	".problem.advice",
	".problem.evidence",
	".problem.message",
	".problem.outlook",
	".problem.placeEvidence",
	".problem.remedy",
	".problem.summary",
	".reasons[].do",
	".reasons[].what",
	".rebalance.advice",
	".rebalance.cost",
	".rebalance.trigger",
	".rebalance.when",
	".rebalance.why",
	".recentChanges[].moreSummary",
	".recentChanges[].summary",
	".record.detail",
	".remedies[].do",
	".remedies[].evidence",
	".remedies[].price",
	".results[].error",
	".safety.costs",
	".safety.limits",
	".safety.reason",
	".store.reason",
	".story[].text",
	".times[].then",
	".topicLags{}.problem",
	".trigger.summary",
	".uncheckedConditions[].condition",
	".uncheckedConditions[].reason",
	".warnings[].do",
	".warnings[].what",
	".words.cost",
	".words.lag",
	".words.members",
	".words.remarks",
	".words.sentence",
	".words.verdict",
	".workload.notUsed",
	".workload.notes",
	".worst[].problem",
}

// tombstone is the one enumerated value in a prose field. Scripts compare the detail of evidence with it to
// recognize a deletion.
const tombstone = "tombstone"

var listIndex = regexp.MustCompile(`\[\d+\]`)

// isProse reports whether value, found at a jq-style path such as ".causes[0].summary", is human-readable text that
// may be reworded: a non-empty string, or a non-empty list of them, at one of prosePaths.
func isProse(path string, value any) bool {
	path = " " + strings.TrimSuffix(listIndex.ReplaceAllString(path, "[]"), "[]")
	return isText(value) && slices.ContainsFunc(prosePaths, func(end string) bool { return strings.HasSuffix(path, end) })
}

func isText(value any) bool {
	switch v := value.(type) {
	case string:
		return strings.TrimSpace(v) != "" && v != tombstone
	case []any:
		return len(v) > 0 && !slices.ContainsFunc(v, func(item any) bool {
			_, isString := item.(string)
			return !isString || !isText(item)
		})
	}
	return false
}
