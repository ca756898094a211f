package rebalance

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	metadatarecord "github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/topichash"
)

// event is a record batch from either the metadata log or __consumer_offsets.
type event struct {
	metadata bool
	snapshot bool
	at       int64 // write time
	first    kafka.Offset
	messages []metadatarecord.Message
	records  []groups.Record // records of __consumer_offsets-0
}

// scenario is a simulated cluster with its groups and an Explainer.
type scenario struct {
	player
	images  []*image.MetadataImage
	events  []event
	next    kafka.Offset // next offset in the metadata log
	offsets kafka.Offset // next offset in __consumer_offsets
	now     int64
	limits  Limits
}

// player feeds a scenario's batches to an Explainer.
type player struct {
	e         *Explainer
	shard     *groups.Shard
	partition *Partition
	image     *image.MetadataImage
	hashes    *topichash.Cache // shared with the Explainer, or nil
}

func newPlayer(l Limits) player {
	p := player{image: image.Empty(), shard: groups.NewShard(0, groups.Options{})}
	p.e = New(p.image, Options{ClusterID: "c", Limits: l, Stored: true})
	p.partition = p.e.Partition(recordtest.TopicID(9), p.shard, 0)
	return p
}

// play applies a batch. If hold is set, it does not call End after a batch of group records.
func (p *player) play(tb testing.TB, e *event, hold bool) {
	if !e.metadata {
		for i := range e.records {
			p.partition.Before(&e.records[i])
			p.shard.Replay(&e.records[i])
		}
		if !hold {
			p.partition.End()
		}
		return
	}
	d := delta.New(p.image)
	if e.snapshot {
		d = delta.NewSnapshot(p.image)
	}
	for i, m := range e.messages {
		require.NoError(tb, d.ReplayAt(e.first+kafka.Offset(i), m))
	}
	p.image = d.Apply(image.Provenance{Offset: e.first + kafka.Offset(len(e.messages)) - 1, Epoch: 1, AppendTime: e.at})
	if p.hashes != nil {
		p.hashes.OnMetadataUpdate(d)
	}
	p.e.OnMetadataUpdate(d)
}

// Each file under testdata covers one cause. The commands are as follows, with times in seconds:
//
//	metadata at=S [offset=N] [snapshot]  append a batch of metadata records, one per line
//	groups at=S [offset=N]               append a batch of group records, one per line
//	explain G [last]                     print a group's rebalances, oldest first
//	episodes G                           print a group's episodes
//	pauses G                             print the pauses that have ended, and their total
//	remedies G                           print the remedies
//	finish                               end the metadata log
//	limit images=N touches=N undecided=N start over with different limits
//
// A group record consists of its type, its key fields, and its value as JSON or null. "$1" is a topic ID. "$hash
// orders@8 returns" is the group hash of those topics, each in its current state or as of a metadata offset.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newScenario()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string { return s.command(t, d) })
		s.requireOrderIndependent(t, sampling.Pick(50, 5))
		s.requireLessCertain(t)
		s.requireRestarts(t, sampling.Pick(30, 3))
		s.requireExpiry(t)
	})
}

func newScenario() *scenario {
	return &scenario{player: newPlayer(DefaultLimits), limits: DefaultLimits}
}

func (s *scenario) command(t *testing.T, d *datadriven.TestData) string {
	var at float64
	if d.HasArg("at") {
		text := ""
		d.ScanArgs(t, "at", &text)
		var err error
		at, err = strconv.ParseFloat(text, 64)
		require.NoError(t, err)
		s.now = int64(at * 1000)
	}
	switch d.Cmd {
	case "metadata":
		if d.HasArg("offset") {
			var n int
			d.ScanArgs(t, "offset", &n)
			s.next = kafka.Offset(n)
		}
		s.metadata(t, d.HasArg("snapshot"), d.Input)
	case "groups":
		if d.HasArg("offset") {
			var n int
			d.ScanArgs(t, "offset", &n)
			s.offsets = kafka.Offset(n)
		}
		s.groups(t, d.Input)
	case "explain":
		return s.explain(d.CmdArgs[0].Key, d.HasArg("last"))
	case "episodes":
		return s.episodes(d.CmdArgs[0].Key)
	case "pauses":
		return s.pauses(d.CmdArgs[0].Key)
	case "remedies":
		return s.remedies(d.CmdArgs[0].Key)
	case "finish":
		s.e.Finish()
	case "limit":
		for name, limit := range map[string]*int{"images": &s.limits.Images, "touches": &s.limits.Touches, "undecided": &s.limits.Undecided} {
			d.MaybeScanArgs(t, name, limit)
		}
		s.player = newPlayer(s.limits)
	default:
		return "unknown command\n"
	}
	return ""
}

