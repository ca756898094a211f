package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file adds the logs that the user has passed to the answer about a broker, a topic or the cluster.

// NewTopicFromLogs returns the answer about a topic if no cluster can be queried. server is the sidecar that is not running.
func NewTopicFromLogs(id subject.ID, server string) *SubjectExplanation {
	a := api.Answer{
		State: "unknown", What: "Only the producers' logs of " + id.String() + " were read.",
		NotChecked: "whether the topic is available and receives messages, and whether a fault began in the cluster",
	}
	return &SubjectExplanation{
		Subject: *subject.ToAPI(id), Answer: a, Diagnosis: api.Diagnosis{Findings: []api.Finding{}}, Incidents: []api.Incident{},
		Missing: []api.Missing{notRunningAt(server)},
	}
}

// NewNodeFromLogs returns the answer about a controller or an unregistered broker. refusal says why the cluster has none.
func NewNodeFromLogs(id subject.ID, refusal string) *SubjectExplanation {
	return &SubjectExplanation{
		Subject: *subject.ToAPI(id), Diagnosis: api.Diagnosis{Findings: []api.Finding{}}, Incidents: []api.Incident{},
		Answer:  api.Answer{State: "unknown", What: "Only the logs of node " + id.Name + " were read, because " + refusal + "."},
		Missing: []api.Missing{{Broker: kafka.NoNode, Error: refusal}},
	}
}

// problem returns the finding that the answer is about, or nil.
func (e *SubjectExplanation) problem() *api.Finding {
	if f := e.Diagnosis.Problem(); f != nil || len(e.Diagnosis.Related) == 0 || e.Diagnosis.Related[0].Severity == "info" {
		return f
	}
	return &e.Diagnosis.Related[0].Finding
}

// Onset returns when the subject's problem began, or 0.
func (e *SubjectExplanation) Onset() int64 {
	if f := e.problem(); f != nil && f.Since != nil {
		return int64(*f.Since)
	}
	return 0
}

// AddLogs ranks the lines of some logs, and quotes the best.
func (e *SubjectExplanation) AddLogs(digests []*logdigest.Digest, clock humanize.Clock, withText bool) {
	if len(digests) == 0 {
		return
	}
	q := logdigest.Question{Onset: e.Onset()}
	if id := subject.FromAPI(&e.Subject); id.Kind == subject.Broker {
		q.Nodes = []kafka.NodeID{id.NodeID()}
	}
	q.Until = nameNodes(digests)
	a, now := &e.Answer, clock.Reference()
	isStale := q.Until != 0 && q.Until < q.Onset-logdigest.Lead
	switch {
	case isStale:
		a.LogNotes, q.Onset = append(a.LogNotes, "The logs end at "+clock.Second(q.Until)+", before the problem began."), 0
	case q.Until != 0 && q.Until < now.UnixMilli()-logdigest.Recently:
		a.LogNotes, isStale = append(a.LogNotes, "The logs end at "+clock.Second(q.Until)+"."), true
	}
	mayBeOwn := func(d *logdigest.Digest) bool { return d.Node == kafka.NoNode || slices.Contains(q.Nodes, d.Node) }
	if q.Nodes != nil && !slices.ContainsFunc(digests, mayBeOwn) {
		a.LogNotes = append(a.LogNotes, fmt.Sprintf("None of the logs is from node %d itself.", q.Nodes[0]))
	}
	rows := evidence.OfLogs(logdigest.Rank(digests, q), withText)
	switch e.LogRows = evidence.ToAPI(rows); {
	case len(rows) > 0 && rows[0].Lead != "":
		e.LogRows[0].Leads = true
		e.quote(&e.LogRows[0], clock)
		if e.problem() == nil && !isStale && (a.State == api.NoProblemSeen || a.State == "info") {
			a.State, a.What = "unknown", a.What+" The logs report a failure."
		}
	case len(rows) > 0 && a.Log == "":
		a.Log = "-o wide shows some unusual lines, which have ended or are weak evidence."
	}
}

// quote puts a line in the place of the reason, unless a cause is proven.
func (e *SubjectExplanation) quote(line *api.EvidenceRow, clock humanize.Clock) {
	a, f, sentence := &e.Answer, e.problem(), shortanswer.Stamped(clock.Second).Finish(evidence.Sentence(line))
	switch {
	case f == nil:
		a.Log = sentence
	case len(a.Quote) > 0 && (a.Log != "" || slices.Equal(a.Quote, line.UntrustedText)): // it is from the pod's last run, or the same
		return
	case describe.HasProvenCause(f):
		a.Log = sentence
	default:
		a.Why = describe.ReasonWith(f, sentence, clock)
	}
	a.Quote = line.UntrustedText
}

// AddLastRuns quotes what a broker's log says about its last runs, which the table of known messages makes more certain than a ranking.
// Nothing ties the file to the outage, so it is no cause.
func (e *SubjectExplanation) AddLastRuns(log readings.Log) {
	a, f := &e.Answer, log.Failure
	isShown := slices.Contains(a.Quote, humanize.Escape(f.Exception))
	switch isOfLastRun := f.At >= log.StartedAt; {
	case log.Recovery.Total > 0 && !isOfLastRun:
		a.LogNotes = append(a.LogNotes, fmt.Sprintf("The log ends during recovery, with %d of %d logs loaded. A restart would start over.",
			log.Recovery.Done, log.Recovery.Total))
		return
	case f.Exception == "" || isShown || !isOfLastRun && e.problem() == nil:
		return
	case isOfLastRun:
		a.Log = "The log's last run had this error:"
	default:
		a.Log = "The run before the log's last one had this error:"
	}
	a.Quote = []string{humanize.Escape(f.Exception)}
}

// events prints the changes, the signals and the log lines of the problem's evidence, with the lines of the user's logs.
func (e *SubjectExplanation) events(t *display.Text) {
	rows := slices.Clone(e.LogRows)
	if f := e.problem(); f != nil {
		rows = append(rows, slices.DeleteFunc(slices.Clone(f.EvidenceRows), evidence.IsState)...)
	}
	titled(t, "Evidence").print(evidencedoc.Parts(evidence.Limit(rows), t.Second)...)
}

// AddUnreadLogs makes a result incomplete, because the user has asked it to cover logs that could not be read. a may be nil.
func (s *Scope) AddUnreadLogs(a *api.Answer, unread []string) {
	const maxListed = 3
	if len(unread) > maxListed {
		unread = append(unread[:maxListed-1:maxListed-1], humanize.Count(len(unread)-maxListed+1, "other log")+" could not be read in full")
	}
	for _, gap := range unread {
		s.Missing = append(s.Missing, api.Missing{Broker: kafka.NoNode, Error: gap})
	}
	if a == nil || len(unread) == 0 {
		return
	}
	a.LogNotes = append(a.LogNotes, "The result is incomplete: "+unread[0]+".")
	if slices.Contains([]string{"ok", "idle", "info", api.NoProblemSeen}, a.State) {
		a.State = "unknown"
	}
}
