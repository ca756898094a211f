package document

import (
	"slices"

	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Extras holds what an output adds to an answer, because it depends on the reader's terminal or on more than the answer.
type Extras struct {
	// Trend follows the lag.
	Trend string
	// Labels lists the group's labels.
	Labels string
	// RebalanceAge says how long ago the last rebalance started.
	RebalanceAge string
	// Waits has a line for each member that delays that rebalance.
	Waits []string
}

// OfAnswer lays out the answer about a group or another subject.
func OfAnswer(a *api.Answer, extras Extras) api.Document {
	lag, why, log := Text("Lag", a.Impact+extras.Trend), Quoted(Why, a.Why, a.Exception), Quoted("Log", a.Log, a.Quote...)
	lag.Figures = true
	if a.Log == "" { // the reason introduces the quote
		why.Quotes, log.Quotes = append(why.Quotes, log.Quotes...), nil
	}
	parts := Filled(
		lag, Text("Impact", a.Effects), Text("Owner", a.Owners...), Text(Where, a.Where), why, log, Text("Stack", a.Stack),
		Text("Also", a.Also...), Step(a.Next, a.Command), Text("Pods", a.Pods), Text("Labels", extras.Labels), Text("Note", notes(a)...),
	)
	sections := []api.Section{{State: a.State, Kind: a.Kind, Headline: a.What, Parts: parts}}
	if a.Rebalance != nil {
		sections = append(sections, lastRebalance(a.Rebalance, extras))
	}
	return api.Document{Sections: sections}
}

func notes(a *api.Answer) []string {
	all := slices.Clone(a.LogNotes)
	if a.NotChecked != "" {
		all = append(all, "Not checked: "+a.NotChecked+".")
	}
	if a.NotSent != "" {
		all = append(all, "Not sent: "+a.NotSent+".")
	}
	return all
}

func lastRebalance(r *api.RebalanceAnswer, extras Extras) api.Section {
	s := api.Section{Title: "Last rebalance", Headline: r.When}
	if extras.RebalanceAge != "" {
		s.Headline += ", " + extras.RebalanceAge
	}
	s.Parts = Filled(Text(Why, shortanswer.Join(r.Why, r.Trigger)), Text("Cost", r.Cost), Text("Waits", extras.Waits...), Text("Fix", r.Advice))
	return s
}