func (s *scenario) metadata(t testing.TB, snapshot bool, lines string) {
	e := event{metadata: true, snapshot: snapshot, at: s.now, first: s.next}
	for line := range strings.Lines(lines) {
		m, err := delta.ParseRecord(strings.TrimSpace(expandIDs(line)))
		require.NoError(t, err, line)
		e.messages = append(e.messages, m)
	}
	s.next += kafka.Offset(len(e.messages))
	s.events = append(s.events, e)
	s.play(t, &e, false)
	s.images = append(s.images, s.image)
}

func (s *scenario) groups(t testing.TB, lines string) {
	e := event{at: s.now}
	for line := range strings.Lines(lines) {
		r := groups.Record{Offset: s.offsets, Timestamp: s.now, ProducerID: -1}
		r.Key, r.Value = recordtest.Parse(t, s.expandHashes(t, line))
		e.records = append(e.records, r)
		s.offsets++
	}
	s.events = append(s.events, e)
	s.play(t, &e, false)
}

var (
	idPattern   = regexp.MustCompile(`"\$(\d+)"`)
	hashPattern = regexp.MustCompile(`"\$hash([^"]*)"`)
)

func expandIDs(line string) string {
	return idPattern.ReplaceAllStringFunc(line, func(short string) string {
		n, _ := strconv.Atoi(strings.Trim(short, `"$`)) // the pattern matches only digits
		return strconv.Quote(recordtest.TopicID(n).String())
	})
}

// expandHashes replaces each "$hash ..." with the group hash of the topics, each taken from the newest image or from
// the image at the given offset.
func (s *scenario) expandHashes(t testing.TB, line string) string {
	return hashPattern.ReplaceAllStringFunc(line, func(text string) string {
		var named []topichash.NamedHash
		for word := range strings.FieldsSeq(hashPattern.FindStringSubmatch(text)[1]) {
			name, at, old := strings.Cut(word, "@")
			m := s.image
			if old {
				n, err := strconv.Atoi(at)
				require.NoError(t, err)
				i := slices.IndexFunc(s.images, func(m *image.MetadataImage) bool {
					return m.Provenance().Offset >= kafka.Offset(n)
				})
				m = s.images[i]
			}
			if hash, ok := topichash.NewCache(topichash.Kafka, m).Hash(topichash.Kafka, name); ok {
				named = append(named, topichash.NamedHash{Name: name, Hash: hash})
			}
		}
		return strconv.FormatInt(topichash.NewHasher().Group(topichash.Kafka, named), 10)
	})
}

// explain formats a group's rebalances.
func (p *player) explain(group string, last bool) string {
	list := p.e.Group(group)
	slices.Reverse(list)
	if last && len(list) > 0 {
		list = list[len(list)-1:]
	}
	var b strings.Builder
	for _, r := range list {
		write(&b, r)
	}
	if b.Len() == 0 {
		return "no rebalance\n"
	}
	return b.String()
}

func (p *player) episodes(group string) string {
	var b strings.Builder
	for _, e := range slices.Backward(Episodes(p.e.Group(group))) {
		fmt.Fprintf(&b, "epochs %d to %d: %d restarted, %d joined, %d left, empty for %s\n  %s: %s\n",
			e.Rebalances[0].Epoch, e.Rebalances[len(e.Rebalances)-1].Epoch, e.Restarted, e.Joined, e.Left, seconds(e.Idle), e.Confidence, e.Why)
		if e.Replaced > 0 {
			fmt.Fprintf(&b, "  %d replaced\n", e.Replaced)
		}
		if e.Advice != "" {
			fmt.Fprintf(&b, "  do: %s\n", e.Advice)
		}
	}
	return b.String()
}

func (p *player) pauses(group string) string {
	list := p.e.Group(group)
	slices.Reverse(list)
	var b strings.Builder
	c := CostOf(PausesOf(list...))
	fmt.Fprintf(&b, "%d for up to %s, at most %s, %s in sum\n", c.Partitions, seconds(c.Longest), seconds(c.AtMost), seconds(c.Total))
	writePauses(&b, PausesOf(list...))
	return b.String()
}

func (p *player) remedies(group string) string {
	var b strings.Builder
	for _, r := range Remedies(p.shard.Freeze(group), p.e.Group(group), 45_000) {
		fmt.Fprintf(&b, "%s %s, %s in sum\n  %s\n  do: %s\n", r.Confidence, r.Kind, seconds(r.Cost.Total), r.Evidence, r.Do)
	}
	return cmp.Or(b.String(), "none\n")
}

