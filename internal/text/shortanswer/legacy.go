package shortanswer

import (
	"regexp"
	"strings"
)

// This file recovers parts from the records and responses of release 0.5.0 and earlier, which hold only text. Their wording is frozen.
// No other code may cut or search finished sentences, which TestSentencesAreNotEdited in test/repo/arch checks.

// LegacyParts divides the answer of an earlier release into parts. A sentence that dates an event relative to the diagnosis is momentary.
func LegacyParts(a Answer) (all Parts) {
	add := func(role Role, priority Priority, text string) {
		if text != "" {
			isRelative := (role == Where || role == Why) && relativeTime.MatchString(text)
			all = append(all, Part{Role: role, Priority: priority, Text: text, IsMomentary: isRelative})
		}
	}
	addSentences := func(role Role, text string) {
		for n := 0; text != ""; n++ {
			first := firstSentence(text)
			priority := [...]Priority{Essential, Evidence, Detail}[min(n, 2)]
			if role == Why && strings.HasPrefix(text, "Unknown") {
				priority = BestGuess
			}
			add(role, priority, first)
			text = strings.TrimSpace(text[len(first):])
		}
	}
	add(What, Essential, a.What)
	add(Lag, Essential, a.Impact)
	add(Impact, Essential, a.Effects)
	add(Scope, Essential, a.Scope)
	addSentences(Where, a.Where)
	addSentences(Why, a.Why)
	add(Next, Essential, a.Next)
	add(Command, Essential, a.Command)
	return all
}

var relativeTime = regexp.MustCompile(`\d (ms|s|min|h|d) ago\b`)

// firstSentence returns text up to the end of its first sentence. A name that contains a space is in double quotes, and does not end
// a sentence.
func firstSentence(text string) string {
	isQuoted := false
	for i := 0; i < len(text)-1; i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			isQuoted = !isQuoted
		case c == '.' && text[i+1] == ' ' && !isQuoted:
			return text[:i+1]
		}
	}
	return text
}

// LegacyUnchecked divides an earlier release's text for an unchecked condition.
func LegacyUnchecked(text string) (u Unchecked) {
	name, reason, _ := strings.Cut(text, " (")
	u.Condition, u.Scope, _ = strings.Cut(name, " in ")
	u.Reason = strings.TrimSuffix(reason, ")")
	return u
}

// LegacyInstruction returns an earlier release's remedy without the command at its end.
func LegacyInstruction(remedy, command string) string { return strings.TrimSuffix(remedy, " "+command) }

var diagnosisItems = regexp.MustCompile(`(?m)(^- \*\*(Where|Why|Next step|Step suggested at the time|Since then):\*\* .*\n(\n      .*\n\n)?)+`)

// LegacyDiagnosis locates the place, the cause and the next step in an earlier release's report on one incident.
func LegacyDiagnosis(markdown string) (from, to int, exists bool) {
	at := diagnosisItems.FindStringIndex(markdown)
	if at == nil {
		return 0, 0, false
	}
	return at[0], at[1], true
}
