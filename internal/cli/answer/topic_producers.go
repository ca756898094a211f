package answer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// producerRows omits what is unknown, which the notes explain. p may be nil.
func producerRows(t *display.Text, p *api.TopicProducers) (rows [][]string) {
	if p == nil {
		return nil
	}
	if p.ACLs != "unknown" {
		rows = append(rows, []string{"may write", writersText(t, p)})
	}
	s := p.Sample
	if s == nil || s.Batches == 0 {
		return rows
	}
	rows = append(rows, []string{"producers", producerIDsText(s)})
	if len(s.TransactionalProducerIDs) > 0 {
		rows = append(rows, []string{"transactional", transactionalText(t, p)})
	}
	batches := int64(s.Batches)
	size := humanize.Size(s.Bytes/batches) + " and " + humanize.Count((s.Messages+batches/2)/batches, "message") + " on average"
	return append(rows, []string{"batches", size}, []string{"compression", compressionText(s)}, []string{"based on", sampleText(t, s)})
}

// someNames lists all names with -o wide, and otherwise the first few.
func someNames(t *display.Text, all []string) string {
	const maxNames = 3
	if t.Wide {
		return names(all)
	}
	return strings.Join(humanize.Limit(humanize.Names(all), maxNames), ", ")
}

func writersText(t *display.Text, p *api.TopicProducers) string {
	switch {
	case p.ACLs == "none":
		return "the topic has no ACLs"
	case len(p.Principals) == 0:
		return "no ACL allows writes; super users need none"
	case len(p.DeniedPrincipals) > 0:
		return someNames(t, p.Principals) + ", except " + someNames(t, p.DeniedPrincipals)
	}
	return someNames(t, p.Principals) + ", and super users"
}

func producerIDsText(s *api.BatchSample) string {
	if len(s.ProducerIDs) == 0 {
		return "not idempotent, so they cannot be counted"
	}
	text := "at least " + humanize.Count(len(s.ProducerIDs), "producer ID")
	if s.WithoutIdempotence > 0 {
		text += ", and writes without idempotence"
	}
	return text
}

func transactionalText(t *display.Text, p *api.TopicProducers) string {
	unnamed := len(p.Sample.TransactionalProducerIDs) - len(p.TransactionalIDs)
	switch {
	case len(p.TransactionalIDs) == 0:
		return humanize.Count(unnamed, "producer ID")
	case unnamed > 0:
		return someNames(t, p.TransactionalIDs) + ", and " + humanize.Count(unnamed, "other producer ID")
	}
	return someNames(t, p.TransactionalIDs)
}

func compressionText(s *api.BatchSample) string {
	codecs := slices.Sorted(maps.Keys(s.Compression))
	if len(codecs) == 1 {
		return humanize.Name(codecs[0])
	}
	for i, codec := range codecs {
		codecs[i] = fmt.Sprintf("%s (%s)", humanize.Name(codec), humanize.Plural(s.Compression[codec], "batch", "batches"))
	}
	return strings.Join(codecs, ", ")
}

// sampleText dates the sample, because an idle topic's producers may have stopped long ago.
func sampleText(t *display.Text, s *api.BatchSample) string {
	text := humanize.Plural(s.Batches, "batch", "batches") + " in " + humanize.Count(s.Partitions, "partition")
	if s.Oldest == nil || s.Newest == nil {
		return text
	}
	return text + ", dated " + t.Format(int64(*s.Oldest)) + " to " + t.Format(int64(*s.Newest))
}

func (n *topicNotes) addProducers(p *api.TopicProducers) {
	if p == nil || p.Sample == nil {
		return
	}
	s := p.Sample
	if s.Batches > 0 {
		n.note("Kafka does not record a producer's client ID, principal, address or acks.")
	}
	if len(p.TransactionalIDs) < len(s.TransactionalProducerIDs) {
		n.note("Some transactional IDs are unknown. kraftside may lack DESCRIBE on them.")
	}
	if s.Problem != "" {
		n.note("Unknown or partial producers: " + humanize.Escape(s.Problem) + ".")
	}
}
