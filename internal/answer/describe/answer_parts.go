package describe

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// shortOf returns the finding's answer. For a finding from an earlier release, it uses the full text.
func shortOf(f *api.Finding) api.FindingAnswer {
	return *cmp.Or(f.Answer, &api.FindingAnswer{What: f.Summary, Where: rootcause.Place(f.Place).Sentence(), Why: f.Evidence, Next: f.Remedy})
}

// partsOf returns the parts of the finding's answer, which an earlier release does not send.
func partsOf(f *api.Finding) shortanswer.Parts {
	if f.Parts == nil {
		return shortanswer.LegacyParts(shortanswer.Answer(shortOf(f)))
	}
	return shortanswer.PartsFromAPI(f.Parts)
}

// instructionOf returns the remedy without its command.
func instructionOf(f *api.Finding) string {
	if f.Command == "" {
		return f.Remedy
	}
	return cmp.Or(f.Instruction, shortanswer.LegacyInstruction(f.Remedy, f.Command))
}

// datingOf words times relative to a clock's reference time.
func datingOf(clock humanize.Clock) shortanswer.Dating {
	return shortanswer.Ago(cmp.Or(clock.End, clock.Now).UnixMilli())
}

// AddUnchecked adds a condition that could not be checked.
func AddUnchecked(d *api.Diagnosis, condition, reason string) {
	d.Unchecked = append(d.Unchecked, shortanswer.Unchecked{Condition: condition, Reason: reason}.String())
	d.UncheckedConditions = append(d.UncheckedConditions, api.UncheckedCondition{Condition: condition, Reason: reason})
}

// uncheckedOf returns the parts of each unchecked condition, which an earlier release does not send.
func uncheckedOf(d *api.Diagnosis) (all []shortanswer.Unchecked) {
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
func describeUnchecked(d *api.Diagnosis) string {
	var names []string
	for _, u := range uncheckedOf(d) {
		if name := humanize.Escape(u.Name()); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) > 2 {
		names = []string{names[0], humanize.Count(len(names)-1, "other condition")}
	}
	return humanize.And(names)
}
