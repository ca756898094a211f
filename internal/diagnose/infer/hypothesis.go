package infer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
)

// Hypothesis is one candidate cause. It has no code, so its verdict cannot depend on another hypothesis.
type Hypothesis struct {
	// Name identifies the cause. Released names are API. Title is a noun phrase for it.
	Name, Title string
	Symptoms    []rootcause.Symptom
	// Place is where the cause lies, or empty if it can lie in several places.
	Place     rootcause.Place
	Frequency Frequency

	// Only, if not nil, lists the hypothesis only if the answer is true or a hint.
	Only *Question
	// Requires lists the facts without which the hypothesis is impossible. All of them must be true for it to be supported.
	Requires []*Question
	// Scope says whether the affected partitions and members are those that the cause would affect. It only orders hypotheses.
	Scope *Question
	// Event makes the hypothesis probable, and Proof makes it certain. With neither, it is never more than a suspect.
	Event, Proof *Question
	// Reported is the client's own account. It is like Event, or like Proof if its fact says so, and also overrides Only.
	Reported *Question
	// Compared is what the comparison of partitions, members and attempts says. It is like Event, but yields to every other
	// support, because it shows only the shape of a fault. It also overrides Only.
	Compared *Question
	// ShowsAs names the vaguer causes that the application's log supports when this one is at work. They do not replace it.
	ShowsAs []string
	// InPods is set if the consumers' pods can show the cause, whatever the symptom. They are like Event, and also override Only.
	InPods bool
	// IsVague is set if the cause says no more than that a process has stopped, so that the pods can say why.
	IsVague bool
	// Blocks is set if the cause is a recorded change that stops a group until someone undoes it, so that waiting is pointless.
	Blocks bool

	// Logs is what the client's log would show, as a noun phrase. Check is any other way to confirm the cause, as sentences.
	// One of them is set. See inquiry.fill for the placeholders.
	Logs, Check string
	// Fix is the remedy for a supported cause, and Action what it does. HarmedBy holds the actions that would make this cause worse.
	Fix              string
	Action, HarmedBy Actions

	// isInApplication is set by InApplication.
	isInApplication bool
}

// InApplication marks some hypotheses as faults of the application, which any other supported cause precedes, and returns them.
func InApplication(all []Hypothesis) []Hypothesis {
	for i := range all {
		all[i].isInApplication = true
	}
	return all
}

// Frequency says how often public problem reports have a cause. It is a model-labelled estimate from the
// reports behind the scenarios, and only orders suspects that fit the evidence equally well.
type Frequency int8

const (
	Rare Frequency = iota
	Occasional
	Common
)

// Actions is a set of things that a fix can do.
type Actions uint8

const (
	RestartsMembers Actions = 1 << iota
	AddsMembers
	TunesTimeouts
)

// titles holds the title of each hypothesis in any catalog, by its name. It does not change after package initialization.
var titles = make(map[string]string)

// NewCatalog returns the hypotheses about one type of subject, in the order that breaks ties. It must only be called to initialize a
// package-level variable.
func NewCatalog(lists ...[]Hypothesis) []Hypothesis {
	all := slices.Concat(lists...)
	for i := range all {
		titles[all[i].Name] = all[i].Title
	}
	return all
}

// Title returns a noun phrase for the cause with the given name, or "" if this release has no such cause.
func Title(name string) string { return titles[name] }
