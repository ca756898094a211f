package answer

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// AddToReport returns a report's Markdown with what the pods and their logs say. If it describes one incident, e must be about that.
func (e *Explanation) AddToReport(report *api.Report) string {
	sections, cause := slices.Clone(report.Document.Sections), e.causeWithPods()
	at := slices.IndexFunc(sections, func(s api.Section) bool { return s.State != "" })
	if at >= 0 && len(report.Incidents) == 1 && cause != nil {
		isSuperseded := func(p api.Part) bool {
			return slices.Contains([]string{document.Where, document.Why, document.Next, document.SinceThen}, p.Label)
		}
		sections[at].Parts, cause = append(slices.DeleteFunc(slices.Clone(sections[at].Parts), isSuperseded), cause...), nil
	}
	own := api.Section{Title: "Kubernetes", Parts: append(cause, e.workloadParts()...)}
	return document.Markdown(&api.Document{Sections: append(document.Renamed(sections, e.Workload.Names()), own)})
}

// causeWithPods returns the diagnosis that has used the pods, or nil if there is none.
func (e *Explanation) causeWithPods() []api.Part {
	switch a, r := e.Answer, e.Workload; {
	case a != nil && a.Kind != "" && r.NotUsed == "":
		return document.Cause(a.Where, a.Why, a.Next, a.Command)
	case r.Cause != nil:
		return document.Cause("In the application: "+r.Title()+".", r.Cause.Why, "", "")
	}
	return nil
}

func (e *Explanation) workloadParts() []api.Part {
	r := e.Workload
	parts := []api.Part{document.Text("Not used", r.NotUsed+".")}
	if r.NotUsed == "" {
		parts = []api.Part{
			document.Text("Workload", r.Title()+", "+r.Found()+"."), document.Text("When this report was written", r.State),
			document.Text("Limits", r.Notes...),
		}
	}
	for i := 0; e.ClientLog != nil && i < len(e.ClientLog.Quotes); i++ {
		q := &e.ClientLog.Quotes[i]
		parts = append(parts, document.Quoted("Log", describeQuote(humanize.Clock{Zone: time.UTC}, q, e.ClientLog), q.Lines...))
	}
	for _, event := range r.Events {
		parts = append(parts, document.Text(time.UnixMilli(int64(event.At)).UTC().Format(time.DateTime+" MST"), event.Text))
	}
	return document.Filled(parts...)
}
