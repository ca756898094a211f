package answer

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// hasSidecars reports whether the status comes from sidecars, and not from files or a one-shot query.
func (a *Status) hasSidecars() bool { return a.Committed == nil && !a.OneShot }

// isImpaired reports whether the status is incomplete, or any sidecar is not ready.
func (a *Status) isImpaired() bool {
	return a.Lacking() != nil || len(a.Reasons) > 0 || slices.ContainsFunc(a.Peers, func(p api.PeerStatus) bool { return !p.Ready })
}

// all reports whether the queried sidecar serves every group.
func (a *Status) all() bool { return a.Groups.Scope == string(pipeline.All) }

func (a *Status) instancesLabel() string {
	if a.all() {
		return "instance"
	}
	return "sidecars"
}

func (a *Status) answering(t *display.Text) string {
	version := ""
	if a.oneVersion() {
		version = ", version " + humanize.Name(a.Version)
	}
	if a.all() {
		return "serves all groups" + version
	}
	if a.unread() {
		return "peers are not known yet" + version
	}
	answering := 1 + len(a.Peers)
	text := fmt.Sprintf("%d of %d responding", answering, max(a.Kafka.Brokers, answering))
	if len(a.Missing) > 0 {
		text = t.Yellow(text)
	}
	return text + version
}

// oneVersion reports whether all sidecars run the same kraftside version, which is the case except during an upgrade.
func (a *Status) oneVersion() bool {
	return !slices.ContainsFunc(a.Peers, func(p api.PeerStatus) bool { return p.Version != a.Version })
}

// logRows returns the table rows that describe the queried sidecar's store, and how far the sidecar has read the
// metadata log and __consumer_offsets.
func (a *Status) logRows(t *display.Text) [][]string {
	m := &a.Metadata
	if a.Committed != nil {
		line := "offset " + number(m.Offset)
		if m.WrittenAt != nil {
			line += ", written at " + t.Second(int64(*m.WrittenAt))
		}
		line += "; the last records may not be committed"
		return [][]string{{"metadata log", line}, {"offsets topic", humanize.Count(len(a.Groups.Partitions), "partition")}}
	}
	line := "offset " + number(m.Offset)
	if m.HighWatermark != nil {
		line += fmt.Sprintf(" of %d", *m.HighWatermark-1)
	}
	if m.SilentSince != nil {
		line += ", no updates since " + t.Second(int64(*m.SilentSince))
	} else {
		line += ", " + lagText(m.LagMs)
	}
	if m.Source != nil {
		line += ", from " + humanize.Name(*m.Source)
	}
	if m.Leader != nil {
		line += fmt.Sprintf(", active controller %d", *m.Leader)
	}
	if m.BrokerAppliedOffset != nil {
		line += fmt.Sprintf(", the local broker has applied offset %d", *m.BrokerAppliedOffset)
	}
	if a.borrowed() {
		line += fmt.Sprintf("; cluster health is from the sidecar of broker %d", *a.MetadataFrom)
	}
	rows := [][]string{{"metadata log", line}, {"offsets topic", a.groupsTail(t)}}
	if m.Polled != nil {
		rows[0] = []string{"metadata", "polled at " + t.Second(int64(m.Polled.Until))}
	}
	if a.Access != nil && a.Access.Level == "polling" {
		rows = rows[:1]
	}
	if s := m.Snapshot; s != nil {
		rows = append(rows, []string{"", t.Yellow(fmt.Sprintf("snapshot %s: %s of %s downloaded", humanize.Name(s.ID),
			humanize.Size(s.Bytes), humanize.Size(s.Size)))})
	}
	if a.OneShot {
		return rows
	}
	return append(rows, []string{"store", storeText(t, a.Store)})
}

func lagText(ms *int64) string {
	switch {
	case ms == nil:
		return "lag unknown"
	case *ms == 0:
		return "no lag"
	}
	return humanize.Millis(*ms) + " behind"
}

func (a *Status) groupsTail(t *display.Text) string {
	answers, loading, behind, unknown := 0, []api.Loading{}, kafka.Offset(0), false
	for _, p := range a.Groups.Partitions {
		if p.Role == api.RoleAnswers {
			answers++
		}
		switch {
		case p.Loading && (p.Problem == nil || *percent(&p) > 0): // a partition that fails before any progress is not loading
			loading = append(loading, api.Loading{Percent: *cmp.Or(a.Groups.LoadedPercent, percent(&p)), RemainingMs: p.RemainingMs})
		case p.EndOffset == nil || p.Problem != nil:
			unknown = true
		case p.Offset == nil:
			behind += *p.EndOffset
		default:
			behind += max(0, *p.EndOffset-1-*p.Offset)
		}
	}
	if len(a.Groups.Partitions) == 0 && slices.ContainsFunc(a.NotCurrent, a.aboutOwnOffsets) {
		return "not known"
	}
	text := humanize.Count(len(a.Groups.Partitions), "partition")
	if answers < len(a.Groups.Partitions) {
		text += fmt.Sprintf(" followed, %d served", answers)
	}
	switch {
	case len(loading) > 0:
		text += ", " + t.Yellow(loadingText(loading))
	case unknown || a.borrowed() || slices.ContainsFunc(a.NotCurrent, a.aboutOwnOffsets):
		text += ", lag unknown"
	case behind > 0:
		text += ", " + humanize.Plural(int(behind), "record behind", "records behind")
	case len(a.Groups.Partitions) > 0:
		text += ", no lag"
	}
	return text
}

