//go:build unix

package scenarios

import (
	"fmt"
	"slices"
	"sync"
)

// The blind4_clusters files reproduce the incidents of testdata/blind-4.md that affect a whole cluster. Their identifiers begin
// with "fleet".

func blind4ClusterBatches() map[string]batch {
	return map[string]batch{
		fleetCapacityBatch: blind4Batch(fleetCapacityCluster(), fleetCapacityEnds),
		fleetOutagesBatch:  blind4Batch(fleetOutagesCluster(), fleetOutagesEnds),
		fleetHistoryBatch:  blind4Batch(fleetSmallHeapCluster(), fleetHistoryEnds),
		fleetUsageBatch:    blind4Batch(fleetSmallHeapCluster("-XX:+ExitOnOutOfMemoryError"), fleetUsageEnds),
	}
}

func blind4Clusters() []scenario {
	return slices.Concat(fleetCapacityScenarios(), fleetOutageScenarios(), fleetHeapScenarios())
}

// These times are the same in every batch.
const (
	fleetFirstQuestion minute = 4
	fleetHealthyAsked  minute = 5 // every fault affects the healthy workloads, so their question precedes the first fault
	fleetFirstFault    minute = 5.6
)

// fleetTime returns a time on the full timetable, or its counterpart in a rehearsal.
func fleetTime(full, rehearsed minute) minute {
	if *rehearse {
		return rehearsed
	}
	return full
}

// fleetPlan holds the state that the scenarios of one batch share.
type fleetPlan struct {
	batch string
	// rehearsalEnds is when the workloads of a rehearsal stop.
	rehearsalEnds minute
	// turn is held from the start of a fault to its repair, so that a late repair delays the next fault.
	turn sync.Mutex
	// latencies is measured by the first healthy workload's producer.
	latencies fleetLatencies
}

// scenario returns a scenario of the batch.
func (p *fleetPlan) scenario(name, client string, play func(*reproduction)) scenario {
	return scenario{name: name, batch: p.batch, client: client, play: func(s *reproduction) {
		play(s)
		if *rehearse { // a batch's end is fixed before the flags are parsed, so a rehearsal skips to it
			s.at(p.rehearsalEnds)
			s.together("skip to the end", func() { s.origin = s.origin.AddDate(0, 0, -1) })
		}
	}}
}

// healthy returns two healthy workloads. The first one asks the question that precedes every fault.
func (p *fleetPlan) healthy(first, second string) []scenario {
	return []scenario{
		p.scenario(first, franzGo, func(s *reproduction) {
			s.fleetApplication(&p.latencies)
			s.at(fleetTime(fleetFirstQuestion, 0))
			s.fleetQuestion(fleetFirstQuestion)
			s.askAt(fleetTime(fleetHealthyAsked, 0))
		}),
		p.scenario(second, franzGo, func(s *reproduction) {
			s.fleetApplication(new(fleetLatencies))
			s.askAt(fleetTime(fleetHealthyAsked, 0))
		}),
	}
}

// during runs a fault from the given time, or as soon as the previous fault has been repaired.
func (p *fleetPlan) during(s *reproduction, begins minute, fault func()) {
	s.at(begins)
	p.turn.Lock()
	defer p.turn.Unlock()
	s.begin()
	s.fleetNote("the fault begins")
	fault()
}

// fleetQuestion asks the question that the full timetable has at the given time.
func (s *reproduction) fleetQuestion(m minute) {
	label := fmt.Sprintf("m%.0f", m)
	s.fleetNote("question %s", label)
	s.question(label)
}
