package score

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
)

// The default output of explain must be readable in 15 seconds, on a terminal of the default size.
const (
	maxMedianWords            = 80
	screenRows, screenColumns = 24, 80
)

// answerLengths collects the lengths of the answers in scenarios with a fault, if transcripts are written.
var answerLengths struct {
	sync.Mutex
	words, rows []int
}

// sentenceEnd also matches the label that starts a part of the answer.
var sentenceEnd = regexp.MustCompile(`\.\s|\n  [A-Z]\w+ +`)

// checkScreen checks that an answer fits the screen and repeats no sentence.
func checkScreen(t *testing.T, scenario, answer string) (rows int) {
	for line := range strings.Lines(answer) {
		rows += 1 + max(0, utf8.RuneCountInString(line)-2)/screenColumns
	}
	assert.LessOrEqual(t, rows, screenRows, "%s:\n%s", scenario, answer)
	var sentences []string
	for _, text := range sentenceEnd.Split(answer, -1) {
		if words := strings.Fields(text); len(words) > 1 {
			assert.NotContains(t, sentences, strings.Join(words, " "), "%s repeats a sentence", scenario)
			sentences = append(sentences, strings.Join(words, " "))
		}
	}
	return rows
}

// oneAnswer matches an answer from its severity to its footer. A scenario with a subject has two, and warnings can precede them.
var oneAnswer = regexp.MustCompile(`(?ms)^[A-Z]+  .*?^More: .*?\n`)

// measureAnswers calls checkScreen for each answer in a transcript, and collects their lengths. Labels, figures and commands count as words.
func measureAnswers(t *testing.T, scenario, output string) {
	answers := oneAnswer.FindAllString(output, -1)
	if answers == nil {
		answers = []string{output}
	}
	answerLengths.Lock()
	defer answerLengths.Unlock()
	for _, answer := range answers {
		answerLengths.words = append(answerLengths.words, len(strings.Fields(answer)))
		answerLengths.rows = append(answerLengths.rows, checkScreen(t, scenario, answer))
	}
}

// CheckAnswerLengths checks the median length of the answers that replays have written as transcripts since the last call.
func CheckAnswerLengths(t *testing.T) {
	words := slices.Sorted(slices.Values(answerLengths.words))
	if len(words) > 0 {
		median := words[len(words)/2]
		t.Logf("%d answers: median %d words, at most %d words and %d rows", len(words), median, slices.Max(words), slices.Max(answerLengths.rows))
		assert.LessOrEqual(t, median, maxMedianWords)
	}
	answerLengths.words, answerLengths.rows = nil, nil
}
