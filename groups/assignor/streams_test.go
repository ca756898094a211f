package assignor

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// streamsVector is an assignment that Kafka's own classes computed for a streams group. StreamsStory in test/harness/jvm
// documents the fields.
type streamsVector struct {
	Case          string
	Standby       int
	Topics        map[string]int32
	Subtopologies []streamsVectorPart
	Members       []streamsVectorMember
}

type streamsVectorMember struct{ id, process, active, standby, getsActive, getsStandby string }

func (m *streamsVectorMember) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&m.id, &m.process, &m.active, &m.standby, &m.getsActive, &m.getsStandby})
}

type streamsVectorPart struct {
	sink     string
	stateful bool
}

func (p *streamsVectorPart) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&p.sink, &p.stateful})
}

func (v *streamsVector) find(name string) (kafka.TopicID, int32) {
	return kafka.TopicID{}, v.Topics[name]
}

func (v *streamsVector) group(t *testing.T) *groups.Group {
	g := &groups.Group{ID: v.Case, Type: groups.Streams, Streams: &groups.StreamsGroup{
		AssignmentConfigs: []groups.KeyValue{{Key: "num.standby.replicas", Value: strconv.Itoa(v.Standby)}},
		Topology:          &groups.Topology{},
	}}
	for i, p := range v.Subtopologies {
		s := groups.Subtopology{ID: strconv.Itoa(i), Sources: []string{fmt.Sprintf("s%d", i)}}
		if r := fmt.Sprintf("r%d", i); slices.ContainsFunc(v.Subtopologies, func(o streamsVectorPart) bool { return o.sink == r }) {
			s.RepartitionSources = []groups.InternalTopic{{Name: r}}
		}
		if p.sink != "" {
			s.RepartitionSinks = []string{p.sink}
		}
		if p.stateful {
			s.Changelogs = []groups.InternalTopic{{Name: fmt.Sprintf("c%d", i)}}
		}
		g.Streams.Topology.Subtopologies = append(g.Streams.Topology.Subtopologies, s)
	}
	for _, m := range v.Members {
		g.Members = append(g.Members, &groups.Member{ID: m.id, Streams: &groups.StreamsMember{
			ProcessID: m.process, Assigned: groups.Tasks{Active: tasks(t, m.active), Standby: tasks(t, m.standby)},
		}})
	}
	return g
}

// tasks parses a task list such as "0:0-5,7 2:1".
func tasks(t *testing.T, text string) (out []groups.TaskIDs) {
	for word := range strings.FieldsSeq(text) {
		id, partitions, _ := strings.Cut(word, ":")
		out = append(out, groups.TaskIDs{Subtopology: id, Partitions: numbers(t, partitions)})
	}
	return out
}

// Streams assignments that are reported as exact must match Kafka's. Inexact assignments also match, except in two
// groups whose process order cannot be determined from the records.
func TestStreamsVectors(t *testing.T) {
	exact, others, vectors := 0, 0, readVectors[streamsVector](t, "testdata/streams.jsonl.gz")
	for _, v := range vectors {
		got, err := New(v.find).Assign(v.group(t))
		require.NoError(t, err)
		want := Assignment{Exact: got.Exact}
		for _, m := range v.Members {
			want.Tasks = append(want.Tasks, groups.Tasks{Active: tasks(t, m.getsActive), Standby: tasks(t, m.getsStandby)})
		}
		switch {
		case got.Exact:
			exact++
			require.Equal(t, want, got, v.Case)
		case !assert.ObjectsAreEqual(want, got):
			others++
		}
	}
	require.Equal(t, []int{360, 144, 2}, []int{len(vectors), exact, others})
}

// If a source topic grows beyond the partition count of its changelog topic, the group loses all tasks.
func TestStreamsMoves(t *testing.T) {
	v := streamsVector{
		Topics: map[string]int32{"s0": 2, "c0": 2}, Subtopologies: []streamsVectorPart{{stateful: true}},
		Members: []streamsVectorMember{{id: "a", process: "p", active: "0:0-1"}, {id: "b", process: "q"}},
	}
	g := v.group(t)
	a, b := g.Members[0], g.Members[1]
	next, err := New(v.find).Assign(g)
	require.NoError(t, err)
	require.Equal(t, []Move{{Subtopology: "0", Partition: 1, From: a, To: b}}, next.Moves(g))
	require.False(t, next.Exact, "b may have the state of the other task")

	v.Topics["s0"] = 3
	next, err = New(v.find).Assign(g)
	require.NoError(t, err)
	require.Equal(t, []Move{{Subtopology: "0", Partition: 0, From: a}, {Subtopology: "0", Partition: 1, From: a}}, next.Moves(g))
}
