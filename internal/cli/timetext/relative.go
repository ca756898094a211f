package timetext

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	relativeMarks = regexp.MustCompile(`(?i)^(now ?)?-|^(about |around |~ ?)| ago$`)
	lastPeriod    = regexp.MustCompile(`(?i)^(in )?(the )?(last|past) `)
	// isoDuration matches the durations of kafka-consumer-groups.sh --by-duration, such as PT1H30M.
	isoDuration = regexp.MustCompile(`^P(\d+D)?(?:T(\d+H)?(\d+M)?([\d.]+S)?)?$`)
	couple      = regexp.MustCompile(`(?i)^a couple (of )?`)
	halfHour    = regexp.MustCompile(`(?i)\b(half an|a half) hour\b`)
	hourAndHalf = regexp.MustCompile(`(?i)\b(hours?) and a half\b`)
	numberWords = []string{"one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"}
	otherCounts = map[string]string{"a": "1", "an": "1", "fifteen": "15", "twenty": "20", "thirty": "30"}
)

// Length returns the duration in a relative time, such as "15m" for "now-15m", or "1 hour" for "an hour ago".
func Length(text string) string {
	text = trim(text)
	if part := isoDuration.FindStringSubmatch(text); part != nil {
		return strings.ToLower(strings.Join(part[1:], ""))
	}
	text = relativeMarks.ReplaceAllString(text, "")
	text = couple.ReplaceAllString(text, "2 ")
	text = halfHour.ReplaceAllString(text, "30 minutes")
	text = hourAndHalf.ReplaceAllString(text, "$1 30 minutes")
	period := lastPeriod.FindString(text)
	var words []string
	for word := range strings.FieldsSeq(text[len(period):]) {
		lower := strings.ToLower(word)
		switch i := slices.Index(numberWords, lower); {
		case i >= 0:
			words = append(words, strconv.Itoa(i+1))
		case otherCounts[lower] != "":
			words = append(words, otherCounts[lower])
		case lower != "and":
			words = append(words, strings.TrimSuffix(word, ","))
		}
	}
	if isUnitOnly := period != "" && len(words) == 1 && !strings.ContainsAny(words[0], "0123456789"); isUnitOnly {
		return "1 " + words[0]
	}
	return strings.Join(words, " ")
}
