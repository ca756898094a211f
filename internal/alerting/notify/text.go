package notify

import (
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// MaxWords is the length of a notification that can be read at a glance. It counts the summary, the place, the evidence, the remedy
// and the command.
const MaxWords = 60

// Words returns the length of the alert's text, as MaxWords counts it.
func (a *Alert) Words() int {
	return shortanswer.Words(a.Summary, rootcause.Place(a.Place).Sentence(), a.Evidence, a.Remedy, a.Command)
}

// Word sets the alert's text from its Answer. It omits the least important parts until the text has at most MaxWords, because the
// alert's link leads to all of them. It exceeds that length rather than omit the cause. It keeps or replaces the step as a whole,
// because any of its sentences may be a warning.
func (a *Alert) Word(date shortanswer.Dating) {
	parts := a.Answer.Only(shortanswer.What, shortanswer.Lag, shortanswer.Remark, shortanswer.Impact, shortanswer.Suspect, shortanswer.Why)
	others := a.Others
	omitBeyond := func(keep shortanswer.Priority) {
		for isShorter := true; isShorter; {
			a.Summary, a.Evidence = parts.Summary(date)+others, parts.Reason(date)
			if a.Words() <= MaxWords {
				return
			}
			parts, isShorter = parts.Shorter(keep)
		}
	}
	// refer replaces the step if that is necessary, and helps.
	refer := func(remedy, command string) {
		isShorter := shortanswer.Words(remedy, command) < shortanswer.Words(a.Remedy, a.Command)
		if a.Explain != "" && (a.Remedy == "" || a.Words() > MaxWords && isShorter) {
			a.Remedy, a.Command = remedy, command
		}
	}
	runExplain := "Run " + a.Explain + " to see the details."
	step := a.Answer.UpTo(shortanswer.Essential)
	a.Remedy, a.Command = step.Text(shortanswer.Next, date), step.Text(shortanswer.Command, date)
	if a.Remedy == "" {
		refer(runExplain, "")
	} else if a.ExplainsMore { // it comes first, because the step may end by introducing its command
		a.Remedy = "Start with " + a.Explain + ". " + a.Remedy
	}
	omitBeyond(shortanswer.BestGuess)
	refer(a.Remedy, a.Explain+" # prints the command")
	omitBeyond(shortanswer.Essential) // the step matters more than a guess
	// The first sentence about a broker counts the unavailable partitions, so its impact only spells out what that means.
	impact := shortanswer.Words(parts.Text(shortanswer.Impact, date))
	if excess := a.Words() - MaxWords; a.Class == Cluster && 0 < excess && excess <= impact {
		parts = parts.Only(shortanswer.What, shortanswer.Lag, shortanswer.Remark, shortanswer.Suspect, shortanswer.Why)
		omitBeyond(shortanswer.Essential)
	}
	refer(runExplain, "")
	if a.Class == Cluster && a.Words() > MaxWords { // unlike the groups of a merged alert, these are only its impact
		others = ""
		omitBeyond(shortanswer.Essential)
	}
	if a.Words() > MaxWords {
		parts = withFirstReason(parts)
		omitBeyond(shortanswer.Essential)
	}
}

// withFirstReason drops what follows the cause, or the statement that none is proven: the leading row of the evidence.
func withFirstReason(parts shortanswer.Parts) (kept shortanswer.Parts) {
	hasReason := false
	for _, p := range parts {
		isReason := p.Role == shortanswer.Why
		if !isReason || !hasReason {
			kept = append(kept, p)
		}
		hasReason = hasReason || isReason
	}
	return kept
}
