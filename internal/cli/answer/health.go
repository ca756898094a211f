package answer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// faults prints what is broken in the cluster, worst first.
func (a *Status) faults(t *display.Text) {
	if len(a.Findings) == 0 {
		return
	}
	var rows [][]string
	for i := range a.Findings {
		f := &a.Findings[i]
		summary := humanize.Escape(f.Summary)
		if f.Since != nil && !f.SinceIsBound {
			summary += " (since " + t.Minute(int64(*f.Since)) + ")"
		}
		rows = append(rows, []string{bySeverity(t, humanize.Name(f.Severity), f), summary})
		if f.Severity != "critical" && !t.Wide {
			continue
		}
		short := describe.Finding(f, t.Clock)
		effects, why := short.Effects, short.Why
		if t.Wide {
			effects, why = f.Evidence, "" // the evidence has both
		}
		isGuess := func(p api.AnswerPart) bool { return p.Role == shortanswer.Suspect }
		if why == shortanswer.UnknownCause || slices.ContainsFunc(f.Parts, isGuess) {
			why = ""
		}
		for _, text := range []string{shortanswer.Join(effects, describe.AffectedGroups(f.AffectedGroups)), why, short.Next} {
			if text != "" {
				rows = append(rows, []string{"", humanize.Escape(text)})
			}
		}
	}
	paragraph(t)
	t.Printf("%s\n", t.Yellow(countProblems(a.Findings)))
	t.Fit("  ", rows)
}

// countProblems counts the problems of topics separately, because their producers are at fault more often than the cluster.
func countProblems(all []api.Finding) string {
	ofTopics := 0
	for i := range all {
		if s := all[i].Subject; s != nil && s.Kind == string(subject.Topic) {
			ofTopics++
		}
	}
	cluster, topics := humanize.Count(len(all)-ofTopics, "cluster problem"), humanize.Count(ofTopics, "topic problem")
	switch ofTopics {
	case 0:
		return cluster
	case len(all):
		return topics
	}
	return cluster + " and " + topics
}

// cautions prints what is not broken, but matters before a restart or an upgrade, and the limits of the health check.
func (a *Status) cautions(t *display.Text) {
	h := a.Health
	if h == nil {
		return
	}
	var lines []string
	if text := quorumText(h.Quorum); text != "" {
		lines = append(lines, text)
	}
	for i := range h.CannotRestart {
		text := restartText(&h.CannotRestart[i])
		if len(a.NotCurrent) > 0 { // the broker may have failed since, and then only a start ends the outage
			text += "; if it has already stopped, start it"
		}
		lines = append(lines, t.Yellow(text))
	}
	if q := h.Quorum; q != nil && len(q.RestartUnknown) > 0 {
		lines = append(lines, fmt.Sprintf("before restarting broker %s, %s", humanize.Or(idTexts(q.RestartUnknown)),
			checkVotersText(votersIn(q, health.VoterUnknown))))
	}
	if v := &h.MetadataVersion; len(v.HeldBackBy) > 0 && v.Supported != nil {
		lines = append(lines, fmt.Sprintf("metadata.version cannot be raised above %s, which is the highest version that %s", *v.Supported, supportText(v.HeldBackBy)))
	}
	if h.Partial != "" && (len(a.Findings) > 0 || lines != nil) {
		lines = append(lines, humanize.Escape(h.Partial))
	}
	if h.Assumed != "" {
		lines = append(lines, humanize.Escape(h.Assumed))
	}
	if lines != nil {
		paragraph(t)
	}
	for _, line := range lines {
		t.Sentence("", line, 2)
	}
}

func supportText(nodes []string) string {
	if len(nodes) == 1 {
		return nodes[0] + " supports"
	}
	return humanize.And(humanize.Limit(nodes, humanize.MaxListed)) + " support"
}

// countText returns a sentence about the partitions in n, using the singular or plural predicate as appropriate. The
// sentence names the partition if there is only one. Otherwise it gives the count and names the first partition.
func countText(n *api.PartitionCount, singular, plural string) string {
	s := wording.PartitionSample{Count: n.Count}
	if len(n.First) > 0 {
		s.Topic, s.Number = n.First[0].Topic, n.First[0].Partition
	}
	return s.Describe(singular, plural)
}

func restartText(r *api.CannotRestart) string {
	var parts []string
	if r.LosesQuorum {
		parts = append(parts, "the controller quorum would lose its majority")
	}
	if n := &r.Leaderless; n.Count > 0 {
		parts = append(parts, countText(n, "would go offline", "would go offline"))
	}
	if n := &r.UnderMinISR; n.Count > 0 {
		parts = append(parts, countText(n, "would fall below min.insync.replicas", "would fall below min.insync.replicas"))
	}
	return fmt.Sprintf("do not restart broker %d now: %s", r.Broker, strings.Join(parts, "; "))
}
