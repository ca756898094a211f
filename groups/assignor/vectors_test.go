package assignor

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// vector is an assignment that Kafka's own classes computed for a group. AssignorVectors in test/harness/jvm generates the
// vectors, and AssignorStory documents the fields.
type vector struct {
	Case    string
	Topics  []vectorTopic
	Members []struct {
		ID, Instance, Rack string
		Regex              bool
		Topics, Had, Gets  string
	}
}

type vectorTopic struct {
	name       string
	id         kafka.TopicID
	partitions int32
}

func (t *vectorTopic) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&t.name, &t.id, &t.partitions})
}

func readVectors[V any](t *testing.T, file string) (out []V) {
	f, err := os.Open(file)
	require.NoError(t, err)
	defer f.Close()
	text, err := gzip.NewReader(f)
	require.NoError(t, err)
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var v V
		require.NoError(t, json.Unmarshal(lines.Bytes(), &v))
		out = append(out, v)
	}
	require.NoError(t, lines.Err())
	return out
}

func (v *vector) group(t *testing.T, kind groups.Type) *groups.Group {
	g := &groups.Group{ID: v.Case, Type: kind}
	g.Assignor, _, _ = strings.Cut(v.Case, " ")
	for _, m := range v.Members {
		member := &groups.Member{ID: m.ID, InstanceID: m.Instance, RackID: m.Rack}
		if kind == groups.Classic {
			member.Assigned = v.partitions(t, m.Had, kind)
		} else {
			member.Target = v.partitions(t, m.Had, kind)
		}
		names := v.names(t, m.Topics)
		if m.Regex && kind == groups.Consumer {
			member.SubscribedRegex = ".*"
			g.Regexes = []*groups.Regex{{Expression: ".*", Topics: names}}
		} else {
			member.SubscribedTopics = names
		}
		g.Members = append(g.Members, member)
	}
	return g
}

func (v *vector) find(name string) (kafka.TopicID, int32) {
	for _, t := range v.Topics {
		if t.name == name && t.partitions > 0 {
			return t.id, t.partitions
		}
	}
	return kafka.TopicID{}, 0
}

// racks returns the same replica racks as ClassicAssignors in test/harness/jvm.
func racks(topic string, partition int32) []string {
	all := []string{"a", "b", "c"}
	if topic[len(topic)-1]%2 == 0 {
		return all
	}
	return []string{all[partition%3], all[(partition+1)%3]}
}

// names converts topic indexes such as "0,3-5" to names, sorted as in groups.Member.
func (v *vector) names(t *testing.T, topics string) (names []string) {
	for _, i := range numbers(t, topics) {
		names = append(names, v.Topics[i].name)
	}
	slices.Sort(names)
	return names
}

// partitions parses an assignment such as "0:0-5,7 2:1", sorted by topic as in groups.Member.
func (v *vector) partitions(t *testing.T, text string, kind groups.Type) (out []groups.TopicPartitions) {
	for word := range strings.FieldsSeq(text) {
		topic, partitions, _ := strings.Cut(word, ":")
		p := groups.TopicPartitions{Partitions: numbers(t, partitions)}
		if of := v.Topics[numbers(t, topic)[0]]; kind == groups.Classic {
			p.Topic = of.name
		} else {
			p.TopicID = of.id
		}
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b groups.TopicPartitions) int { return compareToKey(a, keyOf(&b)) })
	return out
}

// numbers parses a list of ranges such as "0-5,7".
func numbers(t *testing.T, text string) (out []int32) {
	for part := range strings.SplitSeq(text, ",") {
		if part == "" {
			continue
		}
		from, to, ok := strings.Cut(part, "-")
		if !ok {
			to = from
		}
		first, err := strconv.Atoi(from)
		require.NoError(t, err)
		last, err := strconv.Atoi(to)
		require.NoError(t, err)
		for i := first; i <= last; i++ {
			out = append(out, int32(i))
		}
	}
	return out
}

func (v *vector) gets(t *testing.T, kind groups.Type) (out [][]groups.TopicPartitions) {
	for _, m := range v.Members {
		out = append(out, v.partitions(t, m.Gets, kind))
	}
	return out
}
