//go:build unix

package scenarios

import (
	"maps"
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

// withBlind4 adds the batches of testdata/blind-4.md.
func withBlind4(all map[string]batch) map[string]batch {
	maps.Copy(all, blind4ApplicationBatches())
	maps.Copy(all, blind4BrokerBatches())
	maps.Copy(all, blind4ClusterBatches())
	return all
}

// blind4Batch returns a batch whose scenarios call question, and whose workloads stop at the given time.
func blind4Batch(c cluster, ends minute) batch {
	return batch{
		cluster: c, ends: ends, faultCohort: "blind-4", healthyCohort: "blind-4-healthy", hasOpenQuestions: true, isErratic: true,
	}
}

// answerTime is how long a fault lasts after its question. The baseline has that long to answer.
const answerTime = 60 * time.Second

// question asks what is wrong with the cluster, without naming a subject, and returns after answerTime. Scenarios that pass the
// same label share one question. A rehearsal only waits for score.Hold.
func (s *reproduction) question(label string) {
	s.run.Asked = time.Now()
	lasts := time.After(answerTime)
	if *rehearse {
		lasts = time.After(score.Hold)
	}
	if s.examine != nil {
		s.examine(s, label)
	}
	<-lasts
}
