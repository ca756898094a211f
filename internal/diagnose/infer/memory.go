package infer

import (
	"sync"
)

// Memory holds an inquiry's facts and judgments. They take about 30 kB, and every sweep makes an inquiry for each problem,
// so the memory is reused.
type Memory struct {
	indexes   map[*Question]int // in facts
	facts     []Fact
	judgments []Judgment
}

var memories = sync.Pool{New: func() any { return &Memory{indexes: make(map[*Question]int)} }}

func newMemory() *Memory { return memories.Get().(*Memory) }

// Release lets another inquiry use m. Calling it is optional, but neither m nor its judgments may be used afterward.
func (m *Memory) Release() {
	clear(m.indexes)
	clear(m.facts)
	clear(m.judgments)
	m.facts, m.judgments = m.facts[:0], m.judgments[:0]
	memories.Put(m)
}

func (m *Memory) answer(about *Question) (f Fact, isAnswered bool) {
	if i, isAnswered := m.indexes[about]; isAnswered {
		return m.facts[i], true
	}
	return Fact{}, false
}

func (m *Memory) SetAnswer(about *Question, f Fact) {
	m.indexes[about] = len(m.facts)
	m.facts = append(m.facts, f)
}
