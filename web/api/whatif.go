package api

import (
	"slices"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/whatif"
)

// Whatif is the answer of /v1/whatif: of Prediction values, or of their encoded
// form.
type Whatif[P any] struct {
	Harm
	// Groups are those that the plan concerns, by id.
	Groups []P `json:"groups"`
	// Examined are all groups that were looked at, those that the plan does not
	// concern included, counted by partition of __consumer_offsets, ascending.
	Examined []Examined `json:"examined"`
	Completeness
	Next string `json:"next,omitempty"`
}

// Examined counts the groups of a partition of __consumer_offsets.
type Examined struct {
	OffsetsPartition int32 `json:"offsetsPartition"`
	Groups           int   `json:"groups"`
}

// Prediction is what a plan does to a group.
type Prediction struct {
	Group   string      `json:"group"`
	Type    string      `json:"type"`
	Members int         `json:"members"`
	Bump    whatif.Bump `json:"bump"`
	Bumps   Bumps       `json:"bumps"`
	Ends    bool        `json:"ends"` // an application of Kafka Streams: it stops with an exception
	// Advice is what to do instead, if an application ends or will not run again.
	Advice *string `json:"advice,omitempty"`
	// Moves is absent where it is not known, and where the group does not rebalance.
	Moves  *Moves           `json:"moves,omitempty"`
	Steps  []PredictedBump  `json:"steps"`
	Final  PredictedOutcome `json:"final"`
	Why    []string         `json:"why"`
	ReadAt ReadAt           `json:"readAt"`
}

// Moves is what the rebalances do to the partitions of a group, or to the active tasks of an
// application of Kafka Streams.
type Moves struct {
	Partitions int `json:"partitions"` // that members have in the end
	Moved      int `json:"moved"`      // that go from one member to another
	Gone       int `json:"gone"`       // that nobody has any more, because their topic is deleted
	// StoppedMembers stop for that. In a classic group these are all, unless its protocol is a
	// cooperative one.
	StoppedMembers int `json:"stoppedMembers"`
	// Exact is false if Kafka may move others, but as many. Then none is listed.
	Exact bool   `json:"exact"`
	List  []Move `json:"list"` // the first hundred of those that move
}

// Move is a partition that goes from a member to another, by their ids.
type Move struct {
	Topic     string `json:"topic"` // the subtopology of a task
	Partition int32  `json:"partition"`
	From      string `json:"from"`
	To        string `json:"to"`
}

func newMoves(m *whatif.Moves) *Moves {
	if m == nil {
		return nil
	}
	out := &Moves{Partitions: m.Partitions, Moved: m.Moved, Gone: m.Gone, StoppedMembers: m.Stopped, Exact: m.Exact, List: []Move{}}
	for _, one := range m.List {
		out.List = append(out.List, Move{one.Topic, one.Partition, one.From.ID, one.To.ID})
	}
	return out
}

// Bumps is how often a group's epoch will be raised.
type Bumps struct {
	Min int `json:"min"`
	Max int `json:"max"`
}

// PredictedBump is one of those that come if a member heartbeats after every
// step. Hash is null where the controller decides on it.
type PredictedBump struct {
	After string `json:"after"`
	Hash  *Hash  `json:"hash"`
}

// PredictedOutcome is the stored hash before and after the change. A hash is null if it
// cannot be predicted; Reason tells why.
type PredictedOutcome struct {
	Before *Hash   `json:"before"`
	After  *Hash   `json:"after"`
	Reason *string `json:"reason"`
}

// NewPrediction is what was predicted of a group of v.
func NewPrediction(v *pipeline.View, g *pipeline.Group, p *whatif.Prediction) *Prediction {
	out := &Prediction{
		Group: g.ID, Type: g.Type.String(), Members: len(g.Members), Bump: p.Bump, Bumps: Bumps{p.Min, p.Max}, Ends: p.Ends, Advice: text(p.Advice), Moves: newMoves(p.Moves),
		Steps: []PredictedBump{}, Why: list(p.Why),
		Final:  PredictedOutcome{Before: (*Hash)(p.Before), After: (*Hash)(p.After), Reason: text(p.Reason)},
		ReadAt: readAt(v, g),
	}
	for _, s := range p.Steps {
		out.Steps = append(out.Steps, PredictedBump{After: s.After, Hash: (*Hash)(s.Hash)})
	}
	return out
}

// NewExamined counts the groups that v answers for.
func NewExamined(v *pipeline.View) []Examined {
	counts := make(map[int32]int)
	for g := range v.GroupsFrom("") {
		if v.Answers(g) {
			counts[g.Partition]++
		}
	}
	out := []Examined{}
	for partition, n := range counts {
		out = append(out, Examined{partition, n})
	}
	return JoinExamined(out)
}

// JoinExamined makes one list of several. Of a partition that is in two, as
// while its coordinator moves, the larger number holds.
func JoinExamined(lists ...[]Examined) []Examined {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b Examined) int {
		if a.OffsetsPartition != b.OffsetsPartition {
			return int(a.OffsetsPartition - b.OffsetsPartition)
		}
		return b.Groups - a.Groups
	})
	return list(slices.CompactFunc(all, func(a, b Examined) bool { return a.OffsetsPartition == b.OffsetsPartition }))
}
