package diagnose

import "sync"

// inquiryMemory holds an inquiry's facts and judgments. They take about 30 kB, and every sweep makes an inquiry for each problem,
// so the memory is reused.
type inquiryMemory struct {
	indexes   map[*question]int // in facts
	facts     []fact
	judgments []judgment
}

var inquiryMemories = sync.Pool{New: func() any { return &inquiryMemory{indexes: make(map[*question]int)} }}

func newInquiryMemory() *inquiryMemory { return inquiryMemories.Get().(*inquiryMemory) }

// release lets another inquiry use m. Calling it is optional, but neither m nor its judgments may be used afterward.
func (m *inquiryMemory) release() {
	clear(m.indexes)
	clear(m.facts)
	clear(m.judgments)
	m.facts, m.judgments = m.facts[:0], m.judgments[:0]
	inquiryMemories.Put(m)
}

func (m *inquiryMemory) answer(about *question) (f fact, isAnswered bool) {
	if i, isAnswered := m.indexes[about]; isAnswered {
		return m.facts[i], true
	}
	return fact{}, false
}

func (m *inquiryMemory) setAnswer(about *question, f fact) {
	m.indexes[about] = len(m.facts)
	m.facts = append(m.facts, f)
}