func write(b *strings.Builder, r *Rebalance) {
	fmt.Fprintf(b, "%s epoch %d after %d at %s, offset %d: ", r.Type, r.Epoch, r.PreviousEpoch, clock(r.StartedAt), r.ID.Offset)
	switch {
	case r.SupersededBy > 0:
		fmt.Fprintf(b, "superseded by %d", r.SupersededBy)
	case r.Open() && r.TargetAt == 0:
		b.WriteString("open, no target assignment")
	case r.Open():
		b.WriteString("open")
	default:
		fmt.Fprintf(b, "took %s, %d moved", seconds(r.CompletedAt-r.StartedAt), r.Moved)
	}
	if r.TargetAt > r.StartedAt {
		fmt.Fprintf(b, ", target at %s", clock(r.TargetAt))
	}
	if r.Continues > 0 {
		fmt.Fprintf(b, ", continues %d", r.Continues)
	}
	if r.Unfinished {
		b.WriteString(", another step will follow")
	}
	b.WriteByte('\n')
	if !r.Settled {
		b.WriteString("  not settled\n")
	}
	for i := range r.Causes {
		writeCause(b, &r.Causes[i])
	}
	if r.MoreCauses > 0 {
		fmt.Fprintf(b, "  and %d more\n", r.MoreCauses)
	}
	if h := r.Hash; h != nil && r.Settled {
		fmt.Fprintf(b, "  hash %s: %s %s\n", hashChange(h), h.Verdict, h.Reason)
	}
	for i := range r.Members {
		writeMember(b, r, &r.Members[i])
	}
	writePauses(b, r.Pauses)
}

func writePauses(b *strings.Builder, list []Pause) {
	for _, p := range list {
		fmt.Fprintf(b, "  unread %s from %s", assignment(p.Partitions), clock(p.From))
		if p.Earliest != p.From {
			fmt.Fprintf(b, " (or %s)", clock(p.Earliest))
		}
		if p.Until > 0 {
			fmt.Fprintf(b, " to %s", clock(p.Until))
		}
		fmt.Fprintf(b, ": %s in epoch %d\n", strings.TrimSpace(p.Member+" "+string(p.Reason)), p.Epoch)
	}
}

// hashChange describes a hash change without the hash values, which other tests check.
func hashChange(h *Hash) string {
	s := "first"
	if h.HadBefore {
		s = "changed"
		if h.Before == h.After {
			s = "unchanged"
		}
	}
	if h.Verdict != topichash.None && h.Computed != h.After {
		s += ", other than computed"
	}
	return s
}

func clock(ms int64) string { return strconv.FormatFloat(float64(ms)/1000, 'f', -1, 64) }

func writeCause(b *strings.Builder, c *Cause) {
	fmt.Fprintf(b, "  %s %s", c.Confidence, c.Kind)
	if c.Field != "" {
		fmt.Fprintf(b, " %s of %s", c.Field, c.Topic)
	}
	if c.Partition >= 0 {
		fmt.Fprintf(b, " partition %d", c.Partition)
	}
	if len(c.Before)+len(c.After) > 0 {
		fmt.Fprintf(b, " %v -> %v", c.Before, c.After)
	}
	fmt.Fprintf(b, "\n    %s\n", c.Summary)
	if c.Reason != "" {
		fmt.Fprintf(b, "    because %s\n", c.Reason)
	}
	if c.Advice != "" {
		fmt.Fprintf(b, "    do: %s\n", c.Advice)
	}
	writeEvidence(b, c.Evidence)
	if c.Trigger != nil {
		fmt.Fprintf(b, "    triggered by %s: %s\n", c.Trigger.Kind, c.Trigger.Summary)
		writeEvidence(b, c.Trigger.Evidence)
	}
}

func writeEvidence(b *strings.Builder, list []Evidence) {
	for _, e := range list {
		fmt.Fprintf(b, "      %s %d at %s %s", e.Log, e.Offset, clock(e.Timestamp), e.Record)
		if e.Detail != "" {
			fmt.Fprintf(b, ", %s", e.Detail)
		}
		b.WriteByte('\n')
	}
}

func writeMember(b *strings.Builder, r *Rebalance, m *Member) {
	fmt.Fprintf(b, "  %s %s", m.MemberID, assignment(m.Before))
	switch {
	case m.Left:
		b.WriteString(" -> gone")
	case r.TargetAt > 0:
		fmt.Fprintf(b, " -> %s", assignment(m.After))
	}
	if m.ReconciledAt > 0 {
		fmt.Fprintf(b, " after %s", seconds(m.ReconciledAt-r.StartedAt))
	}
	for _, w := range m.WaitedFor {
		fmt.Fprintf(b, ", waited for %s to release %s", w.MemberID, assignment(w.Partitions))
	}
	b.WriteByte('\n')
}

func assignment(list []groups.TopicPartitions) string {
	if len(list) == 0 {
		return "nothing"
	}
	var words []string
	for i := range list {
		name := list[i].Topic
		if name == "" {
			_, n := list[i].TopicID.Halves()
			name = fmt.Sprintf("$%d", n)
		}
		words = append(words, fmt.Sprintf("%s%v", name, list[i].Partitions))
	}
	return strings.Join(words, " ")
}

// everything formats the rebalances of all groups.
func (p *player) everything() string {
	var b strings.Builder
	for _, group := range slices.Sorted(maps.Keys(p.e.groups)) {
		fmt.Fprintf(&b, "group %s\n%s", group, p.explain(group, false))
	}
	return b.String()
}

// seconds formats a duration in milliseconds as seconds, without rounding.
func seconds(ms int64) string { return strconv.FormatFloat(float64(ms)/1000, 'f', -1, 64) + " s" }
