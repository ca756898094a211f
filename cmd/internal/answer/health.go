package answer

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/web/api"
)

// faults prints what is broken in the cluster, worst first. It reports whether anything is.
func (a *Status) faults(t *display.Text) (found bool) {
	h := a.Health
	if h == nil { // earlier releases do not report health
		return false
	}
	var rows [][]string
	worst := func(text string) { rows = append(rows, []string{t.Red("critical"), text}) }
	bad := func(text string) { rows = append(rows, []string{t.Yellow("warning"), text}) }
	if n := &h.Leaderless; n.Count > 0 {
		worst(countText(n, "is offline (no leader)", "are offline (no leader)") + recoveryText(n))
	}
	if n := &h.UnderMinISR; n.Count > 0 {
		worst(countText(n, "is below min.insync.replicas", "are below min.insync.replicas") +
			": producers with acks=all fail, and consumers receive no new records (Kafka 3.7+)")
	}
	if n := h.OffsetsUnderMinISR; n != nil {
		worst("groups cannot commit offsets or rebalance if they are stored in " + offsetsPartitionsText(n))
	}
	for _, b := range h.BrokersDown {
		bad(fmt.Sprintf("broker %d %s", b.Broker, a.downText(t, b.Since)))
	}
	if text := quorumText(h.Quorum); text != "" {
		bad(text)
	}
	if n := &h.OfflineDirectory; n.Count > 0 {
		bad(countText(n, "has a replica in a failed log directory", "have a replica in a failed log directory"))
	}
	if n := &h.UnderReplicated; n.Count > 0 {
		bad(countText(n, "is under-replicated", "are under-replicated"))
	}
	if n := &h.ReassignmentWaits; n.Count > 0 {
		bad(countText(n, "is being reassigned to a broker that is down", "are being reassigned to a broker that is down"))
	}
	for _, c := range h.ClocksOff {
		off, way := time.Duration(c.BehindMs)*time.Millisecond, "behind"
		if off < 0 {
			off, way = -off, "ahead of"
		}
		bad(fmt.Sprintf("broker %d's clock is %s %s the controllers' clocks; the timestamps of its groups are adjusted accordingly", c.Broker, humanize.Duration(off), way))
	}
	if rows == nil {
		return false
	}
	paragraph(t)
	t.Printf("%s\n", t.Yellow(humanize.Count(len(rows), "cluster problem")))
	t.Fit("  ", rows)
	return true
}

// cautions prints what is not broken, but matters before a restart or an upgrade, and the limits of the health check.
func (a *Status) cautions(t *display.Text, hasFaults bool) {
	h := a.Health
	if h == nil {
		return
	}
	var lines []string
	for i := range h.CannotRestart {
		lines = append(lines, t.Yellow(restartText(&h.CannotRestart[i])))
	}
	if q := h.Quorum; q != nil && len(q.RestartUnknown) > 0 {
		lines = append(lines, fmt.Sprintf("before restarting broker %s, %s", humanize.Or(idTexts(q.RestartUnknown)),
			checkVotersText(votersIn(q, health.VoterUnknown))))
	}
	if v := &h.MetadataVersion; len(v.HeldBackBy) > 0 && v.Supported != nil {
		lines = append(lines, fmt.Sprintf("metadata.version cannot be raised above %s, which is the highest version that %s", *v.Supported, supportText(v.HeldBackBy)))
	}
	if h.Partial != "" && (hasFaults || lines != nil) {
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

// offsetsPartitionsText refers to the partitions of __consumer_offsets that are below min.insync.replicas.
func offsetsPartitionsText(n *api.PartitionCount) string {
	if n.Count == 1 && len(n.First) == 1 {
		return partitionName(&n.First[0]) + ", which is below min.insync.replicas"
	}
	return fmt.Sprintf("the %d partitions of __consumer_offsets that are below min.insync.replicas", n.Count)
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

func partitionName(p *api.NamedPartition) string {
	return fmt.Sprintf("%s-%d", humanize.Name(p.Topic), p.Partition)
}

// recoveryText returns a message suffix that says which brokers to start to recover the partitions named in n.First. It
// returns "" if no such broker is known.
func recoveryText(n *api.PartitionCount) string {
	var parts []string
	for i := range n.First {
		p := &n.First[i] // older sidecars do not send p.Recovery
		if text := wording.PartitionRecovery(p.Topic, p.Partition, p.MendedBy, p.NeededAfterCrash); text != "" {
			parts = append(parts, text)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return ": " + strings.Join(parts, "; ")
}

func (a *Status) downText(t *display.Text, at *api.Time) string {
	switch {
	case at == nil:
		return "is down"
	case a.Committed != nil: // files may be old, so "ago" would mislead
		return "has been down since " + t.Minute(int64(*at))
	}
	text := "has been down since " + t.Minute(int64(*at))
	if lasted := t.Elapsed(int64(*at)); lasted != "" {
		text += " (" + lasted + ")"
	}
	return text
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
