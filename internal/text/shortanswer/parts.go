package shortanswer

import (
	"slices"

	"github.com/kraftside/kraftside/web/api"
)

// Role says which question a part answers. Released names are API.
type Role = string

// These are the roles. Unless a comment says otherwise, a part's text consists of complete sentences.
const (
	What    Role = "what"    // what is wrong, as a sentence without a final period
	Lag     Role = "lag"     // a phrase that can follow What after a comma, such as "with 9 messages waiting"
	Remark  Role = "remark"  // follows What, such as how much harm can still be prevented
	Impact  Role = "impact"  // what clients experience
	Scope   Role = "scope"   // a list of the affected partitions
	Where   Role = "where"   // the place of the fault, or evidence for it
	Suspect Role = "suspect" // a possible cause, as a noun phrase
	Why     Role = "why"     // the cause, or evidence for it
	Next    Role = "next"    // the step to take
	Command Role = "command" // carries out Next, as one line for a POSIX shell
)

// Priority says how soon an output that lacks room omits a part. It omits the highest number first. Released values are API.
type Priority = int

// These are the priorities.
const (
	Essential  Priority = iota // is never omitted
	BestGuess                  // the most probable suspect
	OtherGuess                 // a further suspect
	Evidence                   // the strongest evidence
	Detail                     // further evidence, or a further cause
)

// Part is the unit that an output keeps or omits as a whole. Names from Kafka are escaped.
type Part = api.AnswerPart

// Parts is an answer. Parts with the same role are in reading order. No method but Add and AddMomentary modifies it.
type Parts []Part

// Add appends a part, unless text is empty. The text may contain results of At.
func (all *Parts) Add(role Role, priority Priority, text string) {
	if text != "" {
		p := Part{Role: role, Priority: priority}
		p.Text, p.Times = ExtractTimes(text)
		*all = append(*all, p)
	}
}

// AddMomentary is like Add, for a part that holds only at the time of the diagnosis.
func (all *Parts) AddMomentary(role Role, priority Priority, text string) {
	if all.Add(role, priority, text); text != "" {
		(*all)[len(*all)-1].Momentary = true
	}
}

// Has reports whether a part was added with exactly this text.
func (all Parts) Has(draft string) bool { return slices.ContainsFunc(all, isDraft(draft)) }

// Without returns the parts except for those that were added with exactly this text.
func (all Parts) Without(draft string) Parts { return all.without(isDraft(draft)) }

func isDraft(draft string) func(Part) bool {
	text, times := ExtractTimes(draft)
	return func(p Part) bool { return p.Text == text && slices.Equal(p.Times, times) }
}

func (all Parts) without(isOmitted func(Part) bool) Parts {
	if !slices.ContainsFunc(all, isOmitted) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), isOmitted)
}

// Only returns the parts that have one of the roles.
func (all Parts) Only(roles ...Role) Parts {
	return all.without(func(p Part) bool { return !slices.Contains(roles, p.Role) })
}

// UpTo returns the parts that are at least as important as a priority.
func (all Parts) UpTo(limit Priority) Parts {
	return all.without(func(p Part) bool { return p.Priority > limit })
}

// WithoutGuesses returns the parts without the suspects, and without the statement that there are none.
func (all Parts) WithoutGuesses() Parts {
	return all.without(func(p Part) bool { return p.Role == Suspect || p.Text == UnknownCause })
}

// Lasting returns the parts that remain true after the diagnosis.
func (all Parts) Lasting() Parts { return all.without(func(p Part) bool { return p.Momentary }) }

// Shorter returns the parts without the last of the least important ones. It reports false, and omits nothing, if all parts are at
// least as important as keep.
func (all Parts) Shorter(keep Priority) (_ Parts, isShorter bool) {
	least := -1
	for i, p := range all {
		if p.Priority > keep && (least < 0 || p.Priority >= all[least].Priority) {
			least = i
		}
	}
	if least < 0 {
		return all, false
	}
	return slices.Delete(slices.Clone(all), least, least+1), true
}

// Text words the parts that have a role.
func (all Parts) Text(role Role, date Dating) string { return Join(all.texts(role, date)...) }

func (all Parts) texts(role Role, date Dating) (found []string) {
	for _, p := range all {
		if p.Role == role {
			found = append(found, date.Word(p.Text, p.Times))
		}
	}
	return found
}