// aboutOwnOffsets reports whether n means that the queried sidecar's own view of __consumer_offsets is not current. If
// the sidecar reads that topic from a log directory, problems with the metadata log count as well, because the
// directory shows no sign of trouble when the cluster is down.
func (a *Status) aboutOwnOffsets(n api.NotCurrent) bool {
	fromDisk := a.Groups.Source != nil && *a.Groups.Source == "dir"
	return slices.Contains(a.Reasons, n.Reason) && (n.Log == api.LogOffsets || fromDisk)
}

func percent(p *api.OffsetsPartition) *int {
	if p.Percent == nil {
		return new(int)
	}
	return p.Percent
}

func storeText(t *display.Text, s *api.StoreStatus) string {
	switch {
	case s == nil:
		return "none: history is lost on restart"
	case !s.Persisting:
		return t.Red("not persisting: " + humanize.Escape(deref(s.Reason)))
	}
	return fmt.Sprintf("%s, format %d", humanize.Size(s.Bytes), s.Format)
}

func deref(s *string) string {
	if s == nil {
		return "reason unknown"
	}
	return *s
}

// sidecars returns a table with one row per sidecar.
func (a *Status) sidecars(t *display.Text) [][]string {
	own := a.Peer(kafka.NoNode, "")
	domain := ""
	if !t.Wide {
		domain = commonDomain(a.Peers)
	}
	rows := [][]string{
		bold(t, []string{"SIDECAR", "HOST", "READY", "METADATA", "LAG", "PARTITIONS", "GROUPS", "VERSION"}),
		peerRow(t, broker(a.NodeID)+" (self)", &own, domain),
	}
	if a.NodeID == nil {
		rows[1][0] = "(self)"
	}
	for i := range a.Peers {
		p := &a.Peers[i]
		name := broker(&p.Broker)
		if p.Broker == kafka.NoNode {
			name = "-"
		}
		rows = append(rows, peerRow(t, name, p, domain))
	}
	if a.oneVersion() { // the version is printed above
		for i := range rows {
			rows[i] = rows[i][:len(rows[i])-1]
		}
	}
	return rows
}

// commonDomain returns the domain suffix that all of the peers' host names share. In Kubernetes, that suffix is long.
// It returns "" unless there are several host names.
func commonDomain(peers []api.PeerStatus) string {
	if len(peers) < 2 || slices.ContainsFunc(peers, func(p api.PeerStatus) bool { return net.ParseIP(p.Host) != nil }) {
		return ""
	}
	for host := peers[0].Host; ; {
		_, domain, deeper := strings.Cut(host, ".")
		if !deeper {
			return ""
		}
		if !slices.ContainsFunc(peers, func(p api.PeerStatus) bool { return !strings.HasSuffix(p.Host, "."+domain) }) {
			return "." + domain
		}
		host = domain
	}
}

// peerRow returns the table row for a sidecar, with the domain suffix removed from its host name.
func peerRow(t *display.Text, name string, p *api.PeerStatus, domain string) []string {
	ready := "yes"
	if !p.Ready {
		ready = t.Yellow("no")
	}
	answers := strconv.Itoa(len(p.Answers))
	if len(p.Loading) > 0 {
		answers += ", " + t.Yellow(strconv.Itoa(len(p.Loading))+" loading")
	}
	lag := "-"
	if p.LagMs != nil {
		lag = humanize.Millis(*p.LagMs)
	}
	host := "-"
	if p.Host != "" {
		host = humanize.Name(strings.TrimSuffix(p.Host, domain))
	}
	groups := strconv.Itoa(p.Counts.Groups)
	if !p.Ready && len(p.Answers) == 0 && p.Counts.Groups == 0 {
		answers, groups = "-", "-"
	}
	metadata := number(p.MetadataOffset)
	if isPolled(p.MetadataOffset) {
		metadata = "polled"
	}
	return []string{name, host, ready, metadata, lag, answers, groups, humanize.Name(p.Version)}
}

// reasons prints why any sidecars are not ready, and how to fix that.
func (a *Status) reasons(t *display.Text) {
	a.reasonsOf(t, "", slices.Concat(a.Reasons, a.Warnings))
	for i := range a.Peers {
		p := &a.Peers[i]
		who := broker(&p.Broker)
		if p.Broker == kafka.NoNode {
			who = humanize.Name(p.Host)
		}
		a.reasonsOf(t, who+": ", slices.Concat(p.Reasons, p.Warnings))
	}
	for i := range a.Missing {
		if m := &a.Missing[i]; m.Covered {
			a.reasonsOf(t, "", []api.Reason{{
				What: missingText(m), Do: "no groups are missing, because this broker is not a group coordinator",
			}})
		}
	}
}

func (a *Status) reasonsOf(t *display.Text, who string, reasons []api.Reason) {
	warned := shownReasons(t, distinctReasons(a.scope().NotCurrent))
	for _, r := range reasons {
		if slices.Contains(warned, r) {
			continue
		}
		paragraph(t)
		t.Sentence("", who+t.Yellow(humanize.Escape(r.What)), 0)
		t.Sentence("  ", humanize.Escape(r.Do), 2)
	}
}
