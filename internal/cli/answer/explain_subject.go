package answer

import (
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// SubjectExplanation is the output of `explain` for a broker, a topic or the cluster. Its fields are as in api.SubjectDiagnosis.
type SubjectExplanation struct {
	Subject   api.Subject       `json:"subject"`
	Answer    api.Answer        `json:"answer"`
	Diagnosis api.Diagnosis     `json:"diagnosis"`
	Incidents []api.Incident    `json:"incidents"`
	Hosts     []string          `json:"hosts,omitempty"`
	Traffic   *api.TopicTraffic `json:"traffic,omitempty"`
	Signals   []api.Signal      `json:"signals,omitempty"`
	// Pod is present for a broker with --pods.
	Pod *workload.BrokerPod `json:"pod,omitempty"`
	// LogRows holds the unusual lines of the logs that the user has passed, and of the pods.
	LogRows []api.EvidenceRow `json:"logRows,omitempty"`
	Scope
}

// NewSubjectExplanation wraps d for printing.
func NewSubjectExplanation(d *api.SubjectDiagnosis, s Scope) *SubjectExplanation {
	return &SubjectExplanation{
		Subject: d.Subject, Answer: d.Answer, Diagnosis: d.Diagnosis, Incidents: d.Incidents, Hosts: d.Hosts, Traffic: d.Traffic,
		Signals: d.Signals, Scope: s,
	}
}

// Warn implements Qualified, like Status.Warn.
func (e *SubjectExplanation) Warn(t *display.Text) {
	if !isBlinding(e.Diagnosis.Findings) || t.Wide {
		e.Scope.Warn(t)
	}
}

// Text prints the answer. With -o wide, it prints every finding with its evidence and its affected groups, a broker's signals, and
// the incidents.
func (e *SubjectExplanation) Text(t *display.Text) {
	common := &Explanation{Incidents: e.Incidents, Scope: e.Scope}
	if !t.Wide || len(e.Diagnosis.Findings) == 0 || len(e.Diagnosis.Related) > 0 {
		common.printParts(t, &e.Answer)
	}
	if !t.Wide {
		footer := "More: -o wide"
		if e.Answer.Kind != "" {
			footer += "; " + shortanswer.Help(e.Answer.Kind)
		}
		t.Printf("\n%s\n", t.Dim(footer))
		return
	}
	for i := range e.Diagnosis.Findings {
		f := &e.Diagnosis.Findings[i]
		paragraph(t)
		findingText(t, f)
		if f.AffectedGroups != nil {
			p := parts{t: t, begun: true}
			p.add("Groups", humanize.And(humanize.Names(f.AffectedGroups.Groups)))
		}
	}
	if len(e.Diagnosis.Findings) > 0 && e.Answer.Pods+e.Answer.Log != "" {
		paragraph(t)
		p := parts{t: t}
		p.add("Pods", e.Answer.Pods)
		p.print(document.Quoted("Log", e.Answer.Log, e.Answer.Quote...))
	}
	e.events(t)
	signalTable(t, e.Signals)
	common.incidents(t)
}
