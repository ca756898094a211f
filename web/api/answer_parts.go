package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// AnswerPart is a piece of a finding's short answer, which an output keeps or omits as a whole. Its wording may change.
type AnswerPart struct {
	// Role is one of these. Later releases may add roles.
	//   - what, scope, where, why, next, command: the field of that name in [FindingAnswer], or some of its sentences.
	//   - lag: [FindingAnswer.Impact].
	//   - impact: [FindingAnswer.Effects].
	//   - remark: sentences that follow the part with the role "what".
	//   - suspect: a possible cause, as a noun phrase.
	Role string `json:"role"`
	// Priority is absent for a part that must not be omitted. An output that lacks room omits the highest number first.
	Priority int `json:"priority,omitempty"`
	// Text is the part up to its first time, or all of it.
	Text string `json:"text,omitempty"`
	// Times lists the times that the part mentions.
	Times []PartTime `json:"times,omitempty"`
	// Momentary is true if the part holds only at the time of the diagnosis.
	Momentary bool `json:"momentary,omitempty"`
}

// PartTime is a time in an [AnswerPart].
type PartTime struct {
	// At is the time. It fits into the sentence as "7 min ago" or "at 03:04".
	At Time `json:"at"`
	// Then is the text from there to the part's next time or its end.
	Then string `json:"then,omitempty"`
}

func newAnswerParts(parts shortanswer.Parts) (all []AnswerPart) {
	for _, p := range parts {
		out := AnswerPart{Role: string(p.Role), Priority: int(p.Priority), Text: p.Text, Momentary: p.IsMomentary}
		for _, t := range p.Times {
			out.Times = append(out.Times, PartTime{Time(t.At), t.Then})
		}
		all = append(all, out)
	}
	return all
}

// partsOf is the inverse of newAnswerParts.
func partsOf(parts []AnswerPart) (all shortanswer.Parts) {
	for _, p := range parts {
		out := shortanswer.Part{
			Role: shortanswer.Role(p.Role), Priority: shortanswer.Priority(p.Priority), Text: p.Text, IsMomentary: p.Momentary,
		}
		for _, t := range p.Times {
			out.Times = append(out.Times, shortanswer.Time{At: int64(t.At), Then: t.Then})
		}
		all = append(all, out)
	}
	return all
}

// short returns the finding's answer. For a finding from an earlier release, it uses the full text.
func (f *Finding) short() FindingAnswer {
	return *cmp.Or(f.Answer, &FindingAnswer{What: f.Summary, Where: rootcause.Place(f.Place).Sentence(), Why: f.Evidence, Next: f.Remedy})
}

// parts returns the parts of the finding's answer, which an earlier release does not send.
func (f *Finding) parts() shortanswer.Parts {
	if f.Parts == nil {
		return shortanswer.LegacyParts(shortanswer.Answer(f.short()))
	}
	return partsOf(f.Parts)
}

// instruction returns the remedy without its command.
func (f *Finding) instruction() string {
	if f.Command == "" {
		return f.Remedy
	}
	return cmp.Or(f.Instruction, shortanswer.LegacyInstruction(f.Remedy, f.Command))
}

// datingOf words times relative to a clock's reference time.
func datingOf(clock humanize.Clock) shortanswer.Dating {
	return shortanswer.Ago(cmp.Or(clock.End, clock.Now).UnixMilli())
}

// UncheckedCondition is a condition that a diagnosis could not check. Its wording may change.
type UncheckedCondition struct {
	// Condition is a noun phrase, such as "consumer lag".
	Condition string `json:"condition"`
	// Scope names the topics or partitions. It is absent if the condition went unchecked in the whole group.
	Scope string `json:"scope,omitempty"`
	// Reason says why.
	Reason string `json:"reason"`
}

// AddUnchecked adds a condition that could not be checked.
func (d *Diagnosis) AddUnchecked(condition, reason string) {
	d.Unchecked = append(d.Unchecked, shortanswer.Unchecked{Condition: condition, Reason: reason}.String())
	d.UncheckedConditions = append(d.UncheckedConditions, UncheckedCondition{Condition: condition, Reason: reason})
}

// unchecked returns the parts of each unchecked condition, which an earlier release does not send.
func (d *Diagnosis) unchecked() (all []shortanswer.Unchecked) {
	for i, text := range d.Unchecked {
		if i < len(d.UncheckedConditions) {
			all = append(all, shortanswer.Unchecked(d.UncheckedConditions[i]))
		} else {
			all = append(all, shortanswer.LegacyUnchecked(text))
		}
	}
	return all
}

// describeUnchecked lists the unchecked conditions briefly, without their reasons.
func (d *Diagnosis) describeUnchecked() string {
	var names []string
	for _, u := range d.unchecked() {
		if name := humanize.Escape(u.Name()); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) > 2 {
		names = []string{names[0], humanize.Count(len(names)-1, "other condition")}
	}
	return humanize.And(names)
}
