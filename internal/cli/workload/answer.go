package workload

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file adds names to the findings that rest on the pods, and the workload to the answer. The rules decide all else.

// Explain names the pods in a group's findings, and sets the report's cause if the pods explain the leading finding.
func (r *Report) Explain(g *api.Group) {
	if r.w == nil || g == nil || g.Diagnosis == nil {
		return
	}
	lead := Lead(g.Diagnosis)
	for i := range g.Diagnosis.Findings {
		f := &g.Diagnosis.Findings[i]
		if f.Pods == nil || f.Parts == nil || !r.w.isOurs(f.Pods) {
			continue
		}
		step := describe.Finding(f, r.w.Clock).Next
		if f.Pods.Cause == "" {
			next, command := r.w.nameStep(f.Pods, step)
			setStep(f, next, command)
		} else if c := r.w.nameCause(f.Pods, step); c != nil {
			r.name(f, c)
			if f == lead {
				r.Cause, r.isPlace = c, f.Place == string(rootcause.InApplication)
			}
		}
	}
	r.explainDroppedTopics(g, lead)
}

// name replaces the parts of a finding that the rules had to word without names.
func (r *Report) name(f *api.Finding, c *Cause) {
	setPart(f, shortanswer.Suspect, "")
	setPart(f, shortanswer.Why, c.Why)
	setStep(f, c.Next, c.Command)
	f.Evidence, f.Remedy, f.Command = shortanswer.Join(c.Why, f.Evidence), c.Next, c.Command
	if f.Place == string(rootcause.InApplication) {
		setPart(f, shortanswer.Where, "In the application: "+r.Title()+".")
	}
	if f.Differential != nil && len(f.Differential.Candidates) > 0 {
		f.Differential.Candidates[0].Evidence = c.Why
	}
}

// setPart replaces the parts of a finding that have a role.
func setPart(f *api.Finding, role shortanswer.Role, text string) {
	f.Parts = slices.DeleteFunc(f.Parts, func(p api.AnswerPart) bool { return p.Role == role })
	if text != "" {
		f.Parts = append(f.Parts, api.AnswerPart{Role: role, Text: text})
	}
}

func setStep(f *api.Finding, next, command string) {
	setPart(f, shortanswer.Next, next)
	setPart(f, shortanswer.Command, command)
}

// Complete adds the workload to an answer, and replaces addresses with pod names. last is the answer's episode, or nil.
func (r *Report) Complete(a *api.Answer, last *api.Episode) {
	if r.w == nil {
		a.Pods = "Not used: " + r.NotUsed + "."
		return
	}
	w, names := r.w, r.Names()
	texts := []*string{&a.What, &a.Where, &a.Why, &a.Next}
	for i := range a.Owners {
		texts = append(texts, &a.Owners[i])
	}
	for i := range a.Also {
		texts = append(texts, &a.Also[i])
	}
	explainsRebalance := false
	if a.Rebalance != nil && last != nil {
		texts = append(texts, &a.Rebalance.Why, &a.Rebalance.Cost, &a.Rebalance.Advice)
		if why := w.describeExits(w.facts.Departed(int64(last.StartedAt), int64(a.Rebalance.At)), "Because"); why != "" {
			a.Rebalance.Why, explainsRebalance = why, true
		}
	}
	for _, text := range texts {
		*text = names.Replace(*text)
	}
	r.addDroppedTopics(a)
	sentences := []string{humanize.Escape(r.Kind) + " " + w.top.path() + ", " + r.Found() + "."}
	switch showsCause := r.Cause != nil && a.Kind != ""; {
	case showsCause:
		a.Rebalance, a.NotChecked = nil, ""
		if r.isPlace {
			sentences[0] = "Found " + r.howFound() + "."
		}
	case explainsRebalance:
		sentences = append(sentences, w.describeState(false))
	default:
		sentences = append(sentences, r.State, w.describeLatest())
	}
	a.Pods = shortanswer.Join(append(sentences, r.Notes...)...)
}

// describeLatest returns a sentence about a rollout shortly before the problem, or else about the latest departure, or "".
func (w *Workload) describeLatest() string {
	if atOnset := w.facts.RolloutAtOnset(); atOnset != nil {
		pods, _ := w.affectedPods()
		for _, p := range pods {
			if r := w.revisionOf(p); r != nil && r.number == atOnset.Revision {
				return "The problem began around " + w.describeRollout(r) + "."
			}
		}
	}
	last := w.departed(cmp.Or(w.Onset, w.Now)-rolloutLead, w.Now)
	if len(last) == 0 || last[0].exit == nil || last[0].exit.pod == "" || w.pod(last[0].exit.pod) != nil && w.troubleOf(w.pod(last[0].exit.pod)) != nil {
		return ""
	}
	e := last[0].exit
	if e.cause == rolledOut || e.cause == scaledDown {
		return w.describeExit(e)
	}
	return w.describeExit(e) + w.describeDelay(last[0])
}
