package answer

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Topics is the output of `topics`.
type Topics struct {
	Topics []api.Topic `json:"topics"`
	Scope
	// Scheme selects the hashes in the text: only Kafka's, or also the one that KIP-1101 specifies.
	Scheme topichash.Scheme `json:"-"`
	// ShowsHash keeps the hash in a table that has the traffic, even without -o wide.
	ShowsHash bool `json:"-"`
}

// Table prints one row per topic. It has the hashes instead of the traffic if the source is files.
func (a *Topics) Table(t *display.Text, topics iter.Seq[api.Topic]) {
	var rows [][]string
	var notes topicNotes
	showsTraffic := false
	for topic := range topics {
		if rows == nil {
			showsTraffic = topic.Traffic != nil
			rows = append(rows, bold(t, a.head(t, showsTraffic)))
		}
		rows = append(rows, a.row(t, &topic, showsTraffic))
		notes.add(&topic)
	}
	if rows == nil {
		t.Printf("%s\n", a.none("topics", " are known"))
		return
	}
	t.Table("", rows)
	notes.print(t)
}

func (a *Topics) head(t *display.Text, showsTraffic bool) []string {
	head := []string{"TOPIC", "PARTITIONS"}
	if showsTraffic {
		head = append(head, "RATE", "LAST WRITE", "SIZE")
	}
	if a.hasHashColumns(t, showsTraffic) {
		head = append(head, a.hashHead()...)
	}
	head = append(head, "GROUPS")
	if t.Wide {
		head = append(head, "LAST CHANGE", "ID")
	}
	return head
}

func (a *Topics) hasHashColumns(t *display.Text, showsTraffic bool) bool {
	return t.Wide || a.ShowsHash || !showsTraffic
}

func (a *Topics) hashHead() []string {
	if a.Scheme == topichash.KIP {
		return []string{"HASH", "KIP HASH"}
	}
	return []string{"HASH"}
}

func (a *Topics) hashes(h *api.TopicHash) []string {
	if a.Scheme == topichash.KIP {
		return []string{number(h.Kafka), number(h.KIP)}
	}
	return []string{number(h.Kafka)}
}

func (a *Topics) row(t *display.Text, topic *api.Topic, showsTraffic bool) []string {
	row := []string{humanize.Name(topic.Name), strconv.Itoa(len(topic.Partitions))}
	if showsTraffic {
		row = append(row, writeRateText(topic.Traffic), lastWriteText(t, topic), topicSizeText(topic.Size))
	}
	if a.hasHashColumns(t, showsTraffic) {
		row = append(row, a.hashes(&topic.Hash)...)
	}
	switch groups := slices.Concat(topic.Groups, topic.OffsetsOnlyGroups); {
	case t.Wide:
		return append(row, groupsText(topic), changedAt(t, topic.ChangedAt), topic.TopicID.String())
	case showsTraffic && len(groups) > 1:
		return append(row, fmt.Sprintf("%s +%d", humanize.Name(groups[0]), len(groups)-1))
	case showsTraffic:
		return append(row, orDash(names(groups)))
	default:
		return append(row, strconv.Itoa(len(groups)))
	}
}

// groupsText lists the groups that subscribe to a topic, and then the groups that only have offsets in it.
func groupsText(topic *api.Topic) string {
	var parts []string
	if len(topic.Groups) > 0 {
		parts = append(parts, names(topic.Groups))
	}
	if len(topic.OffsetsOnlyGroups) > 0 {
		parts = append(parts, "with offsets only: "+names(topic.OffsetsOnlyGroups))
	}
	return orDash(strings.Join(parts, "; "))
}

func changedAt(t *display.Text, c *api.ChangedAt) string {
	switch {
	case c == nil:
		return "-"
	case c.Timestamp == nil:
		return "offset " + number(c.Offset)
	case isPolled(c.Offset):
		return t.Format(int64(*c.Timestamp)) + ", polled"
	}
	return fmt.Sprintf("%s, offset %s", t.Format(int64(*c.Timestamp)), number(c.Offset))
}

// Details prints each topic's traffic, producers, hash, groups and partitions.
func (a *Topics) Details(t *display.Text) {
	for i := range a.Topics {
		a.details(t, &a.Topics[i])
	}
}

func (a *Topics) details(t *display.Text, topic *api.Topic) {
	t.Printf("%s   %s   id %s\n\n", t.Bold(humanize.Name(topic.Name)), humanize.Count(len(topic.Partitions), "partition"),
		topic.TopicID)
	rows := slices.Concat(trafficRows(t, topic), settingRows(topic.Settings), producerRows(t, topic.Producers), [][]string{{"hash", a.hashes(&topic.Hash)[0]}})
	if a.Scheme == topichash.KIP {
		rows = append(rows, []string{"KIP hash", number(topic.Hash.KIP)})
	}
	if topic.Hash.Since != nil {
		rows = append(rows, []string{"since", hashSinceText(t, topic.Hash.Since)})
	}
	rows = append(rows, []string{"groups", groupsText(topic)})
	if topic.ChangedAt != nil {
		rows = append(rows, []string{"changed", offsetText(t, topic.ChangedAt.Offset, topic.ChangedAt.Timestamp)})
	}
	t.Fit("", rows)
	t.Printf("\n")
	t.Table("", partitionRows(t, topic))
	var notes topicNotes
	notes.add(topic)
	notes.addProducers(topic.Producers)
	notes.print(t)
}

func partitionRows(t *display.Text, topic *api.Topic) [][]string {
	head := []string{"PARTITION", "RACKS", "LEADER", "REPLICAS", "ISR"}
	if t.Wide {
		head = append(head, "ELR", "LEADER EPOCH")
	}
	rows := [][]string{bold(t, append(head, ""))}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		row := []string{strconv.Itoa(int(p.Partition)), orDash(names(p.Racks)), broker(p.Leader), nodes(p.Replicas),
			orDash(nodes(p.Isr))}
		if p.Leader == nil {
			row[2] = t.Red("none")
		}
		if len(p.Isr) == 0 && len(p.Elr) > 0 { // starting one of these brokers recovers the partition
			row[4] = t.Red("none, ELR " + nodes(p.Elr))
		}
		if t.Wide {
			row = append(row, orDash(nodes(p.Elr)), strconv.Itoa(int(p.LeaderEpoch)))
		}
		rows = append(rows, append(row, reassignment(p)))
	}
	return rows
}

func reassignment(p *api.Partition) string {
	if len(p.Adding) == 0 && len(p.Removing) == 0 {
		return ""
	}
	return fmt.Sprintf("reassigning: adding %s, removing %s", orDash(nodes(p.Adding)), orDash(nodes(p.Removing)))
}
